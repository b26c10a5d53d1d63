// Notices between the swarm leader's passes what a command waits for: a new request, or the end of a run. A poll is at
// most two small requests, so it can be much more frequent than a pass.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "node/runtime/activity.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/apps.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

inline constexpr Duration kChangePollInterval = std::chrono::milliseconds(300);

// Returns whether a rollout or a removal has taken its last step so recently that the next one is likely near.
bool has_young_rollout(const std::map<std::string, AppRecord>& records, Duration now);

class ChangeWatch {
 public:
  ChangeWatch(BucketStore& store, DockerEngine& docker, const Activity& activity)
      : store_(store), docker_(docker), activity_(activity) {}

  // Returns whether either has happened since the last call. It leaves errors to the pass, which reports them.
  Task<bool> poll(bool has_runs);

 private:
  Task<Result<bool>> has_new_request();
  Task<Result<bool>> has_ended_run();

  BucketStore& store_;
  DockerEngine& docker_;
  const Activity& activity_;
  std::string notification_;
  std::set<std::string> ended_;  // IDs of tasks
};

}  // namespace terrace::node
