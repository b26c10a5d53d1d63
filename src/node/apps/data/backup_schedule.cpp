#include "node/apps/data/backup_schedule.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "base/age.h"
#include "base/clock.h"
#include "compose/cron.h"
#include "compose/labels.h"

namespace terrace::node {

namespace {

constexpr int64_t kSecondsOfHour = 3600;
constexpr int64_t kSecondsOfDay = kSecondsOfHour * 24;
constexpr int64_t kCheckIntervalSeconds = kSecondsOfDay * 7;
constexpr int64_t kPruneIntervalSeconds = kSecondsOfDay;
constexpr int64_t kOverdueSeconds = kSecondsOfHour * 3;
constexpr int64_t kFirstBackupSeconds = kSecondsOfHour / 2;  // a service has set itself up by then
constexpr int64_t kFirstRetrySeconds = 900;  // doubles up to eight hours, because each attempt may pause a service

bool may_retry(const DataOutcome& outcome, int64_t now) {
  return outcome.failures == 0 || now - outcome.time >= kFirstRetrySeconds
                                                            << std::min<int64_t>(outcome.failures - 1, 5);
}

// Returns whether the schedule has called for a backup up to `time` that was not taken.
bool lacks_backup(const BackupState& state, int64_t time) {
  const Result<compose::CronLine, std::string> cron = compose::CronLine::parse(state.schedule);
  return cron.ok() && cron->last_due(time).value_or(0) > state.covered;
}

// Returns whether the backup has data of a volume that has started empty since, or is gone without an operator's word.
bool has_earlier_data(const DataView& view, const AppBackup& backup) {
  return std::ranges::any_of(backup.volumes(), [&](const std::string& volume) {
    const std::vector<const VolumeCopy*> copies = copies_of(view.ledger, backup.app, volume);
    if (copies.empty()) return !view.ledger.deleted.contains(volume);
    return copies.front()->is_lost() || copies.front()->born > backup.time;
  });
}

using BackupSeries = std::vector<const AppBackup*>;  // the newest first

// Divides backups into those that may push each other out: of one kind, with the same parts, and of the same database.
// A dump of version 0.2 has no identity, so it may be of any.
std::vector<BackupSeries> series_of(const DataView& view, const std::vector<const AppBackup*>& backups) {
  std::map<std::tuple<BackupKind, std::set<std::string>, std::string>, BackupSeries> series;
  for (const AppBackup* backup : std::views::reverse(backups)) {
    const std::optional<BackupPart>& dump = backup->database;
    if (!has_earlier_data(view, *backup))
      series[{backup->kind, backup->missing, dump ? "of " + dump->identity : ""}].push_back(backup);
  }
  std::vector<BackupSeries> all;
  all.reserve(series.size());
  for (auto& each : series) all.push_back(std::move(each.second));
  return all;
}

bool is_first_of(int64_t period, const BackupSeries& series, size_t index) {
  return index + 1 == series.size() || series[index + 1]->time / period != series[index]->time / period;
}

// A failed part is tried again with a growing delay, while the others keep their schedule.
bool needs_backup(const BackupState& state, int64_t now) {
  if (!state.is_partial) return lacks_backup(state, now) && may_retry(state.backup, now);
  return lacks_backup(state, now) || (compose::CronLine::parse(state.schedule).ok() && may_retry(state.backup, now));
}

// A new volume with files does not wait for the schedule.
bool needs_first_backup(const DataView& view, const std::string& app, const BackupState& state) {
  const auto is_due = [&](const VolumeCopy& copy) {
    if (copy.app != app || copy.is_empty || !view.is_saved(copy)) return false;
    const std::vector<const AppBackup*> own = own_backups(view, app, state);
    if (!own.empty() && own.back()->gaps.contains(copy.name)) return false;
    if (view.now - std::max(copy.born, state.covered) < kFirstBackupSeconds) return false;
    if (view.backed_up(copy) != 0 || !view.reach(copy.place).is_ready()) return false;
    const VolumeInventory* inventory = view.inventory_of(copy.place);
    return inventory == nullptr || !inventory->contains(copy.name) || !inventory->at(copy.name).is_empty;
  };
  return view.backups != nullptr && may_retry(state.backup, view.now) &&
         std::ranges::any_of(view.ledger.copies, is_due) && compose::CronLine::parse(state.schedule).ok();
}

}  // namespace

void follow_schedules(const DataView& view, DataBook& book) {
  if (!view.stacks.backups) return;
  for (const auto& [app, record] : view.records) {
    if (!view.is_deployed(app) || (!view.is_settled(app) && book.apps.contains(app))) continue;
    std::string schedule = view.stacks.backups->schedule;
    for (const Service* service : view.services_of(app)) {
      if (service->labels.contains(compose::kBackupLabel)) schedule = service->labels.at(compose::kBackupLabel);
    }
    BackupState& state = book.apps[app];
    if (std::exchange(state.schedule, schedule) != schedule) state.covered = view.now;
  }
  for (auto& [app, state] : book.apps) {
    if (!view.is_deployed(app)) state.schedule.clear();
    if (view.is_deployed(app)) state.is_dropped = false;
  }
  std::erase_if(book.apps, [](const auto& each) { return each.second.schedule.empty() && each.second.key.empty(); });
}

std::vector<const AppBackup*> own_backups(const DataView& view, const std::string& app, const BackupState& state) {
  std::vector<const AppBackup*> own;
  if (view.backups == nullptr || !view.backups->contains(app)) return own;
  for (const AppBackup& backup : view.backups->at(app)) {
    if (backup.key == state.key && !state.doomed.contains(backup.id)) own.push_back(&backup);
  }
  return own;
}

const AppBackup* backup_to_try(const std::vector<const AppBackup*>& own) {
  const AppBackup* partial = nullptr;
  for (const AppBackup* backup : std::views::reverse(own)) {
    if (!backup->has_data()) continue;
    if (!backup->missing.contains(kDatabasePart)) return backup;
    if (partial == nullptr) partial = backup;
  }
  return partial;
}

std::set<std::string> expired_backups(const DataView& view, const std::string& app, const BackupState& state) {
  std::set<std::string> expired;
  if (!view.stacks.backups || state.check.failures > 0) return expired;
  const uint64_t keep = view.stacks.backups->keep;
  const std::vector<const AppBackup*> own = own_backups(view, app, state);
  for (const BackupSeries& series : series_of(view, own)) {
    // Nothing ages while no backups are taken.
    for (size_t i = keep; i < series.size(); ++i) {
      const int64_t age = series.front()->time - series[i]->time;
      const int64_t days = (series.front()->time / kSecondsOfDay) - (series[i]->time / kSecondsOfDay);
      const bool stays = (age < kSecondsOfDay && is_first_of(kSecondsOfHour, series, i)) ||
                         (std::cmp_less(days, keep) && is_first_of(kSecondsOfDay, series, i));
      if (!stays) expired.insert(series[i]->id);
    }
    // A series of partial backups ends when its fault is fixed.
    for (const AppBackup* backup : series) {
      const auto replaces_it = [&](const AppBackup* other) {
        const auto identity = [](const AppBackup* each) { return each->database.value_or(BackupPart()).identity; };
        return !other->is_partial() && std::cmp_greater_equal((other->time - backup->time) / kSecondsOfDay, keep) &&
               (!backup->database || identity(backup) == identity(other));
      };
      if (backup->is_partial() && std::ranges::any_of(own, replaces_it)) expired.insert(backup->id);
    }
  }
  return expired;
}

std::optional<DataJobKind> due_job(const DataView& view, const std::string& app, const BackupState& state) {
  if (!view.stacks.backups) return std::nullopt;
  if ((needs_backup(state, view.now) || needs_first_backup(view, app, state)) && view.is_settled(app))
    return DataJobKind::kBackup;
  if (view.backups == nullptr || state.key.empty()) return std::nullopt;
  const bool has_waste =
      !state.doomed.empty() && (state.prune.failures > 0 || view.now - state.prune.time >= kPruneIntervalSeconds);
  // Pruning a damaged repository can make it worse.
  if (state.check.failures == 0 && may_retry(state.prune, view.now) &&
      (has_waste || !expired_backups(view, app, state).empty()))
    return DataJobKind::kPrune;
  const bool needs_check = state.check.failures > 0 || view.now - state.check.time >= kCheckIntervalSeconds;
  if (needs_check && may_retry(state.check, view.now)) return DataJobKind::kCheck;
  return std::nullopt;
}

std::vector<DataProblem> backup_problems(const DataView& view, const std::string& app, const BackupState& state) {
  std::vector<DataProblem> problems;
  if (!view.stacks.backups) return problems;
  const Result<compose::CronLine, std::string> cron = compose::CronLine::parse(state.schedule);
  if (!cron.ok() && !state.schedule.empty() && state.schedule != compose::kNoBackups) {
    problems.push_back({app, data_code::kFailed, fmt::format("Its schedule is not valid: {}.", cron.error())});
  } else if (state.backup.failures > 0 && view.is_deployed(app)) {
    problems.push_back({app, data_code::kFailed, state.backup.error});
  } else if (lacks_backup(state, view.now - kOverdueSeconds)) {
    problems.push_back({app, data_code::kOverdue,
                        fmt::format("Its schedule is \"{}\", and it has had no backup since {}.", state.schedule,
                                    rfc3339(std::chrono::seconds(state.covered)))});
  }
  if (state.check.failures > 0) problems.push_back({app, data_code::kDamaged, state.check.error});
  // A run on a lost node keeps its lock for half an hour, which costs two attempts.
  if (state.prune.failures > 2) problems.push_back({app, data_code::kFailed, state.prune.error});
  return problems;
}

std::vector<DataProblem> backup_risks(const DataView& view, const std::string& cluster, const std::string& app,
                                      const BackupState& state) {
  std::vector<DataProblem> risks;
  if (!view.stacks.backups || view.backups == nullptr || !view.backups->contains(app) || state.key.empty())
    return risks;
  const BackupSettings& settings = *view.stacks.backups;
  // Until the new key's backups reach as far back as they should.
  const auto is_locked_out = [&](const AppBackup& each) {
    return each.key != state.key && each.cluster == cluster &&
           std::cmp_less((view.now - each.time) / kSecondsOfDay, settings.keep);
  };
  if (const int64_t count = std::ranges::count_if(view.backups->at(app), is_locked_out); count > 0)
    risks.push_back({app, data_code::kOtherKey,
                     fmt::format("The parameter /{}/backups/key was deleted or changed after {}. The cluster "
                                 "can't check those, and a restore needs certs/ of their time.",
                                 cluster, count_text(count, "recent backup"))});
  const std::vector<const AppBackup*> own = own_backups(view, app, state);
  if (own.empty() || !view.is_deployed(app)) return risks;
  if (!state.restores.untried.empty()) risks.push_back({app, data_code::kUntried, state.restores.untried});
  for (const BackupPart& part : own.back()->parts) {
    if (2 * part.pause <= settings.max_pause || view.node_of(part.instance) == nullptr) continue;
    risks.push_back(
        {app, part.has_snapshots ? data_code::kLongPause : data_code::kNoSnapshots,
         fmt::format("Its tasks on {} were paused for {} seconds. At {} (max_pause in backups), the backup fails. {}",
                     part.instance, part.pause, settings.max_pause,
                     part.has_snapshots ? "The disk may be too full for a snapshot."
                                        : "A new node takes a snapshot of its disk, and hardly pauses them.")});
  }
  return risks;
}

}  // namespace terrace::node
