#include "node/apps/runs/runs.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/encoding.h"
#include "compose/cron.h"

namespace terrace::node {

namespace {

constexpr int64_t kStartTimeoutSeconds = 600;
constexpr int64_t kMaxDelaySeconds = 3600;  // of a schedule, or of a request that no leader has accepted
constexpr int64_t kServiceKeptSeconds = 3600;
constexpr int64_t kScheduledServiceKeptSeconds = 600;  // if later runs of it have ended; also of a job on data
constexpr int64_t kRunKeptSeconds = 2 * kMaxDelaySeconds;
constexpr int64_t kRetryDelaySeconds = 5;  // as Docker's for a service
constexpr uint64_t kMaxRetries = 100;
constexpr size_t kRunsKept = 20;  // of each service and kind, however old

std::string short_id(const std::string& text) {
  return hex_encode(sha256(text)).substr(0, 8);
}

std::string migration_id(const std::string& service, const std::string& version, const std::string& request) {
  return "m" + short_id(service + " " + version + " " + request);
}

std::string retry_id(const Run& failed) {
  return "m" + short_id(failed.id);
}

std::string failure_of(const RunTask& task) {
  if (!task.exit_code) return task.error;
  return fmt::format("exit code {}{}{}", *task.exit_code, task.error.empty() ? "" : ": ", task.error);
}

class RunPlanner {
 public:
  RunPlanner(const RunPolicy& policy, const RunView& view, RunBook book) : policy_(policy), view_(view) {
    step_.book = std::move(book);
  }

  RunStep plan() {
    for (Run& run : step_.book.runs) {
      if (run.is_active()) follow(run);
    }
    std::erase_if(step_.book.schedules, [&](const auto& each) { return !view_.apps.contains(each.first); });
    for (const auto& [name, app] : view_.apps) {
      for (const std::string& service : app.migrations) start_migration(name, app, service);
      if (app.is_good) start_schedules(name, app);
    }
    const std::set<std::string> accepted = std::exchange(step_.book.waiting, {});
    for (const Run& request : view_.requests) start_request(request, accepted.contains(request.name()));
    for (const Run& run : view_.data_runs.value_or(std::vector<Run>())) start_data_run(run);
    forget_old_runs();
    change_services();
    return std::move(step_);
  }

 private:
  void end(Run& run, RunState state, std::string why) const {
    run.state = state;
    run.ended = view_.now;
    if (!why.empty()) run.why = std::move(why);
  }

  void fail(Run& run, const RunTask& task) const {
    end(run, RunState::kFailed, failure_of(task));
    if (run.kind != RunKind::kData) return;
    run.preparation = task.preparation;
    run.image = task.image;
  }

  // Returns whether it has ended the run. That of a job on data is cancelled with its job.
  bool end_if_cancelled(Run& run) const {
    if (run.kind == RunKind::kData || !view_.cancelled.contains(run.name())) return false;
    run.cancelled_by = view_.cancelled.at(run.name());
    end(run, RunState::kFailed, "it was cancelled by " + run.cancelled_by);
    return true;
  }

  // The volumes of a removed application are still moved and deleted.
  bool has_owner(const Run& run) const { return run.kind == RunKind::kData || view_.apps.contains(run.app); }

  bool is_wanted_by_job(const Run& run) const {
    return view_.data_runs && std::ranges::count(*view_.data_runs, run.name(), &Run::name) > 0;
  }

  void follow(Run& run) const {
    const auto found = view_.tasks.find(run.name());
    if (found == view_.tasks.end()) {
      if (run.state == RunState::kRunning || (run.swarm != view_.swarm && policy_.lose_with_swarm))
        return end(run, RunState::kLost, "its service or its swarm no longer exists");
    } else {
      const RunTask& task = found->second;
      if (!task.instance.empty()) run.instance = task.instance;
      run.exit_code = task.exit_code;
      if (task.state == RunTask::State::kEnded && task.exit_code == 0) return end(run, RunState::kSucceeded, "");
      // A job repeats its step, and may take another registry. Any other run waits for node/apps/deploy/stuck_pulls.h.
      const bool is_stuck = task.preparation == Preparation::kStuck;
      if (task.state == RunTask::State::kEnded || (is_stuck && run.kind == RunKind::kData)) return fail(run, task);
      if (task.state == RunTask::State::kLost) return end(run, RunState::kLost, "its node has stopped or left");
      if (task.state == RunTask::State::kRunning) run.state = RunState::kRunning;
    }
    if (end_if_cancelled(run)) return;
    const int64_t elapsed = view_.now - run.started;
    const std::string error = found == view_.tasks.end() ? "" : found->second.error;
    if (!has_owner(run)) return end(run, RunState::kFailed, "its application was removed");
    if (run.kind == RunKind::kData && view_.data_runs && !is_wanted_by_job(run))
      return end(run, RunState::kFailed, "its job no longer needs it");
    if (elapsed >= run.timeout)
      return end(run, RunState::kFailed, fmt::format("it was stopped at its timeout of {} s", run.timeout));
    if (run.state == RunState::kPending && elapsed >= kStartTimeoutSeconds)
      end(run, RunState::kFailed, "it did not start within 10 minutes" + (error.empty() ? "" : ": " + error));
  }

  Run& add(Run run, const RunApp* app) {
    if (app != nullptr) run.version = app->version;
    run.swarm = view_.swarm;
    run.started = view_.now;
    if (app == nullptr || !app->services.contains(run.service)) {
      end(run, RunState::kFailed, "the application has no such service");
    } else {
      run.timeout = app->services.at(run.service).timeout;
    }
    return step_.book.runs.emplace_back(std::move(run));
  }

  void start_migration(const std::string& name, const RunApp& app, const std::string& service) {
    const Run* last = migration_run(step_.book, name, service, app.version, app.request);
    if (last != nullptr && (!last->is_retried() || view_.now - last->ended < kRetryDelaySeconds)) return;
    Run run{name, last == nullptr ? migration_id(service, app.version, app.request) : retry_id(*last), service,
            RunKind::kMigration};
    if (app.services.contains(service)) run.retries = std::min(app.services.at(service).retries, kMaxRetries);
    if (last != nullptr) run.retries = last->retries - 1;
    add(std::move(run), &app);
  }

  void start_schedules(const std::string& name, const RunApp& app) {
    std::map<std::string, RunBook::Schedule> known = std::move(step_.book.schedules[name]);
    step_.book.schedules.erase(name);
    for (const auto& [service, settings] : app.services) {
      if (settings.schedule.empty()) continue;
      RunBook::Schedule& schedule = step_.book.schedules[name][service] = known[service];
      // A new line begins now. The time never goes back, because the clocks of two leaders may differ.
      if (schedule.line != settings.schedule) schedule = {settings.schedule, std::max(schedule.handled, view_.now)};
      const Result<compose::CronLine> cron = compose::CronLine::parse(schedule.line);
      const int64_t due = cron.ok() ? cron->last_due(view_.now).value_or(0) : 0;
      if (due <= schedule.handled) continue;
      const bool is_busy = std::ranges::any_of(step_.book.runs, [&, &own = service](const Run& each) {
        return each.app == name && each.service == own && each.kind == RunKind::kSchedule && each.is_active();
      });
      const std::string id = fmt::format("{:%y%m%d%H%M}-{}", fmt::gmtime(due), short_id(service));
      Run& run = add({name, id, service, RunKind::kSchedule}, &app);
      if (cron->last_due(due - 1) > schedule.handled)
        run.why = "earlier scheduled runs were missed during an outage or a deploy";
      if (is_busy) end(run, RunState::kSkipped, "the previous run has not finished");
      if (view_.now - due >= kMaxDelaySeconds) end(run, RunState::kFailed, "it was missed by more than an hour");
      schedule.handled = due;
    }
  }

  void start_request(const Run& request, bool is_accepted) {
    const auto is_it = [&](const Run& each) {
      return each.name() == request.name() && (policy_.remember_requests || each.is_active());
    };
    if (std::ranges::any_of(step_.book.runs, is_it)) return;
    const auto app = view_.apps.find(request.app);
    const bool is_late = !is_accepted && view_.now - request.started >= kMaxDelaySeconds;
    const bool must_wait =
        view_.deferred.contains(request.name()) || (app != view_.apps.end() && !app->second.is_settled);
    if (must_wait && !is_late && !view_.cancelled.contains(request.name())) {
      step_.book.waiting.insert(request.name());
      return;
    }
    Run& run = add(request, app == view_.apps.end() ? nullptr : &app->second);
    if (!end_if_cancelled(run) && is_late)
      end(run, RunState::kFailed, "the swarm had no leader for an hour after it was requested");
  }

  void start_data_run(Run run) {
    if (std::ranges::count(step_.book.runs, run.name(), &Run::name) > 0) return;
    run.swarm = view_.swarm;
    run.started = view_.now;
    step_.book.runs.push_back(std::move(run));
  }

  void forget_old_runs() {
    std::vector<Run>& runs = step_.book.runs;
    std::map<std::string, size_t> later;
    std::vector<Run> kept;
    for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
      const size_t count = later[fmt::format("{} {} {}", run->app, run->service, static_cast<int>(run->kind))]++;
      const bool is_recent =
          run->is_active() || view_.now - run->ended < kRunKeptSeconds || view_.tasks.contains(run->name());
      // A removed application may be restored, and its migrations stay done.
      const bool is_wanted = view_.apps.contains(run->app) || run->kind == RunKind::kMigration;
      if (is_recent || (is_wanted && count < kRunsKept)) kept.push_back(std::move(*run));
    }
    runs.assign(std::make_move_iterator(kept.rbegin()), std::make_move_iterator(kept.rend()));
  }

  // A service that the book lacks stays: it may be the work of a newer leader.
  void change_services() {
    std::set<std::pair<std::string, std::string>> has_later;  // application and service of scheduled runs
    for (auto run = step_.book.runs.rbegin(); run != step_.book.runs.rend(); ++run) {
      const auto task = view_.tasks.find(run->name());
      if (run->is_active() && task == view_.tasks.end()) {
        ++run->attempts;  // so that the book is written, which only the current leader can do
        step_.create.push_back(*run);
      }
      if (run->is_active() || task == view_.tasks.end()) continue;
      const bool is_superseded = run->kind == RunKind::kSchedule && !has_later.emplace(run->app, run->service).second;
      const int64_t lifetime =
          is_superseded || run->kind == RunKind::kData ? kScheduledServiceKeptSeconds : kServiceKeptSeconds;
      // A job that still wants its run has yet to read the result.
      const bool has_expired = view_.now - run->ended >= lifetime && !is_wanted_by_job(*run);
      const bool is_orphan = !has_owner(*run) && !task->second.is_live;
      if (!policy_.keep_ended_services || is_orphan || has_expired) {
        step_.remove.push_back(run->name());
      } else if (task->second.state != RunTask::State::kEnded && !task->second.is_stopped) {
        step_.stop.push_back(run->name());
      }
    }
  }

  const RunPolicy& policy_;
  const RunView& view_;
  RunStep step_;
};

}  // namespace

RunStep next_run_step(const RunPolicy& policy, const RunView& view, RunBook book) {
  return RunPlanner(policy, view, std::move(book)).plan();
}

const Run* migration_run(const RunBook& book, const std::string& app, const std::string& service,
                         const std::string& version, const std::string& request) {
  std::string id = migration_id(service, version, request);
  const Run* last = nullptr;
  for (const Run& run : book.runs) {
    if (run.kind != RunKind::kMigration || run.app != app || run.service != service || run.version != version) continue;
    if (run.state == RunState::kSucceeded && !run.is_undone) return &run;
    if (run.id != id) continue;
    last = &run;
    id = retry_id(run);
  }
  return last;
}

}  // namespace terrace::node
