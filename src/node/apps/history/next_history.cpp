#include "node/apps/history/next_history.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/stack_settings.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

constexpr size_t kMaxImagesOfEntry = 10;

// A deploy role writes its requests itself, so no text is trusted to be short.
HistoryEntry& add_entry(AppHistory& history, const std::string& app, Change change) {
  Origin& origin = change.origin;
  for (std::string* text :
       {&change.id, &change.action, &change.detail, &origin.who, &origin.identity, &origin.commit, &origin.ci_run})
    *text = one_line(*text);
  return history.entries.emplace_back(HistoryEntry{app, ++history.marks[app].number, std::move(change)});
}

bool is_open_rollout(const HistoryEntry& entry, const std::string& app) {
  return entry.outcome == outcome::kRunning && entry.app == app && !entry.version.empty();
}

// Enters a request, unless it has an open entry.
void enter_request(AppHistory& history, const std::string& app, Change change, const std::string& version,
                   int64_t now) {
  const auto is_it = [&](const HistoryEntry& each) {
    return is_open_rollout(each, app) && each.change.id == one_line(change.id);
  };
  if (version.empty() || std::ranges::any_of(history.entries, is_it)) return;
  if (change.time == 0) change.time = now;
  add_entry(history, app, std::move(change)).version = one_line(version);
}

// `request` is the entry's own, or the one that completes it.
void follow_rollout(HistoryEntry& entry, const std::string& request, const AppRecord* record, const HistoryView& view) {
  const DesiredApp& desired = view.desired.at(entry.app).accepted;
  const auto services = view.services.find(entry.app);
  if (request == desired.request) {
    if (entry.change.action != "secret" || record == nullptr || record->request != desired.request ||
        record->is_requested)
      entry.version = one_line(desired.version);  // the look-up of tags gives it another name
    if (desired.is_removed && record == nullptr && services == view.services.end()) entry.outcome = outcome::kSucceeded;
  }
  if (services != view.services.end()) {
    for (const ServiceView& each : services->second) {
      if (each.version == entry.version && entry.images.size() < kMaxImagesOfEntry)
        entry.images.insert(one_line(each.image));
    }
  }
  if (record == nullptr || record->request != request || !has_ended(record->phase)) return;
  entry.outcome = record->phase == AppPhase::kRunning      ? outcome::kSucceeded
                  : record->phase == AppPhase::kRolledBack ? outcome::kRolledBack
                                                           : outcome::kFailed;
  if (record->phase != AppPhase::kRunning) entry.why = one_line(record->why);
}

// Returns the secrets that have had another version before.
std::vector<std::string> changed_secrets(const SecretVersions& before, const SecretVersions& now) {
  std::vector<std::string> keys;
  for (const auto& [key, version] : now) {
    if (before.contains(key) && before.at(key) != version) keys.push_back(key);
  }
  return keys;
}

// Returns who has asked for the new values of these secrets. That is known only for a database's password.
Origin origin_of_secrets(const std::string& app, const std::vector<std::string>& keys, const DatabaseBook& databases) {
  if (!databases.contains(app) || std::ranges::count(keys, kDatabaseSecret) == 0) return {kAutomatic};
  const DatabaseRecord& record = databases.at(app);
  const DatabasePassword& newest = record.next && record.sent != 0 ? *record.next : record.current;
  return newest.requester.value_or(Origin{kAutomatic});
}

void follow_request(HistoryEntry& entry, const AppChanges& changes, const AppRecord* record, const HistoryView& view) {
  if (changes.find_waiting(entry.change.id) != nullptr) return;
  const DesiredApp& accepted = changes.accepted;
  std::string request = entry.change.id == one_line(accepted.request) ? accepted.request : entry.change.id;
  if (accepted.joined && accepted.joined->earlier.contains(request)) request = accepted.joined->request;
  const bool is_accepted = request == accepted.request;
  if (const DroppedChange* dropped = is_accepted ? nullptr : changes.find_dropped(entry.change.id)) {
    entry.outcome = dropped->refusal.empty() ? outcome::kCancelled : outcome::kFailed;
    entry.why = one_line(dropped->refusal);
    return;
  }
  follow_rollout(entry, request, record, view);
  if (!is_accepted && entry.outcome == outcome::kRunning) entry.outcome = outcome::kSuperseded;
}

void follow_app(AppHistory& history, const std::string& app, const AppChanges& changes, const HistoryView& view) {
  const DesiredApp& desired = changes.accepted;
  const AppRecord* record = view.records.contains(app) ? &view.records.at(app) : nullptr;
  HistoryMark& mark = history.marks[app];
  const auto is_open = [&](const HistoryEntry& each) {
    return is_open_rollout(each, app) && each.change.id == one_line(desired.request);
  };
  // The leader of 0.4.0 has marked a request while it waited.
  const bool was_marked =
      changes.find_waiting(mark.request) != nullptr || changes.find_dropped(mark.request) != nullptr;
  if (std::exchange(mark.request, desired.request) != desired.request) {
    // A restore has the entry of its job.
    if (desired.job != desired.request && !was_marked)
      enter_request(history, app, change_of(desired), desired.version, view.now);
  } else if (record != nullptr && record->request == desired.request &&
             std::ranges::none_of(history.entries, is_open)) {
    // A rotation, or a value that was changed in SSM, is deployed without a request.
    if (const auto keys = changed_secrets(mark.secrets, record->secrets); !keys.empty())
      enter_request(history, app,
                    {desired.request, "secret", fmt::format("{}", fmt::join(keys, ", ")), view.now,
                     origin_of_secrets(app, keys, view.databases)},
                    record->target.version, view.now);
  }
  std::string version = desired.version;
  for (const AppChange& each : changes.waiting) {
    if (each.version) version = each.version->name;
    enter_request(history, app, each.change, version, view.now);
  }
  for (HistoryEntry& entry : history.entries) {
    if (is_open_rollout(entry, app)) follow_request(entry, changes, record, view);
  }
  mark.secrets = record == nullptr ? SecretVersions() : record->secrets;
  if (desired.maintenance && mark.maintenance != desired.maintenance->change.id) {
    mark.maintenance = desired.maintenance->change.id;
    add_entry(history, app, desired.maintenance->change).outcome = outcome::kSucceeded;
  }
}

std::optional<Change> change_of(const DataJob& job) {
  const DataRequest& request = job.request;
  Change change{job.id, "", "", request.time, job.is_automatic ? Origin{kAutomatic} : request.origin};
  if (request.kind == DataJobKind::kRestore && request.source) {
    change.action = "restore";
    change.detail = "the backup " + request.source->id;
  } else if (request.kind == DataJobKind::kMove) {
    change.action = "move";
    change.detail = "its volumes, from " + request.instance;
  } else if (request.kind == DataJobKind::kDelete || (request.kind == DataJobKind::kErase && !job.is_automatic)) {
    change.action = "delete";
    change.detail = "the volume " + request.volume;
  } else if (request.kind == DataJobKind::kPurge) {
    change.action = "delete";
    change.detail = "its data";
  }
  return change.action.empty() ? std::nullopt : std::optional(change);
}

void follow_jobs(AppHistory& history, const DataBook& book) {
  std::map<std::string, const DataJob*> jobs;
  for (const DataJob& job : book.jobs) {
    const std::optional<Change> change = change_of(job);
    if (!change) continue;
    jobs[job.id] = &job;
    if (history.jobs.insert(job.id).second) add_entry(history, job.request.app, *change);
  }
  for (HistoryEntry& entry : history.entries) {
    if (entry.outcome != outcome::kRunning || !history.jobs.contains(entry.change.id)) continue;
    const auto job = jobs.find(entry.change.id);
    if (job == jobs.end()) {
      entry.outcome = outcome::kUnknown;
    } else if (!job->second->is_active()) {
      entry.outcome = job->second->state == DataJobState::kSucceeded ? outcome::kSucceeded : outcome::kFailed;
      if (!job->second->cancelled_by.empty()) entry.outcome = outcome::kCancelled;
      entry.why = one_line(job->second->error);
    }
  }
  std::erase_if(history.jobs, [&](const std::string& id) { return !jobs.contains(id); });
}

void drop_old_entries(std::vector<HistoryEntry>& entries) {
  std::vector<HistoryEntry> kept;
  std::map<std::string, size_t> counts;
  for (HistoryEntry& each : std::views::reverse(entries)) {
    if (kept.size() < kMaxHistoryEntries && ++counts[each.app] <= kMaxEntriesOfApp) kept.push_back(std::move(each));
  }
  std::ranges::reverse(kept);
  entries = std::move(kept);
}

}  // namespace

AppHistory next_history(AppHistory history, const HistoryView& view) {
  if (view.data != nullptr) follow_jobs(history, *view.data);
  for (const auto& [app, changes] : view.desired) follow_app(history, app, changes, view);
  for (const TaskMove& move : view.moves)
    add_entry(history, move.app, {"", "move", move.detail, move.time, {kAutomatic}}).outcome = outcome::kStarted;
  drop_old_entries(history.entries);
  return history;
}

}  // namespace terrace::node
