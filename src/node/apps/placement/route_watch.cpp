#include "node/apps/placement/route_watch.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "compose/https_label.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/tasks/service_update.h"

namespace terrace::node {

namespace {

constexpr Duration kGapReportDelay = std::chrono::seconds(20);     // a new proxy or task needs a few seconds
constexpr Duration kClosedReportDelay = std::chrono::seconds(40);  // less than a deploy waits for the port
constexpr Duration kGapRepairDelay = std::chrono::minutes(1);
constexpr Duration kGapRepairInterval = std::chrono::minutes(10);

}  // namespace

void RouteWatch::observe() {
  std::map<std::string, std::set<std::string>> lacking;  // instances by host
  for (const SwarmNode& node : observed_.docker().nodes) {
    const auto report = observed_.reports().find(node.instance);
    if (report == observed_.reports().end() || !node.is_schedulable()) continue;
    for (const std::string& host : report->second.unserved) lacking[host].insert(report->first);
  }
  const Duration now = clock_.monotonic();
  std::map<std::string, Gap> gaps;
  std::set<std::string> closed;
  for (const auto& [app, record] : observed_.records()) {
    for (const auto& [service, cause] : observed_.closed_ports(app)) closed.insert(app + "_" + service);
    for (const ServiceView& service : observed_.services(app)) {
      std::set<std::string> instances;
      for (const std::string& host : service.hosts) instances.insert(lacking[host].begin(), lacking[host].end());
      if (service.running == 0 || instances.empty()) continue;
      const std::string name = app + "_" + service.name;
      gaps[name] = gaps_.contains(name) ? gaps_[name] : Gap{now, now + kGapRepairDelay, {}};
      gaps[name].instances = std::move(instances);
    }
  }
  gaps_ = std::move(gaps);
  closed_.observe(closed, now);
}

Task<Status<>> RouteWatch::reconcile() {
  const std::vector<const Service*> services = observed_.updatable_services();
  for (const Service* service : services) {
    nlohmann::json spec = service->spec;
    const auto gap = gaps_.find(service->full_name);
    if (gap == gaps_.end() || clock_.monotonic() < gap->second.repair_at || !restarts_unnoticed(*service)) continue;
    gap->second.repair_at = clock_.monotonic() + kGapRepairInterval;
    log_.write(LogLevel::kInfo, gap->first + " gets new tasks, because a proxy does not find the running ones");
    history_.note_move(service->app, service->name + " gets new tasks, because a proxy does not find the running ones");
    force_update(spec);
    co_return co_await update_service(docker_, *service, std::move(spec));
  }
  co_return Status<>();
}

void RouteWatch::add_to(AppsReport& report) const {
  const std::set<std::string> on_one_address = services_on_one_address(observed_.docker(), observed_.reports());
  for (AppReport& app : report.applications) {
    const std::map<std::string, std::string> closed = observed_.closed_ports(app.name);
    for (ServiceView& service : app.services) {
      const std::string name = app.name + "_" + service.name;
      if (closed.contains(service.name) && closed_.has_lasted(name, kClosedReportDelay, clock_.monotonic()))
        service.warnings[warning_code::kClosedPort] =
            fmt::format("{} runs, but requests get 503: {}.", service.name, closed.at(service.name));
      if (on_one_address.contains(name))
        service.warnings[warning_code::kOneAddress] =
            fmt::format("{} listens on only one of its addresses, so its next task may get no requests. {}.",
                        service.name, compose::kListenEverywhere);
      const auto gap = gaps_.find(name);
      if (gap == gaps_.end() || clock_.monotonic() - gap->second.since < kGapReportDelay) continue;
      service.warnings[warning_code::kNoServers] =
          fmt::format("{} runs, but requests through {} get 503, because Docker's DNS lists no task there.",
                      service.name, fmt::join(gap->second.instances, ", "));
    }
  }
}

}  // namespace terrace::node
