#include "node/etcd/recovery.h"

#include <algorithm>
#include <utility>

#include "base/age.h"
#include "node/etcd/documents.h"
#include "node/etcd/snapshots.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

constexpr Duration kHeldLook = std::chrono::seconds(5);
constexpr Duration kSettlingRetry = std::chrono::seconds(30);
constexpr Duration kDeniedSettlingRetry = std::chrono::minutes(10);
constexpr Duration kExhaustedRetry = std::chrono::minutes(2);
constexpr int kLoadAttempts = 2;
constexpr int kDownloadAttempts = 100;  // each after the rest of the bucket was read
constexpr size_t kRestoresKept = 20;

RestoreWait held(const View& view, RestoreHold hold, std::set<std::string> names = {}) {
  return {view.marker->generation, hold, std::move(names)};
}

RestoreWait unreadable(const View& view, const std::string& key) {
  return held(view, RestoreHold::kUnreadable, {key});
}

bool is_staying(const GroupView& group, const std::string& id) {
  const Instance* instance = group.find(id);
  return instance != nullptr && !instance->leaving();
}

// The next restore replaces the marker, which alone shows this until then.
void confirm_restores(const View& view, EtcdRecovery& record) {
  for (AutomaticRestore& each : record.restores) each.is_confirmed = each.has_happened(view.marker);
}

}  // namespace

Task<std::optional<RestorePlan>> Recovery::plan(const View* view) {
  const bool is_formed = view->marker && view->marker->kind == Marker::Kind::kFormed;
  const bool is_down = is_formed && !view->cluster && !view->marked_cluster_answers && !view->other_cluster_answers;
  if (!is_down || !view->group || !view->disk_fault.empty() || view->no_quorum_for < policy_.quorum_patience) {
    allowed_since_.reset();
    silent_since_.reset();
    co_return std::nullopt;
  }
  if (wait_.hold == RestoreHold::kNone || view->now >= next_look_) {
    const Result<Stored<EtcdRecovery>> stored = co_await kEtcdRecovery.read(parts_.store);
    RestoreWait wait = unreadable(*view, kEtcdRecovery.key);
    if (stored.ok()) {
      const EtcdRecovery before = stored->value.value_or(EtcdRecovery());
      EtcdRecovery record = before;
      confirm_restores(*view, record);
      wait = co_await examine(view, &record);
      // Nodes that disagree do not keep overwriting each other.
      if (wait != wait_ || record.terminated != before.terminated || record.wait.generation != wait.generation)
        record.wait = wait;
      Status<> written;
      if (record != before) written = co_await kEtcdRecovery.update(parts_.store, stored->object, record);
      if (written.ok() || written.error().code != Error::kConflict)
        warnings_.check("storing " + kEtcdRecovery.key, written);
      // New evidence counts from the next look, which lists the reports after it.
      if (!written.ok() || record.terminated != before.terminated) co_return std::nullopt;
    }
    wait_ = std::move(wait);
    next_look_ = view->now + kHeldLook;
  }
  const bool is_allowed = wait_.hold == RestoreHold::kNone;
  if (!is_allowed || !allowed_since_) allowed_since_ = view->now;
  if (!is_allowed || !view->has_data || view->answers || !silent_since_) silent_since_ = view->now;
  RestorePlan plan{wait_.hold, snapshot_, view->now - *allowed_since_, view->now - *silent_since_};
  co_return plan;
}

Task<RestoreWait> Recovery::examine(const View* view, EtcdRecovery* record) {
  const Result<Instances, std::string> holders = co_await read_holders(view, record);
  if (!holders.ok()) co_return unreadable(*view, holders.error());
  Instances left = *holders;
  std::erase_if(left, [&](const std::string& id) { return record->terminated.contains(id); });
  if (!policy_.restore_needs_evidence)
    std::erase_if(left, [&](const std::string& id) { return !is_staying(*view->group, id); });
  if (!left.empty()) {
    const Instances terminated = co_await parts_.groups.terminated(left);
    record->terminated.insert(terminated.begin(), terminated.end());
    std::erase_if(left, [&](const std::string& id) { return terminated.contains(id); });
    if (!left.empty()) co_return held(*view, RestoreHold::kNotTerminated, std::move(left));
  }
  const RestoreWait paused = co_await check_pauses(view, *holders);
  if (paused.hold != RestoreHold::kNone) co_return paused;
  if (policy_.limit_restores && whole_seconds(parts_.aws_time()) < record->next_restore(view->marker->generation))
    co_return held(*view, RestoreHold::kTooSoon);
  co_return co_await choose_snapshot(view);
}

Task<Result<Recovery::Instances>> Recovery::list_reporters() {
  const Result<std::vector<std::string>> keys = co_await parts_.store.list_keys(kMemberReport.prefix());
  if (!keys.ok()) co_return Failure{keys.error()};
  Instances instances;
  for (const std::string& key : *keys) {
    if (const std::optional<std::vector<std::string>> names = kMemberReport.names_in(key))
      instances.insert(names->front());
  }
  co_return instances;
}

// A node reports before it gets data. The marker and the list of members stand in for a report that was deleted.
Task<Result<Recovery::Instances, std::string>> Recovery::read_holders(const View* view, const EtcdRecovery* record) {
  const auto is_former = [&](const std::string& id) {
    return record->removed.contains(id) && view->group->find(id) == nullptr;
  };
  Instances holders;
  holders.insert(view->marker->seed);
  const Result<Stored<std::string>> members = co_await kInitialCluster.read(parts_.store);
  if (!members.ok()) co_return Failure{kInitialCluster.key};
  for (const Member& each : parse_initial_cluster(members->value.value_or(""))) holders.insert(each.name);
  if (report_of(*view).has_data && view->has_data) holders.insert(view->me);
  const Result<Instances> reporters = co_await list_reporters();
  if (!reporters.ok()) co_return Failure{kMemberReport.prefix()};
  for (const std::string& id : *reporters) {
    if (id == view->me || holders.contains(id) || is_former(id)) continue;
    const Result<Stored<Report>> report = co_await kMemberReport.of(id).read(parts_.store, IfDamaged::kNoValue);
    if (!report.ok()) co_return Failure{kMemberReport.of(id).key};
    if (!report->value || report->value->has_data) holders.insert(id);
  }
  std::erase_if(holders, is_former);
  // A cluster has a member. If nothing names one, nothing shows that it is terminated.
  if (holders.empty()) holders.insert(view->marker->seed);
  co_return holders;
}

Task<RestoreWait> Recovery::check_pauses(const View* view, Instances holders) {
  if (!policy_.restore_obeys_pauses) co_return held(*view, RestoreHold::kNone);
  const Result<Stored<RepairRecord>> repairs = co_await kRepairs.read(parts_.store);
  if (!repairs.ok()) co_return unreadable(*view, kRepairs.key);
  Instances paused = std::move(holders);
  paused.insert(kAllNodes);
  paused.insert(view->me);
  std::erase_if(paused, [&](const std::string& id) { return !repairs->value || !repairs->value->pauses.contains(id); });
  co_return held(*view, paused.empty() ? RestoreHold::kNone : RestoreHold::kPaused, paused);
}

Task<RestoreWait> Recovery::choose_snapshot(const View* view) {
  const std::string prefix = kSnapshotPrefix;
  Result<std::vector<std::string>> keys = co_await parts_.store.list_keys(prefix);
  if (!keys.ok()) co_return unreadable(*view, prefix);
  // The cause of a failure may be on this node, such as an image that is still being pulled. So all snapshots get new
  // attempts once one has shown that etcd runs here, and some time after all have failed.
  const bool is_first_proof = view->has_data && view->answers && !std::exchange(has_run_etcd_, true);
  if (is_first_proof || (exhausted_since_ && view->now - *exhausted_since_ >= kExhaustedRetry)) failures_.clear();
  passed_over_.clear();
  for (const auto& [key, failures] : failures_) {
    const bool is_bad = failures.loads >= kLoadAttempts || failures.downloads >= kDownloadAttempts;
    if (is_bad && policy_.pass_over_bad_snapshots && std::erase(*keys, key) > 0) passed_over_.insert(key);
  }
  snapshot_ = newest_snapshot(*keys, parts_.aws_time());
  if (!snapshot_.empty()) {
    exhausted_since_.reset();
    co_return held(*view, RestoreHold::kNone);
  }
  if (!exhausted_since_) exhausted_since_ = view->now;
  co_return held(*view, RestoreHold::kNoSnapshot, passed_over_);
}

void Recovery::note_failure(const std::string& snapshot, Error::Code code) {
  silent_since_.reset();
  if (code == Error::kDamaged) ++failures_[snapshot].loads;
  if (code == Error::kNotFound) ++failures_[snapshot].downloads;
}

Task<Status<>> Recovery::announce(const View* view) {
  const Result<Stored<EtcdRecovery>> stored = co_await kEtcdRecovery.read(parts_.store);
  if (!stored.ok()) co_return Failure{stored.error()};
  EtcdRecovery record = stored->value.value_or(EtcdRecovery());
  const uint64_t generation = view->record->generation;
  std::erase_if(record.restores, [&](const AutomaticRestore& each) {
    return !each.is_confirmed && each.generation == generation && each.instance == view->me;
  });
  if (record.restores.size() >= kRestoresKept) record.restores.erase(record.restores.begin());
  record.restores.push_back(
      {generation, whole_seconds(parts_.aws_time()), view->me, view->record->restore, passed_over_});
  co_return co_await kEtcdRecovery.update(parts_.store, stored->object, std::move(record));
}

Task<void> Recovery::settle(const View* view) {
  const bool is_marked = view->marker && view->marker->cluster_id == view->cluster->cluster_id;
  if (!policy_.note_former_members || !is_marked || !view->group || view->now < next_settling_) co_return;
  std::string state = view->marker->token;
  for (const Member& each : view->cluster->members) state += " " + name_of(each);
  for (const Instance& each : view->group->instances) state += each.leaving() ? "" : "," + each.id;
  if (state == settled_) co_return;
  const Status<> stored = co_await store_members(view);
  warnings_.check("etcd cannot restore itself while " + kEtcdRecovery.key + " is not kept", stored);
  if (stored.ok()) {
    settled_ = std::move(state);
  } else {
    next_settling_ = view->now + (needs_operator(stored.error()) ? kDeniedSettlingRetry : kSettlingRetry);
  }
}

Task<Status<>> Recovery::store_members(const View* view) {
  const Result<Stored<EtcdRecovery>> stored = co_await kEtcdRecovery.read(parts_.store);
  if (!stored.ok()) co_return Failure{stored.error()};
  const EtcdRecovery before = stored->value.value_or(EtcdRecovery());
  EtcdRecovery record = before;
  const Result<Instances> reporters = co_await list_reporters();
  if (!reporters.ok()) co_return Failure{reporters.error()};
  record.removed.insert(view->marker->seed);
  for (const std::string& id : *reporters) {
    if (record.removed.contains(id) || is_staying(*view->group, id)) continue;
    const Result<Stored<Report>> report = co_await kMemberReport.of(id).read(parts_.store, IfDamaged::kNoValue);
    if (!report.ok()) co_return Failure{report.error()};
    // One without data may be too new for the listing.
    if (!report->value || report->value->has_data) record.removed.insert(id);
  }
  // Asked after the reports, so that it has whoever has joined meanwhile.
  const Result<Cluster> cluster = co_await parts_.etcd.members(view->cluster->endpoint);
  if (!cluster.ok()) co_return Failure{cluster.error()};
  for (const Member& each : cluster->members) record.removed.erase(each.name);
  std::erase_if(record.removed, [&](const std::string& id) { return is_staying(*view->group, id); });
  confirm_restores(*view, record);
  record.wait = {};
  if (record == before) co_return Status<>();
  co_return co_await kEtcdRecovery.update(parts_.store, stored->object, std::move(record));
}

}  // namespace terrace::node
