#include "records/apps_report.h"

#include <algorithm>
#include <array>
#include "base/age.h"
#include "records/fields.h"

namespace terrace::inline records {

namespace {

constexpr Duration kLongestRollout = std::chrono::minutes(15);  // the leader gives one up after ten
constexpr std::array kServicePhases = {"starting", "running", "done", "failed", "idle"};
constexpr std::array kAppStates = {"running", "deploying", "failed", "rolled back", "degraded", "removing", "unknown"};

}  // namespace

std::string to_string(ServicePhase phase) {
  return kServicePhases.at(static_cast<size_t>(phase));
}

std::string to_string(AppState state) {
  return kAppStates.at(static_cast<size_t>(state));
}

uint64_t AppReport::running() const {
  uint64_t sum = 0;
  for (const ServiceView& each : services) sum += each.phase == ServicePhase::kDone ? 0 : each.running;
  return sum;
}

std::set<std::string> AppReport::hosts() const {
  std::set<std::string> all;
  for (const ServiceView& each : services) all.insert(each.hosts.begin(), each.hosts.end());
  return all;
}

bool AppReport::is_degraded() const {
  if (state == AppState::kRemoving || state == AppState::kDeploying) return false;
  return state == AppState::kFailed || state == AppState::kDegraded || state == AppState::kUnknown ||
         running() < desired();
}

bool AppReport::has_warnings() const {
  return std::ranges::any_of(services, [](const ServiceView& each) { return !each.warnings.empty(); });
}

bool AppReport::is_overdue(int64_t now) const {
  const auto is_migrating = [](const Run& run) { return run.kind == RunKind::kMigration && run.is_active(); };
  const bool migrates = runs && std::ranges::any_of(*runs, is_migrating);
  Duration limit = kLongestRollout;
  for (const ServiceView& each : services) {
    limit += each.watch;
    if (migrates && each.phase == ServicePhase::kIdle && each.schedule.empty()) limit += each.timeout;
  }
  return (state == AppState::kDeploying || state == AppState::kRemoving) && now - since > whole_seconds(limit);
}

uint64_t AppReport::desired() const {
  uint64_t sum = 0;
  for (const ServiceView& each : services) sum += each.phase == ServicePhase::kDone ? 0 : each.desired;
  return sum;
}

uint64_t AppReport::done() const {
  return static_cast<uint64_t>(std::ranges::count(services, ServicePhase::kDone, &ServiceView::phase));
}

std::string node_down_text(const std::string& instance, bool is_manager) {
  return (is_manager ? "The manager " : "The node ") + instance + " is down.";
}

void describe(Fields& fields, ServiceView& service) {
  fields.required("name", service.name);
  fields.always("image", service.image);
  fields.always("ports", service.ports);
  fields.always("version", service.version);
  fields.always("tasks", service.desired);
  fields.always("running", service.running);
  fields.always("state", AsWord<ServicePhase>{service.phase, kServicePhases, ServicePhase::kStarting});
  fields.always("faults", service.errors);
  fields.optional("why", service.why);
  fields.optional("failed_task", service.failed_task);
  fields.optional("hosts", service.hosts);
  fields.optional("schedule", service.schedule);
  fields.optional("containers", service.containers);
  fields.optional("digest", service.digest);
  fields.optional("volume_loss", service.volume_loss);
  fields.optional("warnings", service.warnings);
  fields.optional("has_volumes", service.has_volumes);
  fields.optional("commands", service.commands);
  fields.optional("separate_volumes", service.separate_volumes);
  fields.optional("registry_error", service.registry_error);
  if (fields.is_reading()) service.timeout = kRunTimeout;
  if (fields.is_reading() || service.watch > Duration{0}) fields.always("watch", AsSeconds{service.watch});
  if (fields.is_reading() || service.phase == ServicePhase::kIdle) fields.always("timeout", AsSeconds{service.timeout});
}

void describe(Fields& fields, AppReport& app) {
  fields.layout = Layout::kIndented;
  fields.required("name", app.name);
  fields.always("version", app.version);
  fields.required("state", AsWord<AppState>{app.state, kAppStates, AppState::kUnknown});
  fields.always("tasks", app.desired());
  fields.always("running", app.running());
  fields.always("done", app.done());
  fields.always("from", app.who);
  fields.always("since", AsTime{app.since});
  fields.always("services", app.services);
  fields.always("scales", app.scales);
  fields.always("request", app.request);
  fields.always("ended", app.is_ended);
  fields.group("failed", !app.failed.empty(), [&](Fields& failed) {
    failed.always("version", app.failed);
    failed.always("why", app.why);
    failed.optional("task", app.failed_task);
    failed.optional("missing_volumes", app.missing_volumes);
  });
  fields.optional("awaited_volumes", app.awaited_volumes);
  fields.optional("waiting", app.waiting);
  fields.optional("rejected_secrets", app.rejected_secrets);
  fields.optional("lost_listing", app.has_lost_listing);
  fields.optional("restarts", app.restarts);
  fields.optional("maintenance", app.maintenance);
  fields.optional("maintenance_id", app.maintenance_id);
  fields.optional("last_deploy", app.last_deploy);
  fields.optional("runs", app.runs);
  if (!app.runs) return;
  for (Run& run : *app.runs) run.app = app.name;
}

void describe(Fields& fields, AppsReport& report) {
  fields.layout = Layout::kIndented;
  fields.required("time", report.time);
  fields.always("applications", report.applications);
  fields.always("problems", report.problems);
  fields.always("instances", report.instances);
  fields.optional("domain", report.domain);
  fields.optional("more_domains", report.more_domains);
  fields.optional("prepared", report.prepared);
  fields.optional("volumes", report.volumes);
  fields.optional("blocked", report.blocked);
  fields.optional("objects", report.objects);
  fields.optional("data", report.data);
  fields.optional("features", report.features);
  fields.optional("lagging_proxies", report.lagging_proxies);
  fields.optional("architectures", report.architectures);
  fields.optional("usage", report.usage);
  fields.optional("requests", report.requests);
}

}  // namespace terrace::inline records
