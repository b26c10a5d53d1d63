// Frees the space of stopped tasks when Docker's disk fills. Docker keeps five of each replica, and never starts one
// again. No volume is touched.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

struct StoppedContainer {
  std::string id;
  std::string name;
  // Only what it has written may go. The last task of a replica shows how that has ended. Its last crash and a run have
  // output that people read. And only Docker may delete an anonymous volume, which it does with the container.
  bool stays = false;
  std::string layer;  // the folder with what it has written; empty if that is unknown
};

// Takes inspected containers. Returns the exited tasks among them, oldest first.
std::vector<StoppedContainer> stopped_containers(const std::vector<nlohmann::json>& inspected);

class ContainerCleaner {
 public:
  ContainerCleaner(DockerEngine& docker, Processes& processes, Log& log)
      : docker_(docker), processes_(processes), log_(log) {}

  // Frees space while `needs_space` returns true.
  Task<Status<>> pass(std::function<bool()> needs_space);

 private:
  Task<Status<>> remove(StoppedContainer container);
  Task<Status<>> empty(StoppedContainer container);

  DockerEngine& docker_;
  Processes& processes_;
  Log& log_;
  std::set<std::string> emptied_;
};

}  // namespace terrace::node
