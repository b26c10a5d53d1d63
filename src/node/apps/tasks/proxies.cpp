#include "node/apps/tasks/proxies.h"

#include <algorithm>

namespace terrace::node {

bool ProxyStates::may_miss(const std::vector<ServiceView>& services) const {
  const auto is_missed = [&](const std::string& host) { return !lagging.empty() || unserved.contains(host); };
  return std::ranges::any_of(services, [&](const ServiceView& each) {
    return each.running > 0 && std::ranges::any_of(each.hosts, is_missed);
  });
}

ProxyStates proxy_states(const std::vector<SwarmNode>& nodes, const WorkerReports& reports, const std::string& routes) {
  ProxyStates states;
  for (const SwarmNode& node : nodes) {
    if (!node.is_schedulable() || node.role != "worker") continue;
    const std::string& instance = node.instance;
    const auto report = reports.find(instance);
    if (report == reports.end()) continue;
    states.unserved.insert(report->second.unserved.begin(), report->second.unserved.end());
    const std::string loaded = report->second.routes.value_or("");
    if (!loaded.empty() && loaded != routes) states.lagging.insert(instance);
  }
  return states;
}

}  // namespace terrace::node
