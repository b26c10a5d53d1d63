// Checks that this worker's tasks listen: public ones on the ports that the proxies use, and new ones at all.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file_system.h"
#include "node/apps/tasks/closed_ports.h"
#include "node/proxy/routes.h"
#include "node/runtime/first_seen.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class PortCheck {
 public:
  using Causes = std::map<std::string, std::string>;  // closed_port_cause(), by task

  PortCheck(DockerEngine& docker, FileSystem& files) : docker_(docker), files_(files) {}

  // `now` is monotonic.
  Task<Result<Causes>> find_closed(Routes routes, Duration now);
  // As of the last find_closed().
  const std::set<std::string>& tasks_on_one_address() const { return one_address_; }
  // Updates the report's `running`, `open_ports` and `ready`.
  Task<Status<>> update_starts(WorkerReport& report, Duration now);

 private:
  struct Sockets {
    nlohmann::json settings;  // the container's Config
    std::vector<ListeningSocket> listening;
  };
  using Listeners = std::optional<Sockets>;  // nullopt if the container has just ended

  Task<Result<Listeners>> read_listeners(std::string container);

  DockerEngine& docker_;
  FileSystem& files_;
  std::map<std::string, std::set<int>> open_;  // the ports of each task that listens on all of them
  Duration forget_at_{0};                      // when those are checked again
  std::set<std::string> one_address_;
  FirstSeen running_;  // tasks
};

}  // namespace terrace::node
