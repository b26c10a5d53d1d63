#include "node/apps/placement/gossip_watch.h"

#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_fields.h"

namespace terrace::node {

namespace {

constexpr Duration kGossipReportDelay = std::chrono::seconds(15);  // a restarted node needs a few seconds to rejoin
// A node returns to each other node separately, so the leader may be the first to hear it. A connection that began
// during the fault takes 10 seconds to fail, and nodes exchange their tasks' addresses every 30 (moby's networkdb).
constexpr Duration kGossipRecovery = std::chrono::seconds(40);

}  // namespace

Task<Status<>> GossipWatch::observe() {
  const std::string path = "/networks/ingress";  // the one network that every node joins
  const DockerEngine::Response network = co_await docker_.get(path);
  if (!network.ok()) co_return Failure{network.error().message};
  std::set<std::string> heard;
  for (const nlohmann::json& peer : list_at(*network, "Peers")) heard.insert(text_at(peer, "IP"));
  if (heard.empty()) co_return Failure{"Docker lists no peers of the network ingress"};
  std::set<std::string> silent;
  for (const SwarmNode& node : observed_.docker().nodes) {
    if (node.is_up() && !heard.contains(node.address)) silent.insert(node.instance);
  }
  const Duration now = clock_.monotonic();
  silent_.observe(silent, now);
  for (const std::string& instance : silent) {
    if (silent_.has_lasted(instance, kGossipReportDelay, now)) isolated_[instance] = now;
  }
  std::erase_if(isolated_, [&](const auto& each) { return now - each.second >= kGossipRecovery; });
  co_return Status<>();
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
      std::set<std::string> instances;
      bool is_silent = false;
      for (const auto& [instance, container] : service.containers) {
        if (!isolated_.contains(instance)) continue;
        instances.insert(instance);
        is_silent = is_silent || silent_.has_lasted(instance, {}, clock_.monotonic());
      }
      if (instances.empty()) continue;
      service.warnings[warning_code::kIsolated] = fmt::format(
          "The swarm leader {} on port 7946 from {}, where {} runs. Tasks on other nodes may not find it{}.",
          is_silent ? "gets no gossip" : "gets gossip again", fmt::join(instances, ", "), service.name,
          is_silent ? "" : " yet");
      break;  // one warning for each application
    }
  }
}

}  // namespace terrace::node
