#include "node/apps/state/report.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/apps/run_documents.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr size_t kRunsShown = 5;                                // of each service and kind
constexpr Duration kLongestRollout = std::chrono::minutes(15);  // the leader gives one up after ten
constexpr Duration kSlowestCrashLoop = std::chrono::minutes(30);
constexpr Duration kShortestCrashWarning = std::chrono::minutes(2);

std::string state_of(const AppReport& report, AppPhase phase) {
  if (phase == AppPhase::kRollingBack) return to_string(AppPhase::kDeploying);
  if (phase == AppPhase::kRunning && report.running() < report.desired()) return "degraded";
  return to_string(phase);
}

Json to_json(const ServiceView& service) {
  Json document{{"name", service.name},
                {"image", service.image},
                {"ports", service.ports},
                {"version", service.version},
                {"tasks", service.desired},
                {"running", service.running},
                {"state", to_string(service.phase)},
                {"faults", service.errors}};
  if (!service.why.empty()) document["why"] = service.why;
  if (!service.failed_task.empty()) document["failed_task"] = service.failed_task;
  if (!service.hosts.empty()) document["hosts"] = service.hosts;
  if (!service.schedule.empty()) document["schedule"] = service.schedule;
  if (!service.containers.empty()) document["containers"] = service.containers;
  if (service.digest) document["digest"] = *service.digest;
  if (!service.volume_loss.empty()) document["volume_loss"] = service.volume_loss;
  if (!service.warnings.empty()) document["warnings"] = service.warnings;
  if (service.watch > Duration{0}) document["watch"] = whole_seconds(service.watch);
  if (service.phase == ServicePhase::kIdle) document["timeout"] = whole_seconds(service.timeout);
  return document;
}

ServiceView service_in(const Json& document) {
  ServiceView service;
  service.name = need_text(document, "name");
  service.image = text_at(document, "image");
  service.ports = list_at(document, "ports").get<std::vector<std::string>>();
  service.hosts = list_at(document, "hosts").get<std::vector<std::string>>();
  service.version = text_at(document, "version");
  service.desired = number_at(document, "tasks");
  service.running = number_at(document, "running");
  for (const ServicePhase each :
       {ServicePhase::kRunning, ServicePhase::kDone, ServicePhase::kFailed, ServicePhase::kIdle}) {
    if (text_at(document, "state") == to_string(each)) service.phase = each;
  }
  service.errors = list_at(document, "faults").get<std::vector<std::string>>();
  service.why = text_at(document, "why");
  service.failed_task = text_at(document, "failed_task");
  if (document.contains("digest")) service.digest = text_at(document, "digest");
  service.schedule = text_at(document, "schedule");
  service.containers = object_at(document, "containers").get<std::map<std::string, std::string>>();
  service.volume_loss = text_at(document, "volume_loss");
  service.warnings = object_at(document, "warnings").get<std::map<std::string, std::string>>();
  service.watch = std::chrono::seconds(number_at(document, "watch"));
  service.timeout = document.contains("timeout") ? std::chrono::seconds(number_at(document, "timeout")) : kRunTimeout;
  return service;
}

Json to_json(const AppReport& app) {
  Json services = Json::array();
  for (const ServiceView& each : app.services) services.push_back(to_json(each));
  Json document{{"name", app.name},
                {"version", app.version},
                {"state", app.state},
                {"tasks", app.desired()},
                {"running", app.running()},
                {"from", app.who},
                {"since", rfc3339(std::chrono::seconds(app.since))},
                {"services", std::move(services)},
                {"scales", app.scales},
                {"request", app.request},
                {"ended", app.is_ended}};
  if (!app.failed.empty()) document["failed"] = Json{{"version", app.failed}, {"why", app.why}};
  if (!app.failed.empty() && !app.failed_task.empty()) document["failed"]["task"] = app.failed_task;
  if (!app.rejected_secrets.empty()) document["rejected_secrets"] = app.rejected_secrets;
  if (app.runs) document["runs"] = Json::array();
  for (const Run& each : app.runs.value_or(std::vector<Run>())) document["runs"].push_back(run_summary(each));
  return document;
}

AppReport app_in(const Json& document) {
  AppReport app;
  app.name = need_text(document, "name");
  app.version = text_at(document, "version");
  app.state = need_text(document, "state");
  app.request = text_at(document, "request");
  app.who = text_at(document, "from");
  app.since = whole_seconds(aws::timestamp_at(document, "since"));
  app.scales = object_at(document, "scales").get<Scales>();
  app.failed = text_at(object_at(document, "failed"), "version");
  app.why = text_at(object_at(document, "failed"), "why");
  app.failed_task = text_at(object_at(document, "failed"), "task");
  app.rejected_secrets = list_at(document, "rejected_secrets").get<std::set<std::string>>();
  app.is_ended = flag_at(document, "ended");
  for (const Json& each : list_at(document, "services")) app.services.push_back(service_in(each));
  if (document.contains("runs")) app.runs.emplace();
  for (const Json& each : list_at(document, "runs")) app.runs->emplace_back(run_in(each)).app = app.name;
  return app;
}

}  // namespace

// Counts the tasks of a completed one-off service as running.
uint64_t AppReport::running() const {
  uint64_t sum = 0;
  for (const ServiceView& each : services) sum += each.phase == ServicePhase::kDone ? each.desired : each.running;
  return sum;
}

std::set<std::string> AppReport::hosts() const {
  std::set<std::string> all;
  for (const ServiceView& each : services) all.insert(each.hosts.begin(), each.hosts.end());
  return all;
}

bool AppReport::is_degraded() const {
  if (state == "removing" || state == "deploying") return false;
  return state == "failed" || state == "degraded" || running() < desired();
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
  return (state == "deploying" || state == "removing") && now - since > whole_seconds(limit);
}

void warn_of_crash_loops(AppsReport& report, Duration now) {
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      if (!app.is_ended || !service.crash_loop) continue;
      const CrashLoop loop = *service.crash_loop;
      const Duration span = loop.last - loop.first;  // two intervals between crashes
      if (whole_seconds(loop.first) < app.since || span > kSlowestCrashLoop) continue;
      if (now - loop.last < std::max(span, kShortestCrashWarning))
        service.warnings[warning_code::kCrashLoop] =
            fmt::format("{} keeps crashing: {}", service.name, service.last_error);
    }
  }
}

uint64_t AppReport::desired() const {
  uint64_t sum = 0;
  for (const ServiceView& each : services) sum += each.desired;
  return sum;
}

std::string node_down_text(const std::string& instance, bool is_manager) {
  return (is_manager ? "The manager " : "The node ") + instance + " is down.";
}

AppReport report_of(const std::string& name, const DesiredApp& desired, const AppRecord& record,
                    std::vector<ServiceView> services) {
  AppReport report;
  report.name = name;
  report.version = record.target.version;
  report.request = record.request;
  report.who = desired.repository.empty() ? desired.who : "repository";
  report.since = record.since;
  report.failed = record.failed;
  report.why = record.why;
  report.failed_task = record.failed_task;
  report.scales = record.target.scales;
  for (const auto& [key, version] : record.kept_secrets) report.rejected_secrets.insert(key);
  report.services = std::move(services);
  // Services of the previous version stay until this one runs.
  const auto is_retiring = [&](const ServiceView& each) { return std::ranges::count(record.services, each.name) == 0; };
  if (!record.deploy.empty() && record.stage == AppStage::kWhole) std::erase_if(report.services, is_retiring);
  // Until Docker accepts the new version, the services still belong to the previous one.
  const bool is_in_progress = record.phase == AppPhase::kDeploying || record.phase == AppPhase::kRollingBack;
  for (ServiceView& each : report.services) {
    if (!is_in_progress || each.deploy == record.deploy) continue;
    each.phase = ServicePhase::kStarting;
    each.why.clear();
    each.failed_task.clear();
  }
  report.state = state_of(report, record.phase);
  report.is_ended = has_ended(record.phase);
  return report;
}

std::vector<Run> recent_runs(const RunBook& book, const std::string& app) {
  std::vector<Run> runs;
  std::map<std::pair<std::string, RunKind>, size_t> later;
  for (auto run = book.runs.rbegin(); run != book.runs.rend(); ++run) {
    if (run->app != app) continue;
    // A command may still be waiting for any run by hand.
    const size_t limit = run->kind == RunKind::kManual ? 10 * kRunsShown : kRunsShown;
    if (run->is_active() || later[{run->service, run->kind}]++ < limit) runs.push_back(*run);
  }
  std::ranges::reverse(runs);
  return runs;
}

std::string to_text(const AppsReport& report) {
  Json applications = Json::array();
  for (const AppReport& each : report.applications) applications.push_back(to_json(each));
  Json document{{"time", report.time},
                {"applications", std::move(applications)},
                {"problems", report.problems},
                {"instances", report.instances}};
  if (report.domain) document["domain"] = *report.domain;
  if (report.prepared) document["prepared"] = *report.prepared;
  if (report.volumes) document["volumes"] = *report.volumes;
  return json_text(document, 2) + "\n";
}

Result<AppsReport, std::string> parse_apps_report(const std::string& text) {
  try {
    const Json document = need_object(text);
    AppsReport report;
    report.time = need_text(document, "time");
    for (const Json& each : list_at(document, "applications")) report.applications.push_back(app_in(each));
    report.problems = list_at(document, "problems").get<std::vector<std::string>>();
    report.instances = list_at(document, "instances").get<std::vector<std::string>>();
    if (document.contains("domain")) report.domain = text_at(document, "domain");
    if (document.contains("prepared")) report.prepared = list_at(document, "prepared").get<std::set<std::string>>();
    if (document.contains("volumes")) report.volumes = object_at(document, "volumes").get<NodeVolumes>();
    return report;
  } catch (const std::exception& error) {
    return Failure{std::string("the state of the applications can't be read: ") + error.what()};
  }
}

}  // namespace terrace::node
