// When the images that the cluster's groups launch were created, for a metric. Each etcd node has one.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "aws/client.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/runtime/complaints.h"

namespace terrace::node {

class ImageAges {
 public:
  ImageAges(Loop& loop, aws::Client& client, std::string cluster, Log& log)
      : loop_(loop), client_(client), cluster_(std::move(cluster)), complaints_(log) {}

  // Reads the groups' tag LaunchImage, and those images, once an hour, for as long as this lives.
  Task<void> poll();
  // Wall time by role; empty for an image that was withdrawn. A group without the tag is missing.
  const std::map<std::string, std::optional<Duration>>& created() const { return created_; }

 private:
  Task<Status<std::string>> read();

  Loop& loop_;
  aws::Client& client_;
  std::string cluster_;
  Complaints complaints_;
  std::map<std::string, std::optional<Duration>> created_;
};

}  // namespace terrace::node
