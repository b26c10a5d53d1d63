// Removes unused images when Docker's disk fills. It removes only what can be pulled again: no container, no volume,
// and no tagged image that was built or loaded on this node.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

struct UnusedImage {
  std::string id;
  std::vector<std::string> names;  // tags, then digests
};

// Takes Docker's lists of images and of all containers. Returns the images that may be removed, oldest first.
std::vector<UnusedImage> unused_images(const nlohmann::json& images, const nlohmann::json& containers,
                                       const std::string& kept_id);

class ImageCleaner {
 public:
  ImageCleaner(DockerEngine& docker, Log& log) : docker_(docker), log_(log) {}

  // Removes images while `needs_space` returns true. An image must have been unused in the previous pass, too: a task
  // pulls its image before it creates its container.
  Task<Status<>> pass(std::string kept_id, std::function<bool()> needs_space);
  // Forgets the previous pass.
  void reset() { unused_before_.clear(); }

 private:
  DockerEngine& docker_;
  Log& log_;
  std::set<std::string> unused_before_;
};

}  // namespace terrace::node
