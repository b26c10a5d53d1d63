// Reports applications with tasks that another node does not know. A node forgets the endpoints of one that leaves
// Docker's gossip, although both count as ready. Docker 29.7 learns them again only after two exchanges with random
// nodes, which can take over a minute (moby/moby#53142). Runs on the swarm leader.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/apps/state/observed_state.h"
#include "node/apps/state/report.h"
#include "node/runtime/first_seen.h"

namespace terrace::node {

// Adds what the nodes that are up can't repair in their overlay networks.
void add_overlay_faults(const std::vector<SwarmNode>& nodes, const WorkerReports& reports, AppsReport& report);

class GossipWatch {
 public:
  GossipWatch(const ObservedState& observed, const Clock& clock) : observed_(observed), clock_(clock) {}

  // Call it after each refresh of the observed state.
  void observe();
  void add_to(AppsReport& report) const;

 private:
  const ObservedState& observed_;
  const Clock& clock_;
  FirstSeen unknown_;                                      // by two instances and a network
  std::map<std::string, std::set<std::string>> isolated_;  // by instance: those that lack its endpoints
};

}  // namespace terrace::node
