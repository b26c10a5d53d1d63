// Waits for the swarm leader to apply a request. Prints the progress of each service, then the result.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "cli/commands/apps/apps_logs.h"

namespace terrace::cli {

namespace {

constexpr Duration kPollInterval = std::chrono::seconds(1);
constexpr int kStillRunning = 2;
constexpr uint64_t kLinesShown = 20;
constexpr size_t kErrorsOfCrashLoop = 3;  // a task may fail once or twice while it waits for another service

class Wait {
 public:
  Wait(AppsAccess& access, std::string app, std::string request, const AppsWaitOptions& options, const Signals& signals)
      : signals_(signals),
        access_(access),
        context_(access.context()),
        app_(std::move(app)),
        request_(std::move(request)),
        options_(options),
        started_(context_.clock.monotonic()) {}

  int run() {
    while (true) {
      const std::optional<AppsReport> report = access_.report();
      if (!report) return 1;
      if (const std::optional<int> code = check_report(*report)) return *code;
      const Duration elapsed = context_.clock.monotonic() - started_;
      if (const std::string why = why_blocked(*report); !why.empty() && elapsed >= kGracePeriod) {
        clear();
        context_.fail(fmt::format("The swarm leader can't change {} now", app_),
                      why + " Your request is saved, and runs after that.");
        return kStillRunning;
      }
      if (elapsed >= options_.timeout) return stop_waiting(fmt::format("{} is not done yet", app_));
      show_progress(elapsed);
      context_.sleep(kPollInterval);
      if (signals_.interrupt.requested) return stop_waiting("Interrupted");
    }
  }

 private:
  std::optional<int> check_report(const AppsReport& report) {
    const auto found = std::find_if(report.applications.begin(), report.applications.end(),
                                    [&](const AppReport& each) { return each.name == app_; });
    const bool exists = found != report.applications.end();
    if (exists && found->request == request_) {
      show_services(*found);
      show_failed_tasks(*found);
      if (found->is_ended) return ended(*found);
      return is_unresponsive(report) ? std::optional<int>(access_.fail_unresponsive(report, kStillRunning))
                                     : std::nullopt;
    }
    const std::optional<DesiredApp> desired = read_desired();
    if (!desired) return 1;
    if (desired->request != request_) {
      clear();
      return context_.fail(fmt::format("This request was superseded by {} from {}",
                                       desired->is_removed ? "a removal" : desired->version, desired->who),
                           fmt::format("To see its progress, run \"terrace apps status {}\".", app_));
    }
    if (desired->is_removed && !exists && !report.time.empty()) {
      clear();
      context_.print(options_.json ? json_text(nlohmann::json{{"name", app_}, {"state", "removed"}}, 2) + "\n"
                                   : fmt::format("{} is removed. Its volumes stay on the nodes.\n", app_));
      return 0;
    }
    return is_unresponsive(report) ? std::optional<int>(access_.fail_unresponsive(report, kStillRunning))
                                   : std::nullopt;
  }

  std::string why_blocked(const AppsReport& report) const {
    const auto app = std::ranges::find(report.applications, app_, &AppReport::name);
    if (app == report.applications.end() || !app->has_lost_listing) return report.blocked;
    return kListedApps.lost().message + ". Run \"terrace up applications\".";
  }

  bool is_unresponsive(const AppsReport& report) {
    // The swarm of a new cluster needs time to form.
    const Duration grace_period = report.time.empty() ? kFirstReportGracePeriod : kGracePeriod;
    const bool is_unresponsive = !access_.is_recent(report) && context_.clock.monotonic() - started_ >= grace_period;
    if (is_unresponsive) clear();
    return is_unresponsive;
  }

  std::optional<DesiredApp> read_desired() {
    const Result<Stored<DesiredApp>> desired = context_.loop.run(kDesiredApp.of(app_).read(access_.store()));
    if (desired.ok()) return desired->value.value_or(DesiredApp());
    access_.fail("Reading the desired state", desired.error());
    return std::nullopt;
  }

  int ended(const AppReport& app) {
    clear();
    if (options_.json) context_.print(to_text(app));
    const bool runs = app.state == "running" || app.state == "degraded";
    if (runs && !app.rejected_secrets.contains(options_.secret)) return succeeded(app);
    const Run* migration = failed_migration(app);
    if (migration != nullptr && !options_.json) show_output(*migration);
    const std::string why = app.why.empty() ? "" : visible(app.why) + "\n";
    if (app.failed == app.version && app.state == "rolled back" && migration == nullptr && options_.secret.empty())
      return context_.fail(fmt::format("Failed to {} {}", app.rejected_secrets.empty() ? "scale" : "change", app_),
                           fmt::format("{}The previous numbers of tasks{} were restored.", why,
                                       app.rejected_secrets.empty() ? "" : " and values of secrets"));
    return context_.fail(
        options_.secret.empty() ? fmt::format("Version {} of {} failed", app.failed, app_)
                                : fmt::format("Failed to deploy the new value of {} to {}", options_.secret, app_),
        fmt::format("{}{} For details, run \"terrace apps logs {}\".", why, state_after_failure(app), app_));
  }

  int succeeded(const AppReport& app) {
    if (!options_.json) {
      context_.print(
          fmt::format("{} runs version {}: {} of {} tasks.\n", app_, app.version, app.running(), app.desired()));
      for (const std::string& host : app.hosts())
        context_.print(fmt::format("Its address: https://{}/\n", visible(host)));
      for (const std::string& sentence : overrides_of(app)) context_.print(visible(sentence) + "\n");
    }
    std::set<std::string> warnings;
    for (const ServiceView& each : app.services) {
      if (each.digest == "")
        warnings.insert(
            fmt::format("This version is not pinned to a digest of {}, because the registry did not serve the image "
                        "during the deploy. Each node runs the image that it finds under that tag.",
                        each.image));
      if (each.phase != ServicePhase::kDone && each.running < each.desired)
        warnings.insert(fmt::format("{} runs only {} of {} tasks{}{}", each.name, each.running, each.desired,
                                    each.why.empty() ? "." : ": ", each.why));
    }
    for (const std::string& warning : warnings)
      context_.terminal.print_error(context_.style("[yellow]Warning:[reset] ") + visible(warning) + "\n");
    return 0;
  }

  std::string state_after_failure(const AppReport& app) const {
    if (app.state != "failed" && app.rejected_secrets.contains(options_.secret))
      return app_ + " runs with the earlier value again.";
    if (app.state == "rolled back") return fmt::format("{} is back at version {}.", app_, app.version);
    if (app.failed != app.version)
      return fmt::format("{} is at version {}, which does not run either.", app_, app.version);
    return "There is no other version to roll back to, so this version stays deployed.";
  }

  // Returns the application's last migration, if the failure of the version came from it.
  static const Run* failed_migration(const AppReport& app) {
    if (!app.runs) return nullptr;
    const auto last = std::find_if(app.runs->rbegin(), app.runs->rend(),
                                   [](const Run& each) { return each.kind == RunKind::kMigration; });
    const bool is_cause = last != app.runs->rend() && last->version == app.failed && !last->is_active() &&
                          last->state != RunState::kSucceeded && app.why.find(last->why) != std::string::npos;
    return is_cause ? &*last : nullptr;
  }

  void show_output(const Run& run) {
    LogSources sources;
    if (!find_log_sources(access_, app_, run.version, &sources)) return;
    print_output(run.service, run_output(access_, sources, run, kLinesShown, signals_).last(run.ended));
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
    if (options_.json || task.empty() || !printed_.insert("output of " + service).second) return;
    clear();
    LogSources sources;
    if (!find_log_sources(access_, app_, version, &sources)) return;
    LogReader reader = task_output(access_, sources, app_, task, kLinesShown, signals_);
    if (print_output(service, reader.last(whole_seconds(access_.aws_time())))) context_.print("\n");
  }

  // Returns whether it has printed anything.
  bool print_output(const std::string& service, const std::optional<LogResponse>& output) {
    if (!output || (output->lines.empty() && output->error.empty())) return false;
    context_.print(output->lines.empty()
                       ? fmt::format("\nThe last lines of {} can't be read: {}.\n", service, visible(output->error))
                       : fmt::format("\nThe last lines of {}:\n", service));
    for (const LogLine& line : output->lines) context_.print("  " + visible(line.text) + "\n");
    return true;
  }

  // Prints a line for each service that became ready and for each task that failed.
  void show_services(const AppReport& app) {
    waiting_.clear();
    if (app.state == "removing") return;
    if (app.state == "deploying" && !app.failed.empty())
      print_once("back", fmt::format("Rolling back to version {} ({})", app.version, app.why));
    for (const Run& run : app.runs.value_or(std::vector<Run>())) {
      if (run.kind != RunKind::kMigration || run.version != app.version) continue;
      if (run.is_active()) print_once(run.id, "Running the migration " + run.service);
      if (run.is_active()) waiting_ = run.service;
      if (run.state == RunState::kSucceeded && app.failed.empty())
        print_once(run.id + " done", run.service + " is done");
    }
    if (!waiting_.empty()) return;
    for (const ServiceView& each : app.services) {
      if (each.phase == ServicePhase::kIdle) continue;
      const bool is_ready =
          each.version == app.version && (each.phase == ServicePhase::kRunning || each.phase == ServicePhase::kDone);
      const std::string count = fmt::format("{} of {} tasks", each.running, each.desired);
      if (is_ready) {
        print_once(each.name + app.version,
                   each.phase == ServicePhase::kDone ? each.name + " is done" : each.name + " is running, " + count);
      } else {
        waiting_ += (waiting_.empty() ? "" : ", ") + fmt::format("{} ({})", each.name, count);
        if (!each.why.empty()) print_once(each.name + each.why, each.name + ": " + each.why);
      }
    }
  }

  void print_once(const std::string& id, const std::string& line) {
    if (options_.json || !printed_.insert(id).second) return;
    clear();
    context_.print("  " + visible(line) + "\n");
  }

  void show_progress(Duration elapsed) {
    if (options_.json || !context_.terminal.is_live()) return;
    const auto seconds = whole_seconds(elapsed);
    std::string line = fmt::format("Waiting for {}, {} s", waiting_.empty() ? "the swarm" : waiting_, seconds);
    line.resize(std::min<size_t>(line.size(), static_cast<size_t>(std::max(context_.terminal.width() - 1, 20))));
    context_.print("\r\x1b[K" + line);
    is_drawn_ = true;
  }

  void clear() {
    if (is_drawn_) context_.print("\r\x1b[K");
    is_drawn_ = false;
  }

  int stop_waiting(const std::string& what) {
    clear();
    context_.terminal.print_error(fmt::format(
        "{}. The change continues in the cluster. To see its progress, run \"terrace apps status {}\".\n", what, app_));
    return kStillRunning;
  }

  static constexpr Duration kGracePeriod = std::chrono::seconds(10);
  static constexpr Duration kFirstReportGracePeriod = std::chrono::minutes(2);

  const Signals& signals_;
  AppsAccess& access_;
  Context& context_;
  std::string app_;
  std::string request_;
  const AppsWaitOptions& options_;
  Duration started_;
  std::string waiting_;
  std::set<std::string> printed_;
  bool is_drawn_ = false;
};

}  // namespace

std::vector<std::string> overrides_of(const AppReport& app) {
  std::vector<std::string> sentences;
  for (const auto& [service, count] : app.scales) {
    if (std::ranges::count(app.services, service, &ServiceView::name) == 0) continue;
    sentences.push_back(fmt::format(
        "{0} is scaled to {1}, whatever its file says. To undo that, run \"terrace apps scale {2} {0}=file\".", service,
        count, app.name));
  }
  for (const std::string& key : app.rejected_secrets)
    sentences.push_back(
        fmt::format("The secret {0} has an earlier value, because the latest failed. To replace it, run \"terrace apps "
                    "secret set {1} {0}\".",
                    key, app.name));
  return sentences;
}

void AppsWaitOptions::add_to(Flags& flags) {
  flags.boolean("detach", &detach, "Don't wait for the result.");
  flags.boolean("json", &json, "Print the result as JSON.");
  flags.duration("timeout", &timeout, "DURATION",
                 "How long to wait. The change continues in the cluster after that. Defaults to 10m.");
}

int await_app(AppsAccess& access, const std::string& app, const std::string& request, const AppsWaitOptions& options,
              const std::string& heading) {
  Signals signals(access.context());  // before anything is printed that a person may answer with Ctrl-C
  if (!options.json) access.context().print(heading);
  if (!options.detach) return Wait(access, app, request, options, signals).run();
  access.context().print(options.json
                             ? json_text(nlohmann::json{{"name", app}, {"request", request}}, 2) + "\n"
                             : fmt::format("Requested. To see the progress, run \"terrace apps status {}\".\n", app));
  return 0;
}

}  // namespace terrace::cli
