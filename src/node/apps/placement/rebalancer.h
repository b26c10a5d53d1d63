// Moves tasks as node/apps/tasks/balance.h describes, and reports the services that stay on one node. Runs on the swarm
// leader.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>

#include "node/apps/history/history_keeper.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/state/report.h"
#include "node/runtime/first_seen.h"

namespace terrace::node {

class Rebalancer {
 public:
  Rebalancer(DockerEngine& docker, const ObservedState& observed, HistoryKeeper& history, const Clock& clock, Log& log)
      : docker_(docker), observed_(observed), history_(history), clock_(clock), log_(log) {}

  // Records since when each node has been schedulable, and each service on one node. Call it after each refresh of the
  // observed state.
  void observe();
  // Ends a move, or begins one for an application that has no rollout. A few services move at a time.
  Task<Status<>> reconcile();
  void add_to(AppsReport& report) const;

 private:
  using Attempt = std::tuple<std::string, std::string, std::string>;  // the service, its rendering and the empty node
  struct Retry {
    Duration delay{0};
    Duration at{0};  // monotonic
  };

  DockerEngine& docker_;
  const ObservedState& observed_;
  HistoryKeeper& history_;
  const Clock& clock_;
  Log& log_;
  FirstSeen schedulable_;             // by node id
  FirstSeen on_one_node_;             // by the service's name in Docker
  std::map<Attempt, Retry> retries_;  // forgotten once the imbalance is gone
};

}  // namespace terrace::node
