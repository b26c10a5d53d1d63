#include "cluster/apps/data/overview.h"

#include "base/age.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/logs.h"

namespace terrace::cluster {

namespace {

constexpr uint64_t kCrashLinesOnPage = 20;
constexpr Duration kCrashLinesTimeout = std::chrono::seconds(15);

// Returns a task, or else a service that keeps crashing but runs for the moment, and their version.
std::pair<std::string, std::string> last_crash(const AppReport& app, int64_t now) {
  for (const ServiceView& each : app.services) {
    if (!each.failed_task.empty()) return {each.failed_task, app.version};
  }
  for (const ServiceView& each : app.services) {
    if (each.warnings.contains(warning_code::kCrashLoop)) return {each.name, app.version};
  }
  return {now - app.since < whole_seconds(kTaskOutputAge) ? app.failed_task : "", app.failed};
}

Result<LogResponse> read_crash_lines(Apps& apps, const std::string& app, const std::string& task,
                                     const std::string& version) {
  const LogSources sources = TRY(find_log_sources(apps, app, version));
  LogReader reader = task_output(apps, sources, app, task, kCrashLinesOnPage);
  reader.set_timeout(kCrashLinesTimeout);
  return reader.next();
}

}  // namespace

void AppsPast::update(const Result<Apps>& apps) {
  if (!apps.ok()) {
    history = Failure{apps.error()};
    load = Failure{apps.error()};
    return;
  }
  const auto read_history = [&]() -> Result<AppHistory> {
    return TRY(apps->cluster.read(kAppHistory)).value.value_or(AppHistory());
  };
  history = read_history();
  load = reader_.read(apps->cluster, 0);
}

AppExtras read_extras(Apps& apps, const AppsReport& report, const AppReport& app) {
  const auto [task, version] = last_crash(app, whole_seconds(apps.cluster.aws_time()));
  AppExtras extras{service_of_task(task)};
  if (!task.empty()) extras.lines = read_crash_lines(apps, app.name, task, version);
  if (report.data && report.data->has_backups) {
    const Status<> known = apps.read_settings();
    extras.backups = known.ok() ? list_backups(apps, backup_bucket(apps), app.name) : Failure{known.error()};
  }
  return extras;
}

}  // namespace terrace::cluster
