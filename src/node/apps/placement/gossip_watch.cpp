#include "node/apps/placement/gossip_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace terrace::node {

namespace {

constexpr Duration kGossipReportDelay = std::chrono::seconds(20);  // the nodes count and report at different times

// A node knows fewer of another's endpoints in a network than that one has.
struct EndpointLack {
  std::string owner, lacking, network;
  bool knows_none = false;

  std::string key() const { return fmt::format("{} {} {}", owner, lacking, network); }
};

std::vector<EndpointLack> endpoint_lacks(const std::vector<SwarmNode>& nodes, const WorkerReports& reports) {
  std::map<std::string, std::vector<const SwarmNode*>> members;  // by network
  for (const SwarmNode& node : nodes) {
    if (!node.is_up() || !reports.contains(node.instance)) continue;
    for (const auto& [network, counts] : reports.at(node.instance).endpoints) members[network].push_back(&node);
  }
  const auto known = [&](const SwarmNode& node, const std::string& network, const SwarmNode& owner) -> uint64_t {
    const std::map<std::string, uint64_t>& counts = reports.at(node.instance).endpoints.at(network);
    return counts.contains(owner.address) ? counts.at(owner.address) : 0;
  };
  std::vector<EndpointLack> lacks;
  for (const auto& [network, joined] : members) {
    for (const SwarmNode* owner : joined) {
      const uint64_t own = known(*owner, network, *owner);
      for (const SwarmNode* other : joined) {
        const uint64_t count = known(*other, network, *owner);
        if (count < own) lacks.push_back({owner->instance, other->instance, network, count == 0});
      }
    }
  }
  return lacks;
}

}  // namespace

// The counts differ throughout a long deploy. So a warning begins when a node knows none, and ends when it knows all.
void GossipWatch::observe() {
  const std::vector<EndpointLack> lacks = endpoint_lacks(observed_.docker().nodes, observed_.reports());
  const Duration now = clock_.monotonic();
  std::set<std::string> unknown;
  for (const EndpointLack& lack : lacks) {
    if (lack.knows_none) unknown.insert(lack.key());
  }
  unknown_.observe(unknown, now);
  std::map<std::string, std::set<std::string>> isolated;
  for (const EndpointLack& lack : lacks) {
    const bool has_warning = isolated_.contains(lack.owner) && isolated_.at(lack.owner).contains(lack.lacking);
    if (has_warning || unknown_.has_lasted(lack.key(), kGossipReportDelay, now))
      isolated[lack.owner].insert(lack.lacking);
  }
  isolated_ = std::move(isolated);
}

void add_overlay_faults(const std::vector<SwarmNode>& nodes, const WorkerReports& reports, AppsReport& report) {
  std::map<std::string, std::set<std::string>> instances;  // by the service that they can't reach
  for (const SwarmNode& node : nodes) {
    if (!node.is_up() || !reports.contains(node.instance)) continue;
    const OverlayFaults& faults = reports.at(node.instance).overlay;
    for (const std::string& service : faults.unreachable) instances[service].insert(node.instance);
    if (faults.unchecked.empty()) continue;
    report.problems.push_back(
        {fmt::format("The tasks on {0} may not reach those on other nodes: {1}. To see more, run \"terrace ssh {0} "
                     "journalctl -u terraced\".",
                     node.instance, faults.unchecked)});
  }
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      const auto lacking = instances.find(app.name + "_" + service.name);
      if (lacking == instances.end()) continue;
      service.warnings[warning_code::kUnreachable] =
          fmt::format("Docker on {} has lost its path to a task of {}. A new task gets a new path.",
                      fmt::join(lacking->second, ", "), service.name);
      service.commands[warning_code::kUnreachable] = fmt::format("terrace apps restart {} {}", app.name, service.name);
    }
  }
}

void GossipWatch::add_to(AppsReport& report) const {
  add_overlay_faults(observed_.docker().nodes, observed_.reports(), report);
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      std::set<std::string> owners, lacking;
      for (const auto& [instance, container] : service.containers) {
        if (!isolated_.contains(instance)) continue;
        owners.insert(instance);
        lacking.insert(isolated_.at(instance).begin(), isolated_.at(instance).end());
      }
      if (owners.empty()) continue;
      service.warnings[warning_code::kIsolated] = fmt::format(
          "Docker on {} does not know the tasks on {}, where {} runs. If that lasts, check that port 7946 is open "
          "between them.",
          fmt::join(lacking, ", "), fmt::join(owners, ", "), service.name);
      break;  // one warning for each application
    }
  }
}

}  // namespace terrace::node
