#include "records/apps/app_changes.h"

#include <algorithm>
#include <utility>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/clock.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr size_t kDroppedKept = 20;

bool lacks_application(const DesiredApp& desired, const AppChange& change) {
  return desired.is_removed && change.keeps_version();
}

void apply_version(DesiredApp& desired, const std::string& request, const NewVersion& version) {
  desired.version = version.name;
  desired.secrets.clear();
  desired.looks_up = version.looks_up;
  desired.migrates = version.migrates;
  desired.unlists = version.unlists;
  desired.pull = version.pull;
  desired.removed_version = version.removed_version;
  if (version.project) desired.project = version.project;
  if (version.remarks) desired.remarks = *version.remarks;
  if (!version.empty_volumes.empty()) desired.empty_volumes = {request, version.empty_volumes};
}

void apply_stop(StoppedServices& stopped, const StopOrStart& change) {
  if (change.services.empty()) stopped = {.is_all = change.stops};
  for (const std::string& service : change.services) {
    stopped.names.erase(service);
    if (change.stops != stopped.is_all) stopped.names.insert(service);
  }
}

// A change that keeps the version also completes the request before it, unless that has ended.
void join_earlier(DesiredApp& desired, bool has_ended, const AppChange& change) {
  std::set<std::string> earlier = change.joined;
  if (change.keeps_version() && !has_ended && desired.request != desired.job) {
    earlier.insert(desired.request);
    if (desired.joined && desired.joined->request == desired.request) earlier.merge(desired.joined->earlier);
  }
  if (!earlier.empty()) desired.joined = {change.change.id, std::move(earlier)};
}

DesiredApp applied(DesiredApp desired, bool has_ended, const AppChange& change) {
  join_earlier(desired, has_ended, change);
  if (desired.is_removed) {
    desired.scales.clear();
    desired.maintenance.reset();
    desired.stopped = {};
  }
  desired.is_removed = change.removes;
  desired.unlists = false;
  if (change.version) apply_version(desired, change.change.id, *change.version);
  for (const auto& [service, count] : change.scales) desired.scales[service] = count;
  for (const std::string& service : change.unscaled) desired.scales.erase(service);
  for (const auto& [service, mark] : change.restarts) desired.restarts[service] = mark;
  if (change.stop) apply_stop(desired.stopped, *change.stop);
  if (const std::optional<NewSecrets>& secrets = change.secrets) {
    desired.staged.release(change.change.id, secrets->values);
    const bool is_copied = desired.version == secrets->from && desired.secrets.empty();
    if (is_copied) desired.version = secrets->to;
    for (const auto& [key, value] : is_copied ? SecretVersions() : secrets->values) desired.secrets[key] = value;
  }
  desired.repository = change.repository.value_or(desired.repository);
  desired.request = change.change.id;
  desired.change = change.change;
  desired.sent = change.sent;
  desired.who = change.change.origin.who;
  desired.time = rfc3339(std::chrono::seconds(change.change.time));
  return desired;
}

// Returns the state before a request of 0.4.0. `known` is the last accepted state that this version has stored.
DesiredApp state_before(const DesiredApp& next, const DesiredApp& known, const LastRollout& last) {
  if (last.request.empty()) return AppChanges().accepted;
  DesiredApp before = known;
  if (known.request != last.request) {
    before = {.request = last.request, .who = kAutomatic, .repository = next.repository, .project = next.project};
    before.is_removed = last.phase == AppPhase::kRemoving;
  }
  before.version = last.target.version;
  before.scales = last.target.scales;
  before.restarts = last.target.restarts;
  before.looks_up = false;
  before.job = next.job;
  before.maintenance = next.maintenance;
  before.stopped = next.stopped;
  before.staged = next.staged;
  return before;
}

// 0.4.0 stores only the last cancellation, and its commands look for that.
void describe_dropped(Fields& fields, std::vector<DroppedChange>& dropped) {
  fields.optional("dropped", dropped);
  DroppedChange last = dropped.empty() ? DroppedChange() : dropped.back();
  const bool has_last = fields.group("withdrawn", !last.cancelled_by.empty(), [&](Fields& withdrawn) {
    withdrawn.required("request", last.id);
    withdrawn.always("who", last.cancelled_by);
  });
  if (has_last && std::ranges::count(dropped, last.id, &DroppedChange::id) == 0)
    dropped.push_back({last.id, last.cancelled_by});
}

}  // namespace

DesiredApp AppChanges::expected() const {
  if (overwritten) return *overwritten;
  AppChanges all = *this;
  accept_changes(all, waiting.size());
  return std::move(all.accepted);
}

std::set<std::string> AppChanges::versions() const {
  std::set<std::string> names;
  if (!accepted.is_removed) names.insert(accepted.version);
  if (overwritten && !overwritten->is_removed) names.insert(overwritten->version);
  for (const AppChange& each : waiting) {
    if (each.version) names.insert(each.version->name);
    if (each.secrets) names.insert(each.secrets->to);
  }
  return names;
}

const AppChange* AppChanges::find_waiting(const std::string& id) const {
  const auto found = std::ranges::find(waiting, id, [](const AppChange& each) { return each.change.id; });
  return found == waiting.end() ? nullptr : &*found;
}

const DroppedChange* AppChanges::find_dropped(const std::string& id) const {
  const auto found = std::ranges::find(dropped, id, &DroppedChange::id);
  return found == dropped.end() ? nullptr : &*found;
}

Change change_of(const DesiredApp& desired) {
  if (desired.change && desired.change->id == desired.request) return *desired.change;
  const char* action = desired.is_removed ? "remove" : desired.migrates ? "deploy" : "change";
  const int64_t time = whole_seconds(aws::parse_timestamp(desired.time).value_or(Duration{0}));
  return {desired.request, action, "", time, {desired.who}};
}

AppChange change_between(const DesiredApp& before, const DesiredApp& next) {
  AppChange change{change_of(next), next.sent};
  if (change.sent / 1000 != change.change.time) change.sent = change.change.time * 1000;  // it is an earlier request's
  change.removes = next.is_removed;
  if (next.repository != before.repository) change.repository = next.repository;
  if (next.joined && next.joined->request == next.request) change.joined = next.joined->earlier;
  if (change.removes) return change;
  const bool deploys = next.looks_up || next.migrates || next.unlists || change.change.action == "rollback";
  if (deploys || before.is_removed || next.version != before.version) {
    change.version = {next.version, next.looks_up, next.migrates, next.unlists, next.project, next.remarks};
    if (next.empty_volumes && next.empty_volumes->request == next.request)
      change.version->empty_volumes = next.empty_volumes->names;
  }
  change.scales = next.scales;
  change.restarts = next.restarts;
  for (const auto& [service, count] : before.scales) {
    if (!next.scales.contains(service)) change.unscaled.insert(service);
  }
  return change;
}

AppChanges caught_up(AppChanges changes, const std::optional<LastRollout>& last) {
  if (const std::optional<DesiredApp> next = std::exchange(changes.overwritten, std::nullopt)) {
    const bool waits = last && next->request != last->request && next->request != next->job &&
                       !(next->is_removed && last->request.empty());
    changes.accepted = waits ? state_before(*next, changes.accepted, *last) : *next;
    changes.has_ended = false;
    changes.waiting.clear();
    if (waits) changes.waiting.push_back(change_between(changes.accepted, *next));
  }
  // The leader of 0.4.0 begins a change, and leaves it in the list.
  const AppChange* begun =
      last && last->request != changes.accepted.request ? changes.find_waiting(last->request) : nullptr;
  if (begun != nullptr) accept_changes(changes, static_cast<size_t>(begun - changes.waiting.data()) + 1);
  return changes;
}

void note_outcome(AppChanges& changes, const LastRollout& last) {
  DesiredApp& desired = changes.accepted;
  if (last.request != desired.request) return;
  changes.has_ended = has_ended(last.phase);
  const bool has_migrated = last.phase == AppPhase::kRunning && !desired.stopped.is_whole();  // or else its start does
  if (has_migrated || last.phase == AppPhase::kRolledBack) desired.migrates = false;
  if (last.phase != AppPhase::kRolledBack) return;
  desired.version = last.target.version;
  desired.scales = last.target.scales;
  desired.restarts = last.target.restarts;
}

void accept_changes(AppChanges& changes, size_t count, const Refusal& refusal) {
  for (; count > 0 && !changes.waiting.empty(); --count) {
    const AppChange& change = changes.waiting.front();
    std::string why = refusal ? refusal(changes.accepted, change) : "";
    if (lacks_application(changes.accepted, change)) why = "The application is removed, or has not been deployed.";
    if (!why.empty()) {
      drop_change(changes, {change.change.id, "", std::move(why)});
      continue;
    }
    changes.accepted = applied(std::move(changes.accepted), std::exchange(changes.has_ended, false), change);
    changes.waiting.erase(changes.waiting.begin());
  }
}

void drop_change(AppChanges& changes, DroppedChange dropped) {
  std::erase_if(changes.waiting, [&](const AppChange& each) { return each.change.id == dropped.id; });
  if (changes.dropped.size() >= kDroppedKept) changes.dropped.erase(changes.dropped.begin());
  changes.dropped.push_back(std::move(dropped));
}

void describe(Fields& fields, NewVersion& version) {
  fields.required("name", version.name);
  fields.optional("look_up", version.looks_up);
  fields.optional("migrate", version.migrates);
  fields.optional("unlist", version.unlists);
  fields.optional("project", version.project);
  fields.optional("remarks", version.remarks);
  fields.optional("empty_volumes", version.empty_volumes);
  fields.optional("pull", version.pull);
  fields.optional("removed_version", version.removed_version);
}

void describe(Fields& fields, NewSecrets& secrets) {
  fields.required("values", secrets.values);
  fields.required("from", secrets.from);
  fields.required("to", secrets.to);
}

void describe(Fields& fields, StopOrStart& stop) {
  fields.required("stops", stop.stops);
  fields.optional("services", stop.services);
}

void describe(Fields& fields, AppChange& change) {
  fields.required("change", change.change);
  fields.required("sent", change.sent);
  fields.optional("version", change.version);
  fields.optional("scales", change.scales);
  fields.optional("unscaled", change.unscaled);
  fields.optional("restarts", change.restarts);
  fields.optional("secrets", change.secrets);
  fields.optional("remove", change.removes);
  fields.optional("repository", change.repository);
  fields.optional("joined", change.joined);
  fields.optional("stop", change.stop);
}

void describe(Fields& fields, DroppedChange& dropped) {
  fields.required("id", dropped.id);
  fields.optional("cancelled_by", dropped.cancelled_by);
  fields.optional("refusal", dropped.refusal);
}

// The top level has the expected state, which is all that 0.4.0 reads and writes. It keeps "changes" as it is.
void describe(Fields& fields, AppChanges& changes) {
  DesiredApp whole = fields.is_reading() ? DesiredApp() : changes.expected();
  describe(fields, whole);
  const bool has_own = !changes.overwritten || !changes.waiting.empty() || !changes.accepted.request.empty();
  const bool has_parts = fields.group("changes", has_own, [&](Fields& parts) {
    if (parts.is_reading()) changes.accepted = {};
    parts.required("accepted", changes.accepted);
    parts.optional("ended", changes.has_ended);
    parts.optional("waiting", changes.waiting);
  });
  describe_dropped(fields, changes.dropped);
  if (changes.waiting.size() > kMaxWaitingChanges) throw InvalidField{"has too many entries", "changes.waiting"};
  if (fields.is_reading() && (!has_parts || json_of(changes.expected()) != json_of(whole))) changes.overwritten = whole;
}

}  // namespace terrace::inline records
