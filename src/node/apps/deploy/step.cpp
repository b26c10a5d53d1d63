#include "node/apps/deploy/step.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/apps/deploy/rollback.h"
#include "node/apps/deploy/stops.h"
#include "node/apps/runs/start_order.h"
#include "node/apps/runs/unfinished_runs.h"

namespace terrace::node {

namespace {

constexpr int64_t kRolloutTimeoutSeconds = 600;
// Docker calls such a service running at once, but a database may need this long before it accepts connections.
constexpr Duration kStartWithoutHealthCheck = std::chrono::minutes(1);
// Docker can take 20 seconds to refuse a proxy a new network. After this, the report warns of the proxy instead.
constexpr Duration kProxiesTimeout = std::chrono::minutes(1);
// One service that does not recover must not keep the others on the bad version.
constexpr int64_t kRollbackWaitSeconds = 120;

AppStep deploy(AppRecord record, AppTarget target, AppPhase phase, int64_t now) {
  record.target = std::move(target);
  record.phase = phase;
  record.since = now;
  record.deploy.clear();
  record.is_wave = false;
  record.waits.reset();
  return {AppMove::kDeploy, std::move(record)};
}

AppStep set_record_phase(AppRecord record, AppPhase phase, int64_t now) {
  record.is_requested = false;
  record.phase = phase;
  record.since = now;
  return {AppMove::kWriteRecord, std::move(record)};
}

bool is_in_progress(AppPhase phase) {
  return phase == AppPhase::kDeploying || phase == AppPhase::kRollingBack;
}

// Returns whether Docker has every service of the latest rendering.
bool is_in_docker(const AppRecord& record, const std::vector<ServiceView>& services) {
  return !record.deploy.empty() && std::all_of(record.services.begin(), record.services.end(), [&](const auto& name) {
    return std::any_of(services.begin(), services.end(),
                       [&](const ServiceView& each) { return each.name == name && each.deploy == record.deploy; });
  });
}

bool is_rendered(const AppRecord& record, const ServiceView& service) {
  return std::ranges::count(record.services, service.name) > 0;
}

bool runs(const ServiceView& service) {
  return service.phase != ServicePhase::kStarting && service.phase != ServicePhase::kFailed;
}

bool is_judged(const AppRecord& record, const ServiceView& service) {
  return is_rendered(record, service) && !record.excused.contains(service.name);
}

// Notes what works before a rollout begins.
AppRecord with_starting_point(AppRecord record, const std::vector<ServiceView>& services) {
  if (record.deploy.empty()) record.excused.clear();  // it is unknown what Docker has accepted
  if (record.phase != AppPhase::kRunning && record.phase != AppPhase::kRolledBack) return record;
  if (!record.stopped.is_whole()) record.good_secrets = record.secrets_in_use();  // or else no task has tried them
  record.excused.clear();
  for (const ServiceView& each : services) {
    if (each.phase == ServicePhase::kStarting && each.running < each.desired && !each.has_ended_tasks)
      record.excused.insert(each.name);
  }
  return record;
}

// Returns the last good versions of the secrets that have changed since.
SecretVersions replaced_secrets(const AppRecord& record) {
  SecretVersions replaced = record.good_secrets;
  const SecretVersions used = record.secrets_in_use();
  std::erase_if(replaced,
                [&](const auto& each) { return !used.contains(each.first) || used.at(each.first) == each.second; });
  return replaced;
}

// Returns whether the rollout has a version or a secret that has not run before.
bool is_untried(const AppRecord& record) {
  return record.target.version != record.good.version || !replaced_secrets(record).empty();
}

// Returns a service of a new rollout that keeps crashing, although it has no other service left to wait for.
const ServiceView* crash_looping_service(const AppView& view) {
  const AppRecord& record = *view.record;
  if (!is_untried(record)) return nullptr;
  Duration ready = std::chrono::seconds(record.since);
  std::vector<std::pair<const ServiceView*, CrashLoop>> looping;
  bool is_starting = false;
  for (const ServiceView& each : view.services) {
    if (!is_judged(record, each)) continue;
    if (runs(each)) {
      ready = std::max(ready, each.started + (each.has_health_check ? Duration{0} : kStartWithoutHealthCheck));
    } else if (!each.crash_loop || each.crash_loop->first < std::chrono::seconds(record.since) ||
               each.running >= each.desired || each.why.empty()) {
      is_starting = true;
    } else if (!each.crash_loop->has_started) {
      return &each;
    } else {
      looping.emplace_back(&each, *each.crash_loop);
    }
  }
  const auto is_clear = [&](const auto& each) { return each.second.first >= ready; };
  return !is_starting && !looping.empty() && std::ranges::all_of(looping, is_clear) ? looping.front().first : nullptr;
}

void forget_failure(AppRecord& record) {
  record.failed.clear();
  record.why.clear();
  record.failed_task.clear();
  record.failed_run.clear();
  record.failed_service.clear();
  record.kept.reset();
  record.reverted.clear();
}

AppStep succeeded(AppRecord record, int64_t now) {
  const bool is_rolled_back = !record.failed.empty() && record.failed != record.target.version;
  AppPhase phase = AppPhase::kRolledBack;
  record.retries = 0;
  record.waits.reset();
  const bool has_run = !record.stopped.is_whole();  // or else its start tries the version
  if (has_run) record.changed.clear();
  record.reverted.clear();
  std::erase_if(record.done, [&](const DoneService& each) {
    return !record.fingerprints.contains(each.name) || record.fingerprints.at(each.name) != each.fingerprint;
  });
  if (!is_rolled_back && record.phase != AppPhase::kRollingBack) {
    phase = AppPhase::kRunning;
    if (has_run) record.good = record.target;
    forget_failure(record);
  }
  return {AppMove::kPrune, set_record_phase(std::move(record), phase, now).next};
}

bool waits_for_proxies(const AppView& view) {
  Duration ready = std::chrono::seconds(view.record->since);
  for (const ServiceView& each : view.services) ready = std::max(ready, each.started);
  const int64_t elapsed = view.now - view.record->since;
  return (view.awaits_proxies || !view.closed_ports.empty()) &&
         std::chrono::seconds(view.now) < ready + kProxiesTimeout && elapsed < kRolloutTimeoutSeconds;
}

// Returns a service of a new version that is healthy, but does not listen where the proxies connect. One without a
// health check may still be starting.
const ServiceView* unreachable_service(const AppView& view) {
  const AppRecord& record = *view.record;
  if (record.target.version == record.good.version) return nullptr;
  const auto found = std::ranges::find_if(view.services, [&](const ServiceView& each) {
    return is_judged(record, each) && each.has_health_check && view.closed_ports.contains(each.name);
  });
  return found == view.services.end() ? nullptr : &*found;
}

// Returns whether the rollout has changed the service to something that has not run before, or not on these files.
bool is_on_trial(const AppRecord& record, const ServiceView& service) {
  if (record.phase == AppPhase::kRollingBack) return record.reverted.contains(service.name);
  return record.phase == AppPhase::kDeploying && record.changed.contains(service.name) && is_untried(record);
}

// The due migrations of a rollout.
struct MigrationProgress {
  bool is_active = false;
  bool is_complete = false;  // all have succeeded, also those that were not due at first
  std::string failure = {};
  std::string failed_run = {};
};

MigrationProgress migration_progress(const AppView& view, const AppRecord& record) {
  if (record.stage == AppStage::kWhole) return {.is_complete = true};
  MigrationProgress progress;
  size_t successes = 0;
  for (const std::string& name : due_migrations(view.name, record, *view.runs)) {
    const Run* run = migration_run(*view.runs, view.name, name, record.target.version, record.request);
    if (run == nullptr || run->is_active() || run->is_retried()) {
      progress.is_active = true;
    } else if (run->state == RunState::kSucceeded) {
      ++successes;
    } else if (progress.failure.empty()) {
      progress.failure = fmt::format("the migration {} failed: {}", name, run->why);
      progress.failed_run = run->id;
    }
  }
  progress.is_complete = successes == record.migrations.size();
  return progress;
}

// Returns the step that leaves only these waits, and that notes how far the migrations are.
AppStep go_on(const AppView& view, Waits waits) {
  AppRecord next = *view.record;
  const auto is_due = [&](const auto& each) {
    return !waits.contains(each.first) && std::ranges::count(next.services, each.first) == 0;
  };
  const bool submits = std::ranges::any_of(next.waits.value_or(Waits()), is_due);
  next.waits = std::move(waits);
  const MigrationProgress migrations = migration_progress(view, next);
  next.stage = migrations.is_complete ? AppStage::kWhole
               : migrations.is_active ? AppStage::kMigrations
                                      : AppStage::kDependencies;
  if (next == *view.record) return {};
  next.since = view.now;
  if (submits) next.deploy.clear();
  return {submits ? AppMove::kDeploy : AppMove::kWriteRecord, std::move(next)};
}

AppStep start_what_is_due(const AppView& view) {
  const AppRecord& record = *view.record;
  if (!record.waits) return {};
  if (!is_in_docker(record, view.services)) return go_on(view, *record.waits);
  const RunBook none;
  const RunBook& runs = view.runs == nullptr ? none : *view.runs;
  return go_on(view, remaining_waits({view.name, record, view.services, runs, std::chrono::seconds(view.now)}));
}

AppStep watch_rollback_order(const AppView& view) {
  const AppRecord& record = *view.record;
  const auto has_failed = [&](const ServiceView& each) {
    return is_judged(record, each) && each.phase == ServicePhase::kFailed;
  };
  if (view.now - record.since >= kRollbackWaitSeconds || std::ranges::any_of(view.services, has_failed))
    return go_on(view, {});
  return start_what_is_due(view);
}

AppStep fail_for(const AppView& view, const ServiceView& service, std::string why) {
  const AppRecord& record = *view.record;
  for (const ServiceView& each : view.services) {
    if (!record.reverted.contains(each.name) || runs(each) || record.retries > 0) continue;
    why += (why.ends_with('.') ? " " : ". ") + old_image_advice(record, each.name);
  }
  return step_after_failure(record, why, view.now, service);
}

// Returns the step after a service or an alarm has failed the rollout.
std::optional<AppStep> step_if_failed(const AppView& view) {
  const AppRecord& record = *view.record;
  if (!view.alarm.empty()) {
    const auto watched = std::ranges::find(view.services, view.alarm, &ServiceView::alarm);
    return fail_for(view, watched == view.services.end() ? ServiceView() : *watched,
                    fmt::format("the alarm {} was triggered", view.alarm));
  }
  const bool is_asked_for =
      record.phase == AppPhase::kDeploying && record.is_requested && view.desired->job != record.request;
  for (const ServiceView& each : view.services) {
    if (!is_asked_for || !view.cut_off.contains(each.name)) continue;
    const std::string cause = each.last_error.empty() ? "" : fmt::format("{}: {}. ", each.name, each.last_error);
    return fail_for(view, each, cause + view.cut_off.at(each.name));
  }
  for (const ServiceView& each : view.services) {
    const bool has_crashed = each.has_crashed && each.phase == ServicePhase::kStarting && !each.why.empty();
    if (is_judged(record, each) && (each.phase == ServicePhase::kFailed || (has_crashed && is_on_trial(record, each))))
      return fail_for(view, each, fmt::format("{}: {}", each.name, each.why));
  }
  const ServiceView* looping = crash_looping_service(view);
  if (looping == nullptr) return std::nullopt;
  return fail_for(view, *looping, fmt::format("{}: {}", looping->name, looping->why));
}

// Returns the step while a service of the rollout does not run.
std::optional<AppStep> step_if_starting(const AppView& view) {
  const AppRecord& record = *view.record;
  std::string waiting =
      is_in_docker(record, view.services) ? "" : "one of its services was changed or removed outside of terrace";
  ServiceView late;
  for (const ServiceView& each : view.services) {
    const bool is_young = is_on_trial(record, each) && std::chrono::seconds(view.now) < each.watched_until;
    if (!is_judged(record, each) || (runs(each) && !is_young)) continue;
    const std::string& why = each.awaits.empty() ? each.why : each.awaits;
    waiting = fmt::format("{} is not running after {} minutes{}", each.name, kRolloutTimeoutSeconds / 60,
                          why.empty() ? "" : ": " + why);
    late = each;
  }
  if (waiting.empty()) return std::nullopt;
  const int64_t elapsed = view.now - record.since;
  // The health check limits a first start, and the grace period a stop. The rest of the rollout needs time after them.
  const bool has_own_limit = (view.is_filling && record.phase == AppPhase::kDeploying) || view.has_stopping_tasks;
  if (has_own_limit && elapsed >= kRolloutTimeoutSeconds / 2) {
    AppRecord next = record;
    next.since = view.now;
    return AppStep{AppMove::kWriteRecord, std::move(next)};
  }
  return elapsed < kRolloutTimeoutSeconds ? AppStep{} : fail_for(view, late, waiting);
}

// All services of the whole version run.
AppStep watch_ports_and_alarms(const AppView& view) {
  const AppRecord& record = *view.record;
  const int64_t elapsed = view.now - record.since;
  const bool is_watched = std::ranges::any_of(view.services, [&](const ServiceView& each) {
    return is_judged(record, each) && !each.alarm.empty() && std::chrono::seconds(elapsed) < each.watch;
  });
  if (const ServiceView* closed = unreachable_service(view); closed != nullptr && !waits_for_proxies(view))
    return fail_for(view, *closed, closed->name + ": " + view.closed_ports.at(closed->name));
  if (!is_watched && !view.unread_alarm.empty())
    return elapsed < kRolloutTimeoutSeconds ? AppStep{} : step_after_failure(record, view.unread_alarm, view.now);
  if (view.has_unstopped_tasks && elapsed < kRolloutTimeoutSeconds) return {};
  return is_watched || waits_for_proxies(view) || view.has_stopping_tasks ? AppStep{} : succeeded(record, view.now);
}

// While a migration runs, nothing fails the rollout: a service may need its work.
AppStep watch(const AppView& view) {
  AppRecord record = *view.record;
  if (record.stage != AppStage::kWhole && view.runs == nullptr) return {};
  const bool has_waits = record.waits && !record.waits->empty();
  if (record.phase == AppPhase::kRollingBack && has_waits) return watch_rollback_order(view);
  const MigrationProgress migrations = migration_progress(view, record);
  if (migrations.is_active) return migrations.failure.empty() ? start_what_is_due(view) : AppStep{};
  if (!migrations.failure.empty()) {
    record.failed_run = migrations.failed_run;
    return step_after_failure(record, migrations.failure, view.now);
  }
  if (record.stage == AppStage::kMigrations) {
    if (record.waits) return start_what_is_due(view);
    record.stage = AppStage::kWhole;
    return deploy(record, record.target, record.phase, view.now);
  }
  if (std::optional<AppStep> step = step_if_failed(view)) return *step;
  if (AppStep step = start_what_is_due(view); step.move != AppMove::kNothing) return step;
  if (std::optional<AppStep> step = step_if_starting(view)) return *step;
  if (has_waits) {  // they wait for each other
    Waits rest = *record.waits;
    rest.erase(rest.begin());
    return go_on(view, std::move(rest));
  }
  // A leader before 0.4.0 has submitted this part.
  if (record.is_partial()) return deploy(record, record.target, record.phase, view.now);
  return watch_ports_and_alarms(view);
}

// Continues a rollout that is in progress.
AppStep continue_rollout(const AppView& view) {
  const AppRecord& record = *view.record;
  // The agent stopped between two steps, or Docker did not respond.
  if (record.deploy.empty()) {
    if (view.now - record.since < kRolloutTimeoutSeconds) return {AppMove::kDeploy, record};
    return step_after_failure(
        record, "it could not be given to Docker within 10 minutes" + (view.error.empty() ? "" : ": " + view.error),
        view.now);
  }
  // A newly formed swarm has no services. A service that Docker rolled back has failed, whatever its labels are.
  const auto is_current = [&](const ServiceView& each) { return is_rendered(record, each); };
  if (record.stage != AppStage::kMigrations && !record.services.empty() &&
      std::ranges::none_of(view.services, is_current))
    return deploy(record, record.target, record.phase, view.now);
  return watch(view);
}

// `apps secret set` stores the value before its request, so the rollout may have begun without the request. To submit
// it again would make Docker forget that its update has failed.
bool rolls_out_requested_secret(const AppView& view) {
  const AppRecord& record = *view.record;
  return record.phase == AppPhase::kDeploying && record.stage == AppStage::kWhole && !record.deploy.empty() &&
         record.target == view.desired->target() && !view.desired->migrates && record.secrets == view.secrets &&
         record.stopped == view.desired->stopped && !replaced_secrets(record).empty();
}

// Returns whether a version that timed out is running now. A service with an alarm stays failed.
bool runs_after_all(const AppView& view) {
  return is_in_docker(*view.record, view.services) && unreachable_service(view) == nullptr && view.cut_off.empty() &&
         std::all_of(view.services.begin(), view.services.end(), [&](const ServiceView& each) {
           const bool is_young = std::chrono::seconds(view.now) < each.watched_until;
           return !is_judged(*view.record, each) || (runs(each) && !is_young && each.alarm.empty());
         });
}

// Docker pauses an update for good when a task fails, also if a full disk or a reboot was the cause. A version that has
// run gets further tries, but only while all tasks are steady: the next step of the update may stop one.
bool is_due_for_retry(const AppView& view) {
  constexpr int64_t kMaxRetries = 3, kFirstDelaySeconds = 20;
  const AppRecord& record = *view.record;
  if (record.target != record.good || record.retries >= kMaxRetries || !is_in_docker(record, view.services))
    return false;
  const int64_t calm_since = view.now - (kFirstDelaySeconds << record.retries);
  const auto is_steady = [&](const ServiceView& each) {
    if (!is_rendered(record, each) || (runs(each) && each.alarm.empty())) return true;
    return each.alarm.empty() && !each.has_ended_tasks && each.running >= each.desired &&
           each.started <= std::chrono::seconds(calm_since);
  };
  return record.since <= calm_since &&
         std::ranges::count(view.services, ServicePhase::kFailed, &ServiceView::phase) > 0 &&
         std::ranges::all_of(view.services, is_steady);
}

AppStep retry(AppRecord record, int64_t now) {
  const bool rolls_back = record.failed != record.good.version || !record.kept_secrets.empty();
  ++record.retries;
  const AppTarget target = record.good;
  return deploy(std::move(record), target, rolls_back ? AppPhase::kRollingBack : AppPhase::kDeploying, now);
}

AppStep plain_step(const AppView& view) {
  if (!view.desired) return {};
  const DesiredApp& desired = *view.desired;
  if (desired.is_removed) {
    if (!view.record && view.services.empty()) return {};
    AppRecord record = view.record.value_or(AppRecord{});
    if (record.phase != AppPhase::kRemoving) record.since = view.now;
    record.request = desired.request;
    record.phase = AppPhase::kRemoving;
    record.stage = AppStage::kWhole;
    record.is_wave = false;
    record.waits.reset();
    // Docker would give the subnet of a network that a node still has to another application.
    if (view.has_live_runs || view.has_stopping_tasks || (view.services.empty() && view.has_networks_on_nodes))
      return view.record == record ? AppStep{} : AppStep{AppMove::kWriteRecord, std::move(record)};
    return {view.services.empty() ? AppMove::kDeleteRecord : AppMove::kRemove, std::move(record)};
  }
  // A later request waits until the migrations have ended.
  if (view.record && view.record->stage == AppStage::kMigrations) return continue_rollout(view);
  // A rollout can fail while one of its migrations runs.
  const bool migrates = view.runs != nullptr && has_active_migration(*view.runs, view.name);
  if (!view.record || (view.record->request != desired.request && !migrates)) {
    if (desired.needs_look_up()) return {AppMove::kLookUp, {}};
    AppRecord record = with_starting_point(view.record.value_or(AppRecord{}), view.services);
    record.request = desired.request;
    if (view.record && rolls_out_requested_secret(view)) return {AppMove::kWriteRecord, std::move(record)};
    forget_failure(record);
    record.missing_volumes.clear();
    record.is_requested = true;
    record.retries = 0;
    if (desired.empty_volumes && desired.empty_volumes->request == desired.request) record.done.clear();
    const bool may_migrate = !view.is_stopped && !desired.stopped.is_whole();
    record.stage = desired.migrates && may_migrate ? AppStage::kDependencies : AppStage::kWhole;
    record.stopped = due_stops(view, record.stopped);
    return deploy(std::move(record), desired.target(), AppPhase::kDeploying, view.now);
  }
  const AppRecord& record = *view.record;
  const auto is_current = [&](const ServiceView& each) { return is_rendered(record, each); };
  const bool is_back = record.phase == AppPhase::kRollingBack || record.phase == AppPhase::kRolledBack;
  const AppPhase phase = is_back ? AppPhase::kRollingBack : AppPhase::kDeploying;
  if (record.request == desired.request && due_stops(view, record.stopped) != record.stopped) {
    AppRecord next = record;
    next.stopped = due_stops(view, record.stopped);
    return deploy(std::move(next), record.target, phase, view.now);
  }
  if (is_in_progress(record.phase)) return continue_rollout(view);
  if (record.phase == AppPhase::kFailed && runs_after_all(view)) return succeeded(record, view.now);
  if (record.phase == AppPhase::kFailed && is_due_for_retry(view)) return retry(record, view.now);
  const bool has_new_listing = record.listing != view.listing;
  // Otherwise a failed version is not retried, unless it ran before, and the swarm or its listing is new.
  if (record.phase == AppPhase::kFailed &&
      (record.good != record.target || (!view.services.empty() && !has_new_listing)))
    return {};
  const bool has_new_secret = record.secrets != view.secrets && view.secrets.size() == record.secrets.size();
  if (is_in_docker(record, view.services) && !has_new_secret && !has_new_listing)
    return std::ranges::all_of(view.services, is_current) ? AppStep{} : AppStep{AppMove::kPrune, record};
  return deploy(with_starting_point(record, view.services), record.target, phase, view.now);
}

// Docker gets nothing of a rollback before the record says which services it keeps.
AppStep after_choice(const AppView& view, AppStep step) {
  const AppRecord& next = step.next;
  if (step.move != AppMove::kDeploy || next.phase != AppPhase::kRollingBack || next.kept) return step;
  const std::vector<ServiceView> ahead = services_ahead(next, view.services);
  if (ahead.empty()) return step;
  const bool waits = view.now - next.since < kRollbackWaitSeconds &&
                     has_undecided_service(next, ahead, std::chrono::seconds(view.now));
  if (waits && next == view.record) return {};
  return {waits ? AppMove::kWriteRecord : AppMove::kMix, std::move(step.next)};
}

}  // namespace

AppStep step_after_failure(const AppRecord& record, const std::string& why, int64_t now, const ServiceView& service) {
  AppRecord failed = record;
  const bool is_partial = record.is_partial();
  const SecretVersions replaced = replaced_secrets(record);
  failed.stage = AppStage::kWhole;
  failed.is_wave = false;
  failed.waits.reset();
  if (is_partial) failed.deploy.clear();
  if (record.phase != AppPhase::kRollingBack) {
    failed.failed = record.target.version;
    failed.why = why;
    failed.failed_task = service.failed_task;
    failed.failed_service = service.name;
    if (!record.good.version.empty() && (record.good != record.target || (is_partial && replaced.empty())))
      return deploy(std::move(failed), record.good, AppPhase::kRollingBack, now);
  } else {
    failed.why += "; the rollback also failed: " + why;
  }
  if (replaced.empty()) return set_record_phase(std::move(failed), AppPhase::kFailed, now);
  for (const auto& [key, version] : replaced) failed.kept_secrets[key] = version;
  failed.why += fmt::format(" (with the new value of the secret {})", fmt::join(std::views::keys(replaced), ", "));
  return deploy(std::move(failed), record.good, AppPhase::kRollingBack, now);
}

AppRecord with_done_services(AppRecord record, const std::vector<ServiceView>& services) {
  for (const ServiceView& each : services) {
    if (!is_rendered(record, each) || each.deploy != record.deploy || !record.fingerprints.contains(each.name))
      continue;
    const DoneService done{each.name, record.fingerprints.at(each.name),
                           each.warnings.contains(warning_code::kServerDone)};
    const auto is_it = [&](const DoneService& other) {
      return other.name == done.name && other.fingerprint == done.fingerprint;
    };
    if (each.phase != ServicePhase::kDone || each.is_global) {
      std::erase_if(record.done, is_it);
    } else if (std::ranges::none_of(record.done, is_it)) {
      record.done.push_back(done);
    }
  }
  return record;
}

AppRecord with_hosts(AppRecord record, const std::vector<ServiceView>& services) {
  if (record.is_partial() || !is_in_docker(record, services)) return record;
  record.hosts.clear();
  for (const ServiceView& each : services) {
    if (is_rendered(record, each)) record.hosts.insert(each.hosts.begin(), each.hosts.end());
  }
  return record;
}

void follow_secrets(AppRecord& record, SecretVersions current, const std::string& managed) {
  record.good_secrets.erase(managed);
  std::erase_if(record.kept_secrets, [&](const auto& each) {
    const std::string& key = each.first;
    return key == managed || !current.contains(key) || current[key] != record.secrets[key];
  });
  record.secrets = std::move(current);
}

std::set<std::string> changing_services(const AppRecord& record, const Rendering& rendering,
                                        const std::vector<ServiceView>& services) {
  std::set<std::string> changing;
  for (const auto& [name, fingerprint] : rendering.fingerprints) {
    const auto known = record.fingerprints.find(name);
    const auto service = std::ranges::find(services, name, &ServiceView::name);
    if (known == record.fingerprints.end() || known->second != fingerprint || service == services.end() ||
        (!runs(*service) && !record.excused.contains(name)))
      changing.insert(name);
  }
  return changing;
}

void note_rendering(AppRecord& record, const Rendering& rendering) {
  const bool is_whole = !record.is_wave;
  bool changes = false;
  for (const auto& [name, fingerprint] : rendering.fingerprints) {
    if (std::exchange(record.fingerprints[name], fingerprint) == fingerprint) continue;
    record.excused.erase(name);
    record.changed.insert(name);
    changes = true;
  }
  // A deploy that changes nothing asks whether everything runs.
  if (is_whole && !changes && !record.waits && record.phase == AppPhase::kDeploying && record.stopped.is_none())
    record.excused.clear();
  if (is_whole)
    std::erase_if(record.fingerprints, [&](const auto& each) { return !rendering.fingerprints.contains(each.first); });
  record.deploy = rendering.deploy;
  record.services = rendering.services;
}

AppStep next_step(const AppView& view) {
  return after_choice(view, plain_step(view));
}

}  // namespace terrace::node
