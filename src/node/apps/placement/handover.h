// Moves public services off leaving nodes before those are drained (node/apps/tasks/public_services.h). Runs on the
// swarm leader.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

class Handover {
 public:
  Handover(DockerEngine& docker, const Clock& clock, Log& log) : docker_(docker), clock_(clock), log_(log) {}

  // `leaving` has the entries that are leaving and not drained. Returns those that must be paused instead.
  Task<std::set<std::string>> reconcile(std::map<std::string, Leaving> leaving);

 private:
  Task<Result<std::set<std::string>>> move_services(std::set<std::string> leaving);

  DockerEngine& docker_;
  const Clock& clock_;
  Log& log_;
  WarnOnce warnings_{log_};
  std::map<std::string, Duration> since_;  // by entry; monotonic
};

}  // namespace terrace::node
