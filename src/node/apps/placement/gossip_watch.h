// Reports applications with tasks on a node that has left Docker's gossip. That node still counts as ready, but its
// tasks and those of the other nodes no longer find each other by name. Runs on the swarm leader.
#pragma once

#include <map>
#include <string>

#include "node/apps/state/observed_state.h"
#include "node/apps/state/report.h"
#include "node/runtime/first_seen.h"

namespace terrace::node {

// Adds what the nodes that are up can't repair in their overlay networks.
void add_overlay_faults(const std::vector<SwarmNode>& nodes, const WorkerReports& reports, AppsReport& report);

class GossipWatch {
 public:
  GossipWatch(DockerEngine& docker, const ObservedState& observed, const Clock& clock)
      : docker_(docker), observed_(observed), clock_(clock) {}

  // Call it after each refresh of the observed state. After an error the previous state stays.
  Task<Status<>> observe();
  void add_to(AppsReport& report) const;

 private:
  DockerEngine& docker_;
  const ObservedState& observed_;
  const Clock& clock_;
  FirstSeen silent_;                          // by instance
  std::map<std::string, Duration> isolated_;  // by instance: when it last was. It may be back, but not with all nodes
};

}  // namespace terrace::node
