// Answers the requests for digests (records/apps/image_digests.h). Runs on the swarm leader.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/stack_settings.h"
#include "base/loop.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/image_digests.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class DigestResponder {
 public:
  struct Parts {
    const Clock& clock;
    TaskGroup& tasks;
    aws::Client& client;
    BucketStore& store;
    DockerEngine& docker;
    const StackSettings& stacks;
    std::string cluster;
    Log& log;
  };
  explicit DigestResponder(Parts parts) : parts_(std::move(parts)) {}

  // `keys` are those of the requests and the responses in the bucket. Answers the new requests in the background, and
  // deletes the responses that their readers have left.
  void reconcile(const std::set<std::string>& keys);

 private:
  Task<void> handle(std::string key);
  Task<Status<>> answer(std::string app, std::string id);

  Parts parts_;
  WarnOnce warnings_{parts_.log};
  std::map<std::string, Duration> due_;  // when each key is handled next; monotonic
};

}  // namespace terrace::node
