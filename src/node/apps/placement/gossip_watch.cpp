#include "node/apps/placement/gossip_watch.h"

#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_fields.h"

namespace terrace::node {

namespace {

constexpr Duration kGossipReportDelay = std::chrono::seconds(15);  // a restarted node needs a few seconds to rejoin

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
    if (!heard.contains(node.address)) silent.insert(node.instance);
  }
  silent_.observe(silent, clock_.monotonic());
  co_return Status<>();
}

void GossipWatch::add_to(AppsReport& report) const {
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      std::set<std::string> instances;
      for (const auto& [instance, container] : service.containers) {
        if (silent_.has_lasted(instance, kGossipReportDelay, clock_.monotonic())) instances.insert(instance);
      }
      if (instances.empty()) continue;
      service.warnings[warning_code::kIsolated] = fmt::format(
          "The swarm leader gets no gossip on port 7946 from {}, where {} runs. Tasks on other nodes may not find it.",
          fmt::join(instances, ", "), service.name);
      break;  // one warning for each application
    }
  }
}

}  // namespace terrace::node
