#include "node/apps/state/report.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"

namespace terrace::node {

namespace {

constexpr size_t kRunsShown = 5;  // of each service and kind
constexpr Duration kSlowestCrashLoop = std::chrono::minutes(30);
constexpr Duration kShortestCrashWarning = std::chrono::minutes(2);

AppState state_of(const AppReport& report, AppPhase phase) {
  switch (phase) {
    case AppPhase::kDeploying:
    case AppPhase::kRollingBack:
      return AppState::kDeploying;
    case AppPhase::kRunning:
      if (!report.stopped.is_none() && report.desired() == 0) return AppState::kStopped;
      return report.running() < report.desired() ? AppState::kDegraded : AppState::kRunning;
    case AppPhase::kRolledBack:
      return AppState::kRolledBack;
    case AppPhase::kFailed:
      return AppState::kFailed;
    case AppPhase::kRemoving:
      return AppState::kRemoving;
  }
  return AppState::kUnknown;
}

}  // namespace

void warn_of_crash_loops(AppsReport& report, Duration now) {
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      if ((!app.is_ended && app.state != AppState::kDeploying) || !service.crash_loop) continue;
      const CrashLoop loop = *service.crash_loop;
      const Duration span = loop.last - loop.first;  // two intervals between crashes
      if (whole_seconds(loop.first) < app.since || span > kSlowestCrashLoop) continue;
      if (now - loop.last < std::max(span, kShortestCrashWarning))
        service.warnings[warning_code::kCrashLoop] =
            fmt::format("{} keeps crashing: {}", service.name, service.last_error);
    }
  }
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
  report.failed_run = record.failed_run;
  report.missing_volumes = record.missing_volumes;
  report.kept_services = record.kept.value_or(std::set<std::string>());
  report.scales = record.target.scales;
  report.restarts = record.target.restarts;
  report.stopped = record.stopped;
  if (desired.maintenance) report.maintenance_id = desired.maintenance->change.id;
  if (desired.maintenance && desired.maintenance->is_on) report.maintenance = desired.maintenance->change;
  for (const auto& [key, version] : record.kept_secrets) report.rejected_secrets.insert(key);
  report.services = std::move(services);
  // Services of the previous version stay until this one runs.
  const auto is_retiring = [&](const ServiceView& each) { return std::ranges::count(record.services, each.name) == 0; };
  if (!record.deploy.empty() && !record.is_partial()) std::erase_if(report.services, is_retiring);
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

}  // namespace terrace::node
