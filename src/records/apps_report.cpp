#include "records/apps_report.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include "base/age.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr Duration kLongestRollout = std::chrono::minutes(15);  // the leader gives one up after ten
constexpr std::array kServicePhases = {"starting", "running", "done", "failed", "idle", "stopped"};
constexpr std::array kAppStates = {"running",  "deploying", "failed",  "rolled back",
                                   "degraded", "removing",  "stopped", "unknown"};
constexpr std::array kProblemKinds = {"failure", "notice", "node_down", "volume_loss", "unreadable", "failed_rotation"};

// The leader of 0.4.0 reports its problems only as sentences.
SwarmProblem problem_of_0_4_0(const std::string& message, const std::vector<AppReport>& apps) {
  static constexpr std::pair<std::string_view, SwarmProblem::Kind> kBeginnings[] = {
      {"The node ", SwarmProblem::kNodeDown},
      {"The manager ", SwarmProblem::kNodeDown},
      {"Deploys wait, because ", SwarmProblem::kUnreadable},
      {"Failed to rotate the database password of ", SwarmProblem::kFailedRotation},
      {"Scaling the workers from ", SwarmProblem::kNotice},
      {"An older agent has deployed ", SwarmProblem::kNotice},
      {"The secret database_url of ", SwarmProblem::kNotice}};
  for (const auto& [beginning, kind] : kBeginnings) {
    if (!message.starts_with(beginning)) continue;
    const bool has_subject = kind == SwarmProblem::kNodeDown || kind == SwarmProblem::kFailedRotation;
    const std::string rest = has_subject ? message.substr(beginning.size()) : "";
    return {message, kind, rest.substr(0, rest.find_first_of(" :"))};
  }
  const auto has_loss = [&](const AppReport& app) {
    return std::ranges::count(app.services, message, &ServiceView::volume_loss) > 0;
  };
  return {message, std::ranges::any_of(apps, has_loss) ? SwarmProblem::kVolumeLoss : SwarmProblem::kFailure};
}

// It reports ports only as "8080 -> 80/tcp".
void add_ports_of_0_4_0(ServiceView& service) {
  for (const std::string& text : service.ports) {
    if (text.find(" -> ") != std::string::npos)
      service.published[text.substr(text.find('/') + 1)].insert(std::strtoull(text.c_str(), nullptr, 10));
  }
}

void describe_stop(Fields& fields, AppReport& app) {
  static constexpr std::array kStopCauses = {"none", "job", "half restored"};
  const bool is_stopped = fields.group("stopped", app.stop != StopCause::kNone, [&](Fields& stopped) {
    stopped.always("cause", AsWord<StopCause>{app.stop, kStopCauses, StopCause::kJob});
    stopped.optional("undo", app.undo);
  });
  // The leader of 0.4.0 reports only that command.
  for (const ServiceView& each : app.services) {
    if (is_stopped || !each.commands.contains(warning_code::kStopped)) continue;
    app.stop = StopCause::kHalfRestored;
    app.undo = each.commands.at(warning_code::kStopped);
  }
}

}  // namespace

std::string to_string(ServicePhase phase) {
  return kServicePhases.at(static_cast<size_t>(phase));
}

std::string to_string(AppState state) {
  return kAppStates.at(static_cast<size_t>(state));
}

std::string StoppingTask::text() const {
  return name + " on " + instance + " to stop, for up to " + elapsed_text(grace);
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
  return (state == AppState::kDeploying || state == AppState::kRemoving) && stopping.empty() &&
         now - since > whole_seconds(limit);
}

uint64_t AppReport::desired() const {
  uint64_t sum = 0;
  for (const ServiceView& each : services) sum += each.phase == ServicePhase::kDone ? 0 : each.desired;
  return sum;
}

uint64_t AppReport::done() const {
  return static_cast<uint64_t>(std::ranges::count(services, ServicePhase::kDone, &ServiceView::phase));
}

void describe(Fields& fields, ServiceView& service) {
  fields.required("name", service.name);
  fields.always("image", service.image);
  fields.always("ports", service.ports);
  fields.optional("published", service.published);
  if (fields.is_reading() && !fields.has("published")) add_ports_of_0_4_0(service);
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
  fields.optional("awaits", service.awaits);
  if (fields.is_reading()) service.timeout = kRunTimeout;
  if (fields.is_reading() || service.watch > Duration{0}) fields.always("watch", AsSeconds{service.watch});
  if (fields.is_reading() || service.phase == ServicePhase::kIdle) fields.always("timeout", AsSeconds{service.timeout});
}

void describe(Fields& fields, StoppingTask& task) {
  fields.required("task", task.name);
  fields.always("instance", task.instance);
  fields.always("stop_grace_period", AsSeconds{task.grace});
}

void describe(Fields& fields, AppReport& app) {
  fields.layout = Layout::kIndented;
  fields.required("name", app.name);
  fields.always("version", app.version);
  fields.required("state", AsWord<AppState>{app.state, kAppStates, AppState::kUnknown});
  fields.always("tasks", app.desired());
  fields.always("running", app.running());
  fields.optional("done", app.done());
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
    failed.optional("run", app.failed_run);
    failed.optional("missing_volumes", app.missing_volumes);
    failed.optional("kept_services", app.kept_services);
  });
  fields.optional("awaited_volumes", app.awaited_volumes);
  fields.optional("cut_off_volumes", app.cut_off_volumes);
  fields.optional("waiting", app.waiting);
  fields.optional("stopping", app.stopping);
  describe_stop(fields, app);
  if (fields.is_reading() || !app.stopped.is_none()) fields.always("stopped_services", app.stopped);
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

void describe(Fields& fields, SwarmProblem& problem) {
  fields.required("message", problem.message);
  fields.always("code", AsWord<SwarmProblem::Kind>{problem.kind, kProblemKinds, SwarmProblem::kFailure});
  fields.optional("subject", problem.subject);
}

void describe(Fields& fields, AppsReport& report) {
  fields.layout = Layout::kIndented;
  fields.required("time", report.time);
  fields.always("applications", report.applications);
  std::vector<std::string> messages;
  messages.reserve(report.problems.size());
  for (const SwarmProblem& each : report.problems) messages.push_back(each.message);
  fields.always("problems", messages);
  fields.optional("problem_details", report.problems);
  if (report.problems.empty()) {
    for (const std::string& each : messages) report.problems.push_back(problem_of_0_4_0(each, report.applications));
  }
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
  fields.optional("container_network", report.container_network);
  fields.optional("webhook_error", report.webhook_error);
}

}  // namespace terrace::inline records
