// Which workers' proxies have the current routes, and reach a service. These are pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/apps/tasks/tasks.h"
#include "node/apps/tasks/worker_report.h"

namespace terrace::node {

// Counts only the workers that are up and not leaving, and whose proxies take requests.
struct ProxyStates {
  std::set<std::string> lagging;   // the instances that have other routes
  std::set<std::string> unserved;  // the hosts for which one of them has no server

  // Returns whether a request for one of these services may fail at a proxy, although the service runs.
  bool may_miss(const std::vector<ServiceView>& services) const;
};

// `routes` is the routes_id() of those that were announced last.
ProxyStates proxy_states(const std::vector<SwarmNode>& nodes, const WorkerReports& reports, const std::string& routes);

}  // namespace terrace::node
