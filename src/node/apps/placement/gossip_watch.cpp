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

void GossipWatch::add_to(AppsReport& report) const {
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
