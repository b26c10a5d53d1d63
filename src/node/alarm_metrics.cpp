#include "node/alarm_metrics.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "base/age.h"

namespace terrace::node {

namespace {

constexpr int64_t kCaDueSeconds = int64_t{30} * 86400;
constexpr int64_t kAppsReportTimeoutSeconds = 180;
constexpr int64_t kRecentFailureSeconds = 600;  // longer than an outage that the quorum's alarm does not report

std::set<std::string> recent_failures(const AppsReport& report, int64_t now) {
  std::set<std::string> failures;
  for (const AppReport& app : report.applications) {
    if (app.is_ended && !app.failed.empty() && now - app.since <= kRecentFailureSeconds)
      failures.insert(app.name + " " + app.request);
    for (const ServiceView& service : app.services) {
      if (service.warnings.contains(warning_code::kCrashLoop)) failures.insert(app.name + " crashes: " + service.name);
    }
    for (const Run& run : app.runs.value_or(std::vector<Run>())) {
      const bool has_failed = run.state == RunState::kFailed || run.state == RunState::kLost;
      if (has_failed && run.kind == RunKind::kSchedule && now - run.ended <= kRecentFailureSeconds)
        failures.insert(run.name());
    }
  }
  for (const SwarmProblem& problem : report.problems) {
    if (problem.kind == SwarmProblem::kFailedRotation) failures.insert(problem.subject + " keeps its password");
  }
  return failures;
}

}  // namespace

AlarmSample sample_for_alarms(const AlarmFacts& facts, const std::set<std::string>& sent) {
  AlarmSample sample{{{"Quorum", facts.machines ? 1 : 0}}, sent};
  if (!facts.machines) return sample;
  std::map<std::string, int64_t>& metrics = sample.metrics;
  metrics["BackupAgeMinutes"] = std::max<int64_t>(facts.now - facts.newest_snapshot, 0) / 60;
  int64_t due = facts.ca_expiry && *facts.ca_expiry - facts.now < kCaDueSeconds ? 1 : 0;
  int64_t fullest = 0;
  int64_t failed_updates = std::ssize(facts.updates.failed);
  for (const Machine& machine : *facts.machines) {
    due += machine.condition.has(problem_code::kCertificateDue) ? 1 : 0;
    failed_updates += machine.condition.has(problem_code::kUpdateStuck) ? 1 : 0;
    fullest = std::max(fullest, machine.condition.disk_percent);
  }
  metrics["CertificatesDue"] = due;
  if (failed_updates > 0) metrics["FailedUpdates"] = failed_updates;
  if (fullest > 0) metrics["DiskPercent"] = fullest;

  const std::optional<Duration> reported = facts.apps ? aws::parse_timestamp(facts.apps->time) : std::nullopt;
  if (!reported || facts.now - whole_seconds(*reported) > kAppsReportTimeoutSeconds) return sample;
  metrics["Degraded"] = std::ranges::count_if(facts.apps->applications, [&](const AppReport& app) {
    return app.is_degraded() || app.has_warnings() || app.is_overdue(facts.now);
  });
  // Only while it is on: each metric is charged by the hour.
  const auto answers_503 = [](const AppReport& app) {
    return app.maintenance || std::ranges::any_of(app.services, [&](const ServiceView& each) {
             return !each.hosts.empty() && app.stopped.contains(each.name);
           });
  };
  if (std::ranges::any_of(facts.apps->applications, answers_503)) metrics["Maintenance"] = 1;
  if (facts.apps->data) metrics["Degraded"] += std::ssize(facts.apps->data->problems);
  sample.failures = recent_failures(*facts.apps, facts.now);
  metrics["Failures"] = std::ranges::count_if(sample.failures, [&](const auto& each) { return !sent.contains(each); });
  return sample;
}

}  // namespace terrace::node
