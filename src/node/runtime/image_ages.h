// Provides the creation times of the images that the cluster's groups launch, for a metric. Runs on each etcd node.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "aws/client.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

class ImageAges {
 public:
  ImageAges(Loop& loop, aws::Client& client, std::string cluster, Log& log)
      : loop_(loop), client_(client), cluster_(std::move(cluster)), warnings_(log) {}

  // Reads the groups' LaunchImage tags and those images once an hour, until this object is destroyed.
  Task<void> poll();
  // Returns wall times by role: nullopt for a deregistered image, and no entry for a group without the tag.
  const std::map<std::string, std::optional<Duration>>& created() const { return created_; }

 private:
  Task<Status<>> read();

  Loop& loop_;
  aws::Client& client_;
  std::string cluster_;
  WarnOnce warnings_;
  std::map<std::string, std::optional<Duration>> created_;
};

}  // namespace terrace::node
