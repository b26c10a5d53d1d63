#include "cluster/apps/request_wait.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <set>
#include <tuple>
#include "app/pending_requests.h"
#include "base/age.h"
#include "cluster/apps/logs.h"
#include "cluster/wait.h"
#include "docker/task_spec.h"

namespace terrace::cluster {

namespace {

constexpr Duration kReportGracePeriod = std::chrono::seconds(10);
constexpr Duration kFirstReportGracePeriod = std::chrono::minutes(2);  // the swarm of a new cluster needs time to form
constexpr uint64_t kLinesShown = 20;
constexpr size_t kErrorsOfCrashLoop = 3;  // a task may fail once or twice while it waits for another service

// Reports the last lines that `read` gets. Returns whether there is anything. The result of a deploy does not depend on
// them.
bool report_output(Apps& apps, const std::string& app, const std::string& version, const std::string& service,
                   const std::function<Result<LogResponse>(const LogSources&)>& read) {
  const Result<LogSources> sources = find_log_sources(apps, app, version);
  const Result<LogResponse> output = sources.ok() ? read(*sources) : Failure{sources.error()};
  if (!output.ok() && output.error().code != Error::kInterrupted)
    apps.reporter.warn(output.error().message, output.error().detail);
  if (!output.ok() || (output->lines.empty() && output->error.empty())) return false;
  apps.reporter.say(output->lines.empty()
                        ? fmt::format("\nThe last lines of {} can't be read: {}.", service, output->error)
                        : fmt::format("\nThe last lines of {}:", service));
  for (const LogLine& line : output->lines) apps.reporter.say("  " + line.text);
  return true;
}

class RequestWait {
 public:
  RequestWait(Apps& apps, const AppRequest& request, bool shows_output)
      : apps_(apps),
        app_(request.app),
        request_(request.id),
        shows_output_(shows_output),
        started_(apps.cluster.now()) {
    continues = progress_advice();
  }

  Result<Poll> poll() {
    const AppsReport report = TRY(apps_.report());
    const AppReport* app = find_app(report, app_);
    bool has_own_limit = false;
    if (app != nullptr && app->request == request_) {
      has_own_limit = show_stopping_tasks(*app);
      show_services(*app);
      if (shows_output_ && app->state != AppState::kRemoving) show_failed_tasks(*app);
      if (app->is_ended) ended = *app;
      if (app->is_ended) return Poll::kDone;
    } else {
      const Stored<AppChanges> stored =
          TRY(apps_.run("Reading the desired state", kDesiredApp.of(app_).read(apps_.store())));
      const AppChanges changes = as_reported(stored.value.value_or(AppChanges()), app);
      TRY(follow_changes(changes));
      const DesiredApp expected = changes.expected();
      if (expected.is_removed && app == nullptr && !report.time.empty() && expected.request == request_)
        return Poll::kDone;
    }
    const Duration elapsed = apps_.cluster.now() - started_;
    if (elapsed >= (report.time.empty() ? kFirstReportGracePeriod : kReportGracePeriod))
      TRY(apps_.require_recent(report));
    const std::string blocked = app != nullptr && app->has_lost_listing
                                    ? kListedApps.lost().message + ". Run \"terrace up applications\"."
                                    : report.blocked;
    if (!blocked.empty() && elapsed >= kReportGracePeriod)
      return fail_with(Error::kTimeout, fmt::format("The swarm leader can't change {} now", app_),
                       blocked + " Your operation is saved, and runs after that.");
    const std::string cause = follow_queue(report);
    apps_.reporter.progress(
        waiting_.empty() && !cause.empty() ? cause : "Waiting for " + (waiting_.empty() ? "the swarm" : waiting_));
    return has_own_limit ? Poll::kProgress : Poll::kWaiting;
  }

  std::optional<AppReport> ended;
  // The end of the message after Ctrl-C or a timeout.
  std::string continues;

 private:
  std::string progress_advice() const {
    return fmt::format("The change continues in the cluster. To see its progress, run \"terrace apps status {}\".",
                       app_);
  }

  // Goes on with the later request that completes this one. Fails if this one will not take effect.
  Status<> follow_changes(const AppChanges& changes) {
    if (changes.find_waiting(request_) != nullptr || changes.accepted.request == request_) return {};
    if (const DroppedChange* dropped = changes.find_dropped(request_)) {
      if (!dropped->refusal.empty()) return refuse("The swarm leader has refused this operation", dropped->refusal);
      return fail_with(Error::kConflict, "This operation was cancelled by " + dropped->cancelled_by,
                       "It has not changed " + app_ + ".");
    }
    const DesiredApp expected = changes.expected();
    for (const DesiredApp* each : {&changes.accepted, &expected}) {
      if (!each->joined || each->joined->request != each->request || !each->joined->earlier.contains(request_))
        continue;
      request_ = each->request;
      const PendingRequest later = pending_change(app_, *each);
      say_once(request_,
               fmt::format("{} has added {} to this operation. Both take effect together.", later.who, later.title()));
      return {};
    }
    return fail_with(Error::kConflict,
                     fmt::format("This operation was superseded by {}, from {}", pending_change(app_, expected).title(),
                                 expected.who),
                     fmt::format("To see its progress, run \"terrace apps status {}\".", app_));
  }

  // Reports the requests that this one waits for. Returns its state.
  std::string follow_queue(const AppsReport& report) {
    continues = progress_advice();
    const PendingRequest* own = find_request(report, app_, short_request_id(request_));
    if (own == nullptr) return "";
    for (const std::string& line : notes_.news(report, *own)) say_once(line, line);
    if (!own->obstacle.empty()) say_once(own->obstacle, obstacle_text(own->obstacle));
    if (own->why_final.empty()) continues += " " + cancel_advice(app_, own->id);
    for (const std::string& cause : wait_causes(report, *own)) continues += "\n\n" + cause;
    return state_text(report, *own);
  }

  // Does not wait for the end of the rollback, which removes a new service and its output.
  void show_failed_tasks(const AppReport& app) {
    if (!app.failed.empty()) return show_output_once(app.failed_task, app.failed);
    for (const ServiceView& each : app.services) {
      if (!app.is_ended && each.errors.size() >= kErrorsOfCrashLoop) show_output_once(each.failed_task, app.version);
    }
  }

  void show_output_once(const std::string& task, const std::string& version) {
    const std::string service = service_of_task(task);
    if (task.empty() || !printed_.insert("output of " + service).second) return;
    needs_gap_ = report_output(apps_, app_, version, service, [&](const LogSources& sources) {
      return task_output(apps_, sources, app_, task, kLinesShown).last(whole_seconds(apps_.cluster.aws_time()));
    });
  }

  // Returns whether there is one with a long grace period.
  bool show_stopping_tasks(const AppReport& app) {
    stopping_.clear();
    for (const StoppingTask& task : app.stopping) {
      if (task.grace <= kUsualStopGrace) continue;
      stopping_.insert(service_of_task(task.name));
      say_once(task.text(), "Waiting for " + task.text());
    }
    return !stopping_.empty();
  }

  // Reports a line for each service that became ready and for each task that failed.
  void show_services(const AppReport& app) {
    waiting_.clear();
    if (app.state == AppState::kRemoving) return;
    if (!app.waiting.empty()) say_once(app.waiting, obstacle_text(app.waiting));
    if (app.state == AppState::kDeploying && !app.failed.empty())
      say_once("back", fmt::format("Rolling back to version {} ({})", app.version, app.why));
    for (const std::string& service : app.kept_services)
      say_once("kept " + service, service + " keeps its new definition");
    for (const Run& run : app.runs.value_or(std::vector<Run>())) {
      if (run.kind != RunKind::kMigration || run.version != app.version) continue;
      if (run.is_active()) say_once(run.id, "Running the migration " + run.service);
      if (run.is_active() && !run.why.empty()) say_once(run.why, obstacle_text(run.why));
      if (run.is_active()) waiting_ = run.service;
      if (run.state == RunState::kSucceeded && app.failed.empty()) say_once(run.id + " done", run.service + " is done");
    }
    if (!waiting_.empty()) return;
    for (const ServiceView& each : app.services) {
      if (each.phase == ServicePhase::kIdle) continue;
      const bool is_ready =
          each.version == app.version && (each.phase == ServicePhase::kRunning || each.phase == ServicePhase::kDone);
      const std::string count = fmt::format("{} of {} tasks", each.running, each.desired);
      if (each.phase == ServicePhase::kStopped && !stopping_.contains(each.name)) continue;
      if (is_ready) {
        say_once(each.name + app.version,
                 each.phase == ServicePhase::kDone ? each.name + " is done" : each.name + " is running, " + count);
      } else {
        waiting_ += (waiting_.empty() ? "" : ", ") + fmt::format("{} ({})", each.name, count);
        // A new task may have to wait for the old one's volume.
        for (const std::string& why : {stopping_.contains(each.name) ? "" : each.why, each.awaits}) {
          if (!why.empty()) say_once(each.name + why, each.name + ": " + why);
        }
      }
    }
  }

  void say_once(const std::string& id, const std::string& line) {
    if (printed_.insert(id).second) apps_.reporter.say((std::exchange(needs_gap_, false) ? "\n  " : "  ") + line);
  }

  Apps& apps_;
  std::string app_;
  std::string request_;
  bool shows_output_;
  Duration started_;
  std::string waiting_;
  std::set<std::string> printed_;
  std::set<std::string> stopping_;  // services
  WaitNotes notes_;
  bool needs_gap_ = false;  // after the lines of a task
};

void report_success(Reporter& reporter, const AppReport& app) {
  reporter.say(app.state == AppState::kStopped ? fmt::format("{} has version {}, and no tasks.", app.name, app.version)
                                               : fmt::format("{} runs version {}: {} of {} tasks.", app.name,
                                                             app.version, app.running(), app.desired()));
  for (const std::string& sentence : overrides_of(app)) reporter.say(sentence);
  std::set<std::string> warnings;
  for (const ServiceView& each : app.services) {
    if (each.digest == "")
      warnings.insert(
          fmt::format("This version is not pinned to a digest of {}, because the registry did not serve the image "
                      "during the deploy. Each node runs the image that it finds under that tag.",
                      each.image));
    if (each.digest != "" && !each.registry_error.empty())
      warnings.insert(fmt::format("{} keeps the digest that it had, because its registry did not answer: {}",
                                  each.image, each.registry_error));
    using namespace warning_code;
    for (const char* code : {kNoServers, kUnreachable, kClosedPort, kOneAddress, kRepeats, kServerDone, kVolumeLost,
                             kVolumeSplit, kUnplaced, kCutOff, kImageVolume}) {
      if (each.warnings.contains(code)) warnings.insert(each.warnings.at(code));
    }
    if (!each.volume_loss.empty()) warnings.insert(each.volume_loss);
    if (each.phase != ServicePhase::kDone && each.running < each.desired)
      warnings.insert(fmt::format("{} runs only {} of {} tasks{}{}", each.name, each.running, each.desired,
                                  each.why.empty() ? "." : ": ", each.why));
  }
  for (const Run& run : app.runs.value_or(std::vector<Run>())) {
    if (run.is_active() && run.kind != RunKind::kData && app.stopped.contains(run.service))
      warnings.insert(
          fmt::format("The run {} of {} goes on. {}", run.id, run.service, cancel_advice(app.name, run.id)));
  }
  if (app.maintenance)
    warnings.insert(fmt::format(
        "Its requests get the maintenance page. To end that, run \"terrace apps maintenance {} off\".", app.name));
  for (const std::string& warning : warnings) reporter.caution(warning);
  if (app.state == AppState::kStopped) return;
  for (const std::string& host : app.hosts()) reporter.say(fmt::format("Its address: https://{}/", host));
}

std::string mix_of(const AppReport& app) {
  return fmt::format(
      "The rollback has kept the new definition of {0}, because an older image may not read the files of a newer one. "
      "The other services went back. This mix is version {1}, and the next failed deploy of {2} returns to it.",
      fmt::join(app.kept_services, ", "), app.version, app.name);
}

bool has_rejected(const AppReport& app, const std::set<std::string>& secrets) {
  return std::ranges::any_of(secrets, [&](const std::string& key) { return app.rejected_secrets.contains(key); });
}

std::string state_after_failure(const AppReport& app, const std::set<std::string>& secrets) {
  if (!app.kept_services.empty())
    return mix_of(app) + (app.state == AppState::kRolledBack ? "" : " It does not run either.");
  if (app.state != AppState::kFailed && has_rejected(app, secrets))
    return fmt::format("{} runs with the earlier value{} again.", app.name, secrets.size() > 1 ? "s" : "");
  if (app.state == AppState::kRolledBack) return fmt::format("{} is back at version {}.", app.name, app.version);
  if (app.failed != app.version)
    return fmt::format("{} is at version {}, which does not run either.", app.name, app.version);
  if (app.services.empty()) return "None of its services was created.";
  return "There is no other version to roll back to, so this version stays deployed.";
}

// Returns the run of the migration that has failed the version, or null.
const Run* failed_migration(const AppReport& app) {
  if (!app.runs) return nullptr;
  const auto found = std::ranges::find(*app.runs, app.failed_run, &Run::id);
  return found == app.runs->end() ? nullptr : &*found;
}

}  // namespace

Result<std::optional<AppReport>> await_request(Apps& apps, const AppRequest& request, Duration timeout,
                                               bool shows_output) {
  const WaitOptions options{.interval = std::chrono::milliseconds(150),
                            .max_interval = std::chrono::milliseconds(400),
                            .timeout = timeout,
                            .timed_out = {Error::kTimeout, request.app + " is not done yet"}};
  RequestWait wait(apps, request, shows_output);
  TRY(await_leader(apps.cluster, apps.reporter, options, wait.continues, [&] { return wait.poll(); }));
  return std::move(wait.ended);
}

Status<> report_outcome(Apps& apps, const AppRequest& request, const AppReport& app, bool shows_output) {
  const std::set<std::string>& secrets = request.secrets;
  const bool has_succeeded =
      app.state == AppState::kRunning || app.state == AppState::kDegraded || app.state == AppState::kStopped;
  if (has_succeeded && !has_rejected(app, secrets)) {
    report_success(apps.reporter, app);
    return {};
  }
  if (!app.missing_volumes.empty())
    return refuse(fmt::format("{} would start without its data", app.name),
                  fmt::format("Version {} was not deployed: {}", app.failed, app.why));
  const Run* migration = failed_migration(app);
  if (migration != nullptr && shows_output)
    report_output(apps, app.name, migration->version, migration->service, [&](const LogSources& sources) {
      return run_output(apps, sources, *migration, kLinesShown).last(migration->ended);
    });
  const std::string why = app.why.empty() ? "" : app.why + "\n";
  if (!request.verb.empty() && request.verb != "scale" && app.failed == app.version)
    return fail_with(Error::kOther, fmt::format("Failed to {} {}", request.verb, app.name),
                     fmt::format("{}{} of {} tasks run. For details, run \"terrace apps status {}\".", why,
                                 app.running(), app.desired(), app.name));
  if (app.failed == app.version && app.state == AppState::kRolledBack && migration == nullptr && secrets.empty() &&
      app.kept_services.empty())
    return fail_with(Error::kOther,
                     fmt::format("Failed to {} {}", request.verb.empty() ? "change" : request.verb, app.name),
                     fmt::format("{}The previous numbers of tasks{} were restored.", why,
                                 app.rejected_secrets.empty() ? "" : " and values of secrets"));
  return fail_with(
      Error::kOther,
      secrets.empty() ? fmt::format("Version {} of {} failed", app.failed, app.name)
                      : fmt::format("Failed to deploy the new value{} of {} to {}", secrets.size() > 1 ? "s" : "",
                                    fmt::join(secrets, ", "), app.name),
      why + state_after_failure(app, secrets) +
          (app.services.empty() ? "" : fmt::format(" For details, run \"terrace apps logs {}\".", app.name)));
}

void report_last_failure(Apps& apps, const AppReport& app) {
  std::string task, version = app.version;
  for (const ServiceView& each : app.services) task = task.empty() ? each.failed_task : task;
  const bool is_recent = whole_seconds(apps.cluster.aws_time() - kTaskOutputAge) < app.since;
  const Run* migration = is_recent && task.empty() ? failed_migration(app) : nullptr;
  if (is_recent && task.empty()) std::tie(task, version) = std::tie(app.failed_task, app.failed);
  if (task.empty() && migration == nullptr) return;
  report_output(apps, app.name, version, migration != nullptr ? migration->service : service_of_task(task),
                [&](const LogSources& sources) {
                  LogReader reader = migration != nullptr ? run_output(apps, sources, *migration, kLinesShown)
                                                          : task_output(apps, sources, app.name, task, kLinesShown);
                  reader.set_timeout(kReportGracePeriod);
                  return reader.next();
                });
}

std::vector<std::string> overrides_of(const AppReport& app) {
  std::vector<std::string> sentences;
  if (app.stopped.is_whole())
    sentences.push_back(
        fmt::format("{0} is stopped, also after a deploy. To start it, run \"terrace apps start {0}\".", app.name));
  for (const ServiceView& each : app.services) {
    const bool is_migration = each.phase == ServicePhase::kIdle && each.schedule.empty();
    if (!app.stopped.is_whole() && app.stopped.contains(each.name) && !is_migration)
      sentences.push_back(
          fmt::format("{0} is stopped, also after a deploy. To start it, run \"terrace apps start {1} {0}\".",
                      each.name, app.name));
  }
  for (const auto& [service, count] : app.scales) {
    if (std::ranges::count(app.services, service, &ServiceView::name) == 0) continue;
    sentences.push_back(fmt::format(
        "{0} is scaled to {1}, whatever its file says. To undo that, run \"terrace apps scale {2} {0}=file\".", service,
        count, app.name));
  }
  if (app.rejected_secrets.size() > 1) {
    sentences.push_back(
        fmt::format("The secrets {} have earlier values, because the latest failed. To replace them together, run "
                    "\"terrace apps secret import {} FILE\".",
                    fmt::join(app.rejected_secrets, ", "), app.name));
    return sentences;
  }
  for (const std::string& key : app.rejected_secrets)
    sentences.push_back(
        fmt::format("The secret {0} has an earlier value, because the latest failed. To replace it, run \"terrace apps "
                    "secret set {1} {0}\".",
                    key, app.name));
  return sentences;
}

}  // namespace terrace::cluster
