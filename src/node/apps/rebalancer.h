// Reschedules the services that node/apps/balance.h chooses, so that new nodes get tasks. Runs on the swarm leader.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "node/apps/observed_state.h"

namespace terrace::node {

class Rebalancer {
 public:
  Rebalancer(DockerEngine& docker, const ObservedState& observed, const Clock& clock, Log& log)
      : docker_(docker), observed_(observed), clock_(clock), log_(log) {}

  // Records since when each node has been schedulable. Call it after each refresh of the observed state.
  void observe_nodes();
  // Reschedules at most one service, and none during a rollout, a removal or an update.
  Task<Status<std::string>> reconcile();

 private:
  DockerEngine& docker_;
  const ObservedState& observed_;
  const Clock& clock_;
  Log& log_;
  std::map<std::string, Duration> schedulable_since_;    // by node id; monotonic
  std::set<std::pair<std::string, std::string>> tried_;  // service and node: each pair gets one attempt
};

}  // namespace terrace::node
