#include "node/etcd/agent.h"

#include <algorithm>

#include <fmt/format.h>

#include "node/etcd/documents.h"
#include "node/etcd/leadership.h"
#include "node/runtime/background_task.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

// Long enough for an instance to count as gone again, which begins anew after a look that a snapshot delayed.
constexpr Duration kSnapshotLasts = std::chrono::minutes(5);
constexpr int kLockSeconds = 40;
constexpr Duration kLockTrusted = std::chrono::seconds(30);     // a change has time to be made before it ends
constexpr Duration kReportPatience = std::chrono::seconds(20);  // the leader reports a change within ten
constexpr Duration kAfterStep = std::chrono::milliseconds(200);
constexpr Duration kWaiting = std::chrono::seconds(1);
constexpr Duration kSteady = std::chrono::seconds(5);

std::string new_token(Random& random) {
  return "terrace-" + random.uuid();
}

}  // namespace

EtcdAgent::EtcdAgent(const AgentEffects& effects, Policy policy, Identity me)
    : effects_(effects),
      policy_(policy),
      me_(std::move(me)),
      recovery_({effects.etcd, effects.store, effects.groups, effects.log, [this] { return aws_time(); }}, policy_) {}

Duration EtcdAgent::aws_time() const {
  return effects_.clock.wall() + (effects_.clock_offset ? effects_.clock_offset() : Duration{0});
}

Task<void> EtcdAgent::run() {
  while (!ended_) {
    const Status<> stepped = co_await catch_exceptions(round());
    if (!stepped.ok()) failed(stepped.error().message);
    const Action action = action_;
    Duration pause = kAfterStep;
    if (action.kind == Action::Kind::kWait) {
      const bool steady = view_.cluster && view_.answers && !view_.terminating;
      pause = steady ? kSteady : kWaiting;
    } else if (!error_.empty()) {
      pause = kWaiting;
    }
    // Nodes that were started together do not ask together for long.
    pause += Duration(static_cast<int64_t>(static_cast<double>(pause.count()) * 0.3 * effects_.random.uniform()));
    co_await effects_.loop.sleep(pause);
  }
}

Task<void> EtcdAgent::round() {
  (void)co_await step();
}

void EtcdAgent::failed(const std::string& what) {
  error_ = what;
  effects_.log.write(LogLevel::kWarn, fmt::format("{}: {}", to_string(action_.kind), what));
}

void EtcdAgent::check(const Status<>& status) {
  if (!status.ok()) failed(status.error().message);
}

Task<Action> EtcdAgent::step() {
  error_.clear();
  co_await observe();
  if (is_idle_ && !is_idle(policy_, view_, decide(policy_, view_))) {
    is_idle_ = false;
    co_await observe();
  }
  seen_ = view_;
  action_ = decide(policy_, view_);
  is_idle_ = is_idle(policy_, view_, action_);
  if (const std::string say = fmt::format("{}: {}", to_string(action_.kind), action_.why); say != said_) {
    said_ = say;
    effects_.log.write(LogLevel::kInfo, say);
  }
  const Action action = action_;
  co_await move_leader(action);
  if (changes_membership(action)) {
    if (action.kind != Action::Kind::kPromoteMe) co_await back_up(action);
    co_await perform_under_lock(action);
  } else {
    co_await perform(action);
  }
  co_await publish();
  co_return action;
}

Task<void> EtcdAgent::read_report(std::string key) {
  records::Record<Report> record = kMemberReport;
  record.key = key;
  const Result<Stored<Report>> report = co_await record.read(effects_.store);
  if (report.ok() && report->value) view_.reports.push_back(*report->value);
  if (report.ok()) co_return;
  view_.unread_report = key;
  if (report.error().code == Error::kDamaged) effects_.log.write(LogLevel::kError, report.error().message);
}

Task<void> EtcdAgent::observe_store() {
  if (reported_) view_.reports.push_back(*reported_);
  co_await read_marker();
  const bool formed = view_.marker && view_.marker->kind == Marker::Kind::kFormed;
  if (view_.store_answers && !formed) co_await read_reports();
  if (view_.store_answers) {
    silent_since_.reset();
  } else {
    if (!silent_since_) silent_since_ = view_.now;
    view_.store_silent_for = view_.now - *silent_since_;
  }
}

Task<void> EtcdAgent::read_marker() {
  Task<Result<Stored<Marker>>> read = is_idle_ ? kMarker.read_cached(effects_.cache) : kMarker.read(effects_.store);
  const Result<Stored<Marker>> marker = co_await read;
  view_.store_answers = marker.ok();  // a marker that cannot be read is not one that is absent
  if (marker.ok() && marker->value) {
    view_.marker = marker->value;
    view_.marker->etag = marker->object.etag;
  }
  if (!marker.ok() && marker.error().code == Error::kDamaged)
    effects_.log.write(LogLevel::kError, marker.error().message);
  if (view_.marker && view_.marker->kind == Marker::Kind::kRestore) {
    if (restore_ != view_.marker->restore) restore_since_ = view_.now;
    restore_ = view_.marker->restore;
    view_.restore_for = view_.now - restore_since_;
  }
}

Task<void> EtcdAgent::read_reports() {
  const std::string prefix = kMemberReport.prefix();
  const Result<std::vector<std::string>> keys = co_await effects_.store.list_keys(prefix);
  if (!keys.ok()) {
    view_.store_answers = false;
    co_return;
  }
  const std::string mine = kMemberReport.of(me_.instance).key;
  if (reported_ && std::find(keys->begin(), keys->end(), mine) == keys->end()) {
    reported_.reset();  // an operator removed it, to begin with nothing
    view_.reports.clear();
  }
  // Where there is a snapshot to begin with, nobody but the group is asked: of old instances there may be hundreds.
  std::set<std::string> asked;
  if (view_.marker && view_.group)
    for (const Instance& instance : view_.group->instances) asked.insert(kMemberReport.of(instance.id).key);
  TaskGroup group(effects_.loop);
  for (const std::string& each : *keys)
    if (each != mine && (!view_.marker || asked.contains(each)))
      group.add(log_exceptions(effects_.log, read_report(each)));
  co_await group.join();
}

Task<void> EtcdAgent::ask_for_members(std::string endpoint) {
  const uint64_t marked = view_.marker && view_.marker->kind == Marker::Kind::kFormed ? view_.marker->cluster_id : 0;
  const bool is_member = view_.record && view_.record->phase == Phase::kMember;
  const uint64_t expected = is_member && (view_.has_data || marked == 0) ? view_.record->cluster_id : marked;
  const Result<Cluster> cluster = co_await effects_.etcd.members(endpoint);
  if (!cluster.ok()) co_return;
  if (cluster->cluster_id == marked) view_.marked_cluster_answers = true;
  if (cluster->cluster_id != marked && cluster->cluster_id != expected) view_.other_cluster_answers = true;
  if (view_.cluster || (policy_.marked_cluster_only && cluster->cluster_id != expected)) co_return;
  view_.cluster = *cluster;
  view_.cluster->endpoint = endpoint;
}

Task<void> EtcdAgent::ask_for_health(size_t member) {
  const uint64_t id = view_.cluster->members[member].id;
  const std::string endpoint = client_endpoint(view_.cluster->members[member].address);
  const Result<EtcdStatus> status = co_await effects_.etcd.status(endpoint);
  view_.cluster->members[member].healthy = status.ok() && status->member_id == id && status->leader != 0;
}

Task<void> EtcdAgent::observe_etcd() {
  const std::string own = view_.serves_privately ? kPrivateEndpoint : client_endpoint(me_.address);
  if (view_.running) {
    const Result<EtcdStatus> status = co_await effects_.etcd.status(own);
    if (status.ok()) {
      status_ = *status;
      view_.answers = !view_.serves_privately || status->leader == status->member_id;
      view_.own_cluster_id = status->cluster_id;
      view_.own_member_id = status->member_id;
    }
  }
  if (view_.own_member_id == 0) status_ = EtcdStatus{};
  const bool formed = view_.marker && view_.marker->kind == Marker::Kind::kFormed;
  const bool member = view_.record && view_.record->phase == Phase::kMember;
  // Who holds nothing, and may be about to begin a cluster, looks whether there is one.
  const bool may_begin = view_.store_answers && !view_.has_data;
  if (!formed && !member && !may_begin) co_return;
  // A restore replaces this member's cluster. Asking that for a quorum would only wait for timeouts.
  const bool is_replaced = view_.marker && !formed && member && view_.record->generation < view_.marker->generation;
  if (is_replaced && !view_.terminating) co_return;
  if (view_.answers && !view_.serves_privately) co_await ask_for_members(own);
  // A member of another cluster than the marked one has to know whether that one answers.
  const bool beside = formed && member && view_.record->token != view_.marker->token;
  if (!view_.cluster || beside) {
    std::set<std::string> endpoints;
    if (view_.group) {
      for (const Instance& instance : view_.group->instances)
        if (!instance.address.empty()) endpoints.insert(client_endpoint(instance.address));
    }
    for (const auto& [address, endpoint] : known_) endpoints.insert(endpoint);
    endpoints.erase(own);
    TaskGroup group(effects_.loop);
    for (const std::string& endpoint : endpoints) group.add(log_exceptions(effects_.log, ask_for_members(endpoint)));
    co_await group.join();
  }
  if (!view_.cluster) co_return;
  known_.clear();
  TaskGroup group(effects_.loop);
  for (size_t i = 0; i < view_.cluster->members.size(); ++i) {
    const std::string& address = view_.cluster->members[i].address;
    known_[address] = client_endpoint(address);
    group.add(log_exceptions(effects_.log, ask_for_health(i)));
  }
  co_await group.join();
}

void EtcdAgent::observe_disk() {
  const Result<bool> data = effects_.process.has_data();
  const Result<std::optional<Record>> record = effects_.process.record();
  if (data.ok() && record.ok()) {
    view_.has_data = *data;
    view_.record = *record;
  } else {
    view_.disk_fault = data.ok() ? record.error().message : data.error().message;
  }
}

Task<void> EtcdAgent::observe() {
  view_ = View{};
  view_.me = me_.instance;
  view_.address = me_.address;
  view_.now = effects_.clock.monotonic();
  view_.saved = saved_;
  view_.released = released_;
  observe_disk();
  view_.running = co_await effects_.process.running();
  view_.serves_privately = view_.running && effects_.process.serves_privately();

  co_await observe_group();
  co_await observe_store();
  co_await observe_etcd();

  const bool is_formed = view_.marker && view_.marker->kind == Marker::Kind::kFormed;
  if (view_.store_answers && !is_formed) saw_forming_ = true;
  if (view_.cluster) saw_forming_ = false;
  if (view_.cluster || !is_formed || !no_quorum_since_) no_quorum_since_ = view_.now;
  view_.saw_forming = saw_forming_;
  view_.no_quorum_for = view_.now - *no_quorum_since_;
  if (view_.cluster) co_await observe_members();
  view_.plan = co_await recovery_.plan(&view_);
}

Task<void> EtcdAgent::observe_group() {
  const Result<bool> announced = co_await effects_.termination.is_announced();
  view_.may_be_terminating = !announced.ok() || *announced;
  const Duration max_age = is_idle_ ? kIdleListingAge : Duration{0};
  const ClusterGroups::Listed listing = co_await effects_.groups.list(max_age);
  if (const GroupView* group = listing.ok() ? (*listing)->find("etcd") : nullptr) {
    view_.group = *group;
    listed_ = (*listing)->time;
    // The group may drop an instance from its list before it terminates it.
    if (announced.ok() && *announced && group->find(me_.instance) == nullptr)
      view_.group->instances.push_back(Instance{me_.instance, me_.address, "Terminating:Wait"});
  }
  if (const Instance* mine = view_.group ? view_.group->find(me_.instance) : nullptr; mine && mine->leaving()) {
    if (!terminating_since_) terminating_since_ = view_.now;
  }
  if (terminating_since_) {
    view_.terminating = true;
    view_.terminating_for = view_.now - *terminating_since_;
    view_.extended_after = extended_after_;
    view_.extend_tried_after = extend_tried_after_;
    view_.in_swarm = effects_.in_swarm && effects_.in_swarm();
  }
}

Task<void> EtcdAgent::observe_members() {
  std::map<uint64_t, Duration> learners;
  for (const Member& each : view_.cluster->members) {
    if (!each.learner) continue;
    const auto known = learners_.find(each.id);
    learners.emplace(each.id, known == learners_.end() ? view_.now : known->second);
  }
  learners_ = std::move(learners);
  if (view_.group) absences_.observe(*view_.group, me_.instance, view_.cluster->members, policy_, listed_);
  view_.is_missing_one = absences_.is_counting();
  for (const Member& each : view_.cluster->members)
    if (absences_.gone(name_of(each), policy_)) view_.gone.insert(name_of(each));
  for (const auto& [id, since] : learners_)
    if (view_.now - since >= policy_.learner_grace) view_.stuck.insert(id);
  std::set<std::string> silent;
  for (const Member& each : view_.cluster->members)
    if (!each.healthy && !each.name.empty()) silent.insert(each.name);
  if (!silent.empty()) view_.terminated = co_await effects_.groups.terminated(std::move(silent));
}

// Before the lock, which a snapshot may outlast, and before the look that decides. A change that is tried again and
// again is preceded by one snapshot in a while, not by one a try.
Task<void> EtcdAgent::back_up(Action action) {
  if (backed_up_ && effects_.clock.monotonic() - *backed_up_ < kSnapshotLasts) co_return;
  const std::string endpoint = view_.cluster->endpoint;
  const std::string why =
      action.kind == Action::Kind::kAddMe ? "before " + me_.instance + " joins" : "before a member is removed";
  check(co_await effects_.backups.take(endpoint, why));
  backed_up_ = effects_.clock.monotonic();
}

Task<void> EtcdAgent::perform_under_lock(Action action) {
  const std::string name = kMembershipLock;
  const std::string endpoint = view_.cluster->endpoint;
  const Duration asked = effects_.clock.monotonic();
  const Result<std::optional<uint64_t>> lease = co_await effects_.etcd.lock(endpoint, name, me_.instance, kLockSeconds);
  if (!lease.ok()) {
    failed(lease.error().message);
    co_return;
  }
  if (!*lease) {
    failed("another node is changing the membership");
    co_return;
  }
  // What was seen before the lock was held may be what the last holder has changed since.
  co_await observe();
  seen_ = view_;
  const Action again = decide(policy_, view_);
  if (effects_.clock.monotonic() - asked >= kLockTrusted) {
    failed("the lock may have expired during the second check");
  } else if (again == action) {
    co_await perform(action);
  }
  Status<> unlocked = co_await effects_.etcd.unlock(endpoint, **lease);
  // A node that has removed itself is heard by the others alone; without them the lock would stand until its lease
  // ends.
  const std::map<std::string, std::string> others = known_;
  for (const auto& [address, other] : others) {
    if (unlocked.ok()) break;
    if (other != endpoint) unlocked = co_await effects_.etcd.unlock(other, **lease);
  }
  check(unlocked);
}

Task<void> EtcdAgent::start(EtcdStart how) {
  check(co_await effects_.process.start(how));
}

Task<void> EtcdAgent::report() {
  const Report mine = report_of(view_);
  const Status<> status = co_await kMemberReport.of(me_.instance).write(effects_.store, mine);
  check(status);
  if (status.ok()) reported_ = mine;
}

Task<void> EtcdAgent::seed() {
  Record record;
  record.instance = me_.instance;
  record.token = new_token(effects_.random);
  record.phase = Phase::kSeeding;
  if (const Status<> status = effects_.process.write_record(record); !status.ok()) {
    failed(status.error().message);
    co_return;
  }
  EtcdStart how;
  how.fresh = true;
  how.token = record.token;
  how.privately = policy_.commit_before_serving;
  co_await start(how);
}

Task<Status<>> EtcdAgent::restore_data(uint64_t generation, std::string request, std::string snapshot) {
  Record record;
  record.instance = me_.instance;
  record.token = new_token(effects_.random);
  record.generation = generation;
  record.phase = Phase::kSeeding;
  record.restore = std::move(request);
  return effects_.process.restore(std::move(record), std::move(snapshot));
}

Task<void> EtcdAgent::recover() {
  const std::string snapshot = view_.plan->snapshot;
  const Status<> restored = co_await restore_data(view_.marker->generation + 1, snapshot, snapshot);
  check(restored);
  if (!restored.ok()) recovery_.note_failure(snapshot, restored.error().code);
}

Task<void> EtcdAgent::commit() {
  Record record = *view_.record;
  record.cluster_id = view_.own_cluster_id;
  record.member_id = view_.own_member_id;
  if (const Status<> status = effects_.process.write_record(record); !status.ok()) {
    failed(status.error().message);
    co_return;
  }
  if (view_.plan) {
    const Status<> announced = co_await recovery_.announce(&view_);
    check(announced);
    if (!announced.ok()) co_return;
  }
  Marker marker;
  marker.token = record.token;
  marker.generation = record.generation;
  marker.cluster_id = record.cluster_id;
  marker.seed = me_.instance;
  if (!policy_.conditional_marker) {
    check(co_await kMarker.write(effects_.store, marker));
    co_return;
  }
  const std::string etag = view_.marker ? view_.marker->etag : "";
  co_await write_marker(marker, etag);
}

// Another node may be first. The next look tells.
Task<void> EtcdAgent::write_marker(Marker marker, std::string etag) {
  const StoredObject before{"", std::move(etag)};
  const Status<> written = co_await kMarker.update(effects_.store, before, std::move(marker));
  if (!written.ok() && written.error().code != Error::kConflict) failed(written.error().message);
}

Task<void> EtcdAgent::confirm() {
  if (view_.serves_privately) co_await effects_.process.stop();
  Record record = *view_.record;
  record.phase = Phase::kMember;
  record.cluster_id = view_.marker->cluster_id;
  record.restore.clear();
  check(effects_.process.write_record(record));
}

Task<void> EtcdAgent::rewrite_marker() {
  Marker marker;
  marker.token = view_.record->token;
  marker.generation = view_.record->generation;
  marker.cluster_id = view_.record->cluster_id;
  marker.seed = me_.instance;
  co_await write_marker(marker, std::string());
}

Task<void> EtcdAgent::add_me() {
  const std::string endpoint = view_.cluster->endpoint;
  Record record;
  record.instance = me_.instance;
  record.token = view_.marker->token;
  record.generation = view_.marker->generation;
  record.cluster_id = view_.marker->cluster_id;
  // A disk that takes no record would have the member removed and added again and again.
  if (const Status<> status = effects_.process.write_record(record); !status.ok()) {
    failed(status.error().message);
    co_return;
  }
  const Result<uint64_t> id = co_await effects_.etcd.add(endpoint, me_.address, policy_.join_as_learner);
  if (!id.ok()) {
    failed(id.error().message);
    co_return;
  }
  ++changes_;
  backed_up_.reset();
  record.member_id = *id;
  check(effects_.process.write_record(record));
}

Task<void> EtcdAgent::join(uint64_t member) {
  Record record = view_.record.value_or(Record{});
  if (record.member_id != member) {
    record.instance = me_.instance;
    record.token = view_.marker->token;
    record.generation = view_.marker->generation;
    record.cluster_id = view_.marker->cluster_id;
    record.member_id = member;
    check(effects_.process.write_record(record));
  }
  EtcdStart how;
  how.fresh = true;
  how.existing = true;
  how.token = view_.marker->token;
  how.members = view_.cluster->members;
  for (Member& each : how.members)
    if (each.id == member) each.name = me_.instance;
  co_await start(how);
}

Task<void> EtcdAgent::promote(uint64_t member) {
  const std::string endpoint = view_.cluster->endpoint;
  const Status<> status = co_await effects_.etcd.promote(endpoint, member);
  check(status);
  if (status.ok()) ++changes_;
}

// A failure stops nothing: a member that stayed in the cluster after its instance has ended could cost the quorum.
Task<void> EtcdAgent::move_leader(Action action) {
  const std::optional<LeaderMove> move = leader_move(view_, action, status_.leader);
  if (!move) co_return;
  effects_.log.write(LogLevel::kInfo, "moving etcd's leadership to " + name_of(move->to));
  const Status<> moved = co_await effects_.etcd.move_leader(client_endpoint(move->from.address), move->to.id);
  warnings_.check("moving etcd's leadership", moved);
  if (moved.ok()) status_.leader = move->to.id;
}

Task<void> EtcdAgent::remove(uint64_t member) {
  const std::string endpoint = view_.cluster->endpoint;
  const Status<> status = co_await effects_.etcd.remove(endpoint, member);
  check(status);
  if (status.ok()) {
    ++changes_;
    backed_up_.reset();
  }
}

Task<void> EtcdAgent::save() {
  const std::string endpoint = view_.cluster->endpoint;
  const std::string why = "before the last member leaves";
  const Status<> status = co_await effects_.backups.take(endpoint, why);
  check(status);
  saved_ = status.ok();
}

// If this fails, the node still leaves within the hook's own timeout.
Task<void> EtcdAgent::extend() {
  extend_tried_after_ = view_.terminating_for;
  const Status<> status = co_await effects_.termination.extend();
  warnings_.check("the lifecycle hook cannot be extended", status);
  if (status.ok()) extended_after_ = extend_tried_after_;
}

// `terrace status` counts a reported member whose instance is gone as lost. Of two members, that is the quorum.
Task<void> EtcdAgent::await_report_without_me() {
  const auto is_me = [&](const Member& each) { return each.name == me_.instance; };
  const bool has_left = view_.cluster && std::ranges::none_of(view_.cluster->members, is_me);
  if (!has_left || (view_.group && view_.group->desired == 0)) co_return;
  const Duration end = effects_.clock.monotonic() + kReportPatience;
  while (effects_.clock.monotonic() < end) {
    const Result<Stored<ClusterReport>> report = co_await kEtcdReport.read(effects_.store, IfDamaged::kNoValue);
    if (report.ok() && (!report->value || std::ranges::none_of(report->value->members, is_me, &MemberReport::member)))
      co_return;
    co_await effects_.loop.sleep(kWaiting);
  }
}

Task<void> EtcdAgent::release() {
  co_await await_report_without_me();
  const Status<> status = co_await effects_.termination.release();
  check(status);
  if (status.ok()) released_ = true;
}

Task<void> EtcdAgent::perform(Action action) {
  using Kind = Action::Kind;
  EtcdStart how;
  switch (action.kind) {
    case Kind::kWait:
      break;
    case Kind::kReport:
      co_await report();
      break;
    case Kind::kSeed:
      co_await seed();
      break;
    case Kind::kRestoreData:
      check(co_await restore_data(view_.marker->generation, view_.marker->restore, view_.marker->snapshot));
      break;
    case Kind::kRecover:
      co_await recover();
      break;
    case Kind::kPassOver:
      recovery_.note_failure(view_.record->restore, Error::kDamaged);
      check(co_await effects_.process.put_aside());
      break;
    case Kind::kStartPrivately: {
      how.privately = true;
      co_await start(how);
      break;
    }
    case Kind::kCommit:
      co_await commit();
      break;
    case Kind::kConfirm:
      co_await confirm();
      break;
    case Kind::kRewriteMarker:
      co_await rewrite_marker();
      break;
    case Kind::kAddMe:
      co_await add_me();
      break;
    case Kind::kJoin:
      co_await join(action.member);
      break;
    case Kind::kStart: {
      co_await start(how);
      break;
    }
    case Kind::kPromoteMe:
      co_await promote(action.member);
      break;
    case Kind::kRemove:
      co_await remove(action.member);
      break;
    case Kind::kStop: {
      co_await effects_.process.stop();
      break;
    }
    case Kind::kPutAside: {
      check(co_await effects_.process.put_aside());
      break;
    }
    case Kind::kSave:
      co_await save();
      break;
    case Kind::kExtend:
      co_await extend();
      break;
    case Kind::kRelease:
      co_await release();
      break;
  }
}

// The leader's node tells the other kinds of nodes where the members are.
Task<void> EtcdAgent::publish() {
  if (!view_.cluster || !view_.store_answers || !view_.answers || status_.leader != status_.member_id) co_return;
  co_await recovery_.settle(&view_);
  std::vector<Member> members;
  for (const Member& each : view_.cluster->members)
    if (!each.name.empty() && !each.learner) members.push_back(each);
  std::sort(members.begin(), members.end(), [](const Member& a, const Member& b) { return a.name < b.name; });
  const std::string text = initial_cluster(members) + "\n";
  if (published_ == text) co_return;
  const Status<> status = co_await kInitialCluster.write(effects_.store, text);
  if (status.ok()) published_ = text;
}

}  // namespace terrace::node
