// Compares what the proxies can reach with what runs. A proxy finds tasks through Docker's DNS, which can lose them
// after a network failure, and on Docker 29 does not always recover. Runs on the swarm leader.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/apps/history/history_keeper.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/state/report.h"
#include "node/runtime/first_seen.h"

namespace terrace::node {

class RouteWatch {
 public:
  RouteWatch(DockerEngine& docker, const ObservedState& observed, HistoryKeeper& history, const Clock& clock, Log& log)
      : docker_(docker), observed_(observed), history_(history), clock_(clock), log_(log) {}

  // Call it after each refresh of the observed state.
  void observe();
  // Replaces the tasks of at most one service that a proxy has lacked for long, if that loses no request.
  Task<Status<>> reconcile();
  void add_to(AppsReport& report) const;

 private:
  struct Gap {
    Duration since{0};  // monotonic
    Duration repair_at{0};
    std::set<std::string> instances;  // whose proxies have no server
  };

  DockerEngine& docker_;
  const ObservedState& observed_;
  HistoryKeeper& history_;
  const Clock& clock_;
  Log& log_;
  std::map<std::string, Gap> gaps_;  // by the service's name in Docker
  FirstSeen closed_;                 // the services with a closed port, by the same names
};

}  // namespace terrace::node
