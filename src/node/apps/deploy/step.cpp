#include "node/apps/deploy/step.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace terrace::node {

namespace {

constexpr int64_t kRolloutTimeoutSeconds = 600;
// Docker calls such a service running at once, but a database may need this long before it accepts connections.
constexpr Duration kStartWithoutHealthCheck = std::chrono::minutes(1);
// Docker can take 20 seconds to refuse a proxy a new network. After this, the report warns of the proxy instead.
constexpr Duration kProxiesTimeout = std::chrono::minutes(1);

AppStep deploy(AppRecord record, AppTarget target, AppPhase phase, int64_t now) {
  record.target = std::move(target);
  record.phase = phase;
  record.since = now;
  record.deploy.clear();
  record.is_wave = false;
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
  record.good_secrets = record.secrets_in_use();
  record.excused.clear();
  for (const ServiceView& each : services) {
    if (each.phase == ServicePhase::kStarting && each.running < each.desired && !each.has_ended_tasks)
      record.excused.insert(each.name);
  }
  return record;
}

// Returns a service of a new version that keeps crashing, although it has no other service left to wait for.
const ServiceView* crash_looping_service(const AppView& view) {
  const AppRecord& record = *view.record;
  if (record.target.version == record.good.version) return nullptr;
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

// Returns the last good versions of the secrets that have changed since.
SecretVersions replaced_secrets(const AppRecord& record) {
  SecretVersions replaced = record.good_secrets;
  const SecretVersions used = record.secrets_in_use();
  std::erase_if(replaced,
                [&](const auto& each) { return !used.contains(each.first) || used.at(each.first) == each.second; });
  return replaced;
}

AppStep succeeded(AppRecord record, int64_t now) {
  const bool is_rolled_back = !record.failed.empty() && record.failed != record.target.version;
  AppPhase phase = AppPhase::kRolledBack;
  record.retries = 0;
  if (!is_rolled_back && record.phase != AppPhase::kRollingBack) {
    phase = AppPhase::kRunning;
    record.good = record.target;
    record.failed.clear();
    record.why.clear();
    record.failed_task.clear();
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

AppStep watch(const AppView& view) {
  const AppRecord& record = *view.record;
  const int64_t elapsed = view.now - record.since;
  if (!view.alarm.empty())
    return step_after_failure(record, fmt::format("the alarm {} was triggered", view.alarm), view.now);
  std::string waiting =
      is_in_docker(record, view.services) ? "" : "one of its services was changed or removed outside of terrace";
  std::string task;
  bool is_watched = false;
  for (const ServiceView& each : view.services) {
    if (!is_judged(record, each)) continue;
    if (each.phase == ServicePhase::kFailed)
      return step_after_failure(record, fmt::format("{}: {}", each.name, each.why), view.now, each.failed_task);
    if (!each.alarm.empty() && std::chrono::seconds(elapsed) < each.watch) is_watched = true;
    if (runs(each)) continue;
    waiting = fmt::format("{} is not running after {} minutes{}", each.name, kRolloutTimeoutSeconds / 60,
                          each.why.empty() ? "" : ": " + each.why);
    task = each.failed_task;
  }
  if (const ServiceView* looping = crash_looping_service(view))
    return step_after_failure(record, fmt::format("{}: {}", looping->name, looping->why), view.now,
                              looping->failed_task);
  if (!waiting.empty())
    return elapsed < kRolloutTimeoutSeconds ? AppStep{} : step_after_failure(record, waiting, view.now, task);
  if (record.is_wave) {
    AppStep step = deploy(record, record.target, record.phase, view.now);
    step.next.is_wave = true;  // its services need not be submitted again
    return step;
  }
  if (record.stage == AppStage::kDependencies) {
    AppRecord next = record;
    next.stage = AppStage::kMigrations;
    return {AppMove::kWriteRecord, std::move(next)};
  }
  if (const ServiceView* closed = unreachable_service(view); closed != nullptr && !waits_for_proxies(view))
    return step_after_failure(record, closed->name + ": " + view.closed_ports.at(closed->name), view.now);
  if (!is_watched && !view.unread_alarm.empty())
    return elapsed < kRolloutTimeoutSeconds ? AppStep{} : step_after_failure(record, view.unread_alarm, view.now);
  return is_watched || waits_for_proxies(view) ? AppStep{} : succeeded(record, view.now);
}

// Returns the first migration of the rollout that has not succeeded: its name, and its run if it has one.
std::optional<std::pair<std::string, const Run*>> open_migration(const AppView& view) {
  const AppRecord& record = *view.record;
  for (const std::string& name : record.migrations) {
    const Run* run = migration_run(*view.runs, view.name, name, record.target.version, record.request);
    if (run == nullptr || run->state != RunState::kSucceeded) return std::pair(name, run);
  }
  return std::nullopt;
}

// A later request waits until the migrations have ended.
AppStep watch_migrations(const AppView& view) {
  if (view.runs == nullptr) return {};
  AppRecord record = *view.record;
  const auto open = open_migration(view);
  if (!open) {
    record.stage = AppStage::kWhole;
    return deploy(record, record.target, record.phase, view.now);
  }
  const auto [name, run] = *open;
  if (run == nullptr || run->is_active()) return {};
  return step_after_failure(record, fmt::format("the migration {} failed: {}", name, run->why), view.now);
}

// `apps secret set` stores the value before its request, so the rollout may have begun without the request. To submit
// it again would make Docker forget that its update has failed.
bool rolls_out_requested_secret(const AppView& view) {
  const AppRecord& record = *view.record;
  return record.phase == AppPhase::kDeploying && record.stage == AppStage::kWhole && !record.deploy.empty() &&
         record.target == view.desired->target() && !view.desired->migrates && record.secrets == view.secrets &&
         !replaced_secrets(record).empty();
}

// Returns whether a version that timed out is running now. A service with an alarm stays failed.
bool runs_after_all(const AppView& view) {
  return is_in_docker(*view.record, view.services) && unreachable_service(view) == nullptr &&
         std::all_of(view.services.begin(), view.services.end(), [&](const ServiceView& each) {
           return !is_judged(*view.record, each) || (runs(each) && each.alarm.empty());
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

}  // namespace

AppStep step_after_failure(const AppRecord& record, const std::string& why, int64_t now, const std::string& task) {
  AppRecord failed = record;
  const bool is_partial = record.is_partial();
  const SecretVersions replaced = replaced_secrets(record);
  failed.stage = AppStage::kWhole;
  failed.is_wave = false;
  if (is_partial) failed.deploy.clear();
  if (record.phase != AppPhase::kRollingBack) {
    failed.failed = record.target.version;
    failed.why = why;
    failed.failed_task = task;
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
  if (record.is_wave) {
    for (const std::string& name : record.services) changing.erase(name);
  }
  return changing;
}

void note_rendering(AppRecord& record, const Rendering& rendering) {
  const bool is_whole = !record.is_partial();
  bool changes = false;
  for (const auto& [name, fingerprint] : rendering.fingerprints) {
    if (std::exchange(record.fingerprints[name], fingerprint) == fingerprint) continue;
    record.excused.erase(name);
    changes = true;
  }
  // A deploy that changes nothing asks whether everything runs.
  if (is_whole && !changes && record.phase == AppPhase::kDeploying) record.excused.clear();
  if (is_whole)
    std::erase_if(record.fingerprints, [&](const auto& each) { return !rendering.fingerprints.contains(each.first); });
  record.deploy = rendering.deploy;
  record.services = rendering.services;
}

AppStep next_step(const AppView& view) {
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
    return {view.services.empty() ? AppMove::kDeleteRecord : AppMove::kRemove, std::move(record)};
  }
  if (view.record && view.record->stage == AppStage::kMigrations) return watch_migrations(view);
  if (!view.record || view.record->request != desired.request) {
    if (desired.looks_up) return {AppMove::kLookUp, {}};
    AppRecord record = with_starting_point(view.record.value_or(AppRecord{}), view.services);
    record.request = desired.request;
    if (view.record && rolls_out_requested_secret(view)) return {AppMove::kWriteRecord, std::move(record)};
    record.failed.clear();
    record.why.clear();
    record.failed_task.clear();
    record.missing_volumes.clear();
    record.is_requested = true;
    record.retries = 0;
    record.stage = desired.migrates ? AppStage::kDependencies : AppStage::kWhole;
    return deploy(std::move(record), desired.target(), AppPhase::kDeploying, view.now);
  }
  const AppRecord& record = *view.record;
  const auto is_current = [&](const ServiceView& each) { return is_rendered(record, each); };
  if (is_in_progress(record.phase)) {
    // The agent stopped between two steps, or Docker did not respond.
    if (record.deploy.empty()) {
      if (view.now - record.since >= kRolloutTimeoutSeconds)
        return step_after_failure(
            record, "it could not be given to Docker within 10 minutes" + (view.error.empty() ? "" : ": " + view.error),
            view.now);
      return {AppMove::kDeploy, record};
    }
    // A newly formed swarm has no services. A service that Docker rolled back has failed, whatever its labels are.
    if (std::ranges::none_of(view.services, is_current)) return deploy(record, record.target, record.phase, view.now);
    return watch(view);
  }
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
  const AppPhase phase = record.phase == AppPhase::kRolledBack ? AppPhase::kRollingBack : AppPhase::kDeploying;
  return deploy(with_starting_point(record, view.services), record.target, phase, view.now);
}

}  // namespace terrace::node
