// Checks that this worker's tasks listen on the ports that the proxies use.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/file_system.h"
#include "node/proxy/routes.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class PortCheck {
 public:
  using Causes = std::map<std::string, std::string>;  // closed_port_cause(), by task

  PortCheck(DockerEngine& docker, FileSystem& files) : docker_(docker), files_(files) {}

  // `now` is monotonic.
  Task<Result<Causes>> find_closed(Routes routes, Duration now);

 private:
  // Fails if the container has just ended.
  Task<Result<std::string>> read_sockets(std::string container);

  DockerEngine& docker_;
  FileSystem& files_;
  std::set<std::pair<std::string, int>> open_;  // tasks and ports
  Duration forget_at_{0};                       // when those are checked again
};

}  // namespace terrace::node
