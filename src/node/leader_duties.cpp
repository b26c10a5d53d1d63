#include "node/leader_duties.h"

#include <algorithm>
#include <utility>

#include "base/age.h"
#include "base/json_fields.h"
#include "node/etcd/documents.h"
#include "node/node_events.h"
#include "node/runtime/background_task.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

constexpr Duration kRound = std::chrono::seconds(3);
constexpr Duration kIdlePoll = std::chrono::seconds(24);
constexpr Duration kActiveListingAge = std::chrono::seconds(10);
constexpr Duration kJoining = std::chrono::minutes(10);  // how long a new instance is expected to request a certificate
constexpr Duration kSnapshotEvery = std::chrono::hours(1);
constexpr Duration kSnapshotRetry = std::chrono::minutes(1);
constexpr Duration kRegistryPausePerMachine = std::chrono::milliseconds(30);
constexpr Duration kInspectEvery = std::chrono::seconds(6);
constexpr Duration kMakeSpaceEvery = std::chrono::seconds(30);
constexpr Duration kDefragmentEvery = std::chrono::hours(1);
constexpr uint64_t kWorthDefragmenting = 64U << 20U;

// Returns the report without the figures that change all the time.
std::string lasting_state_of(ClusterReport report) {
  for (MemberReport& each : report.members)
    each.status.index = each.status.database_bytes = each.status.database_bytes_in_use = 0;
  return to_text(report);
}

bool shows_quorum(const ClusterReport& report) {
  size_t voters = 0, healthy = 0;
  for (const MemberReport& each : report.members) {
    if (each.member.learner) continue;
    ++voters;
    if (each.member.healthy) ++healthy;
  }
  return healthy > voters / 2;
}

}  // namespace

bool LeaderDuties::leads() const {
  const EtcdStatus& status = parts_.agent.status();
  const View& view = parts_.agent.view();
  return view.running && status.member_id != 0 && status.leader == status.member_id && !view.serves_privately;
}

Task<void> LeaderDuties::fulfil(std::string what, Task<void> duty) {
  const Status<> done = co_await catch_exceptions(std::move(duty));
  warnings_.check(what + " failed", done);
}

Task<void> LeaderDuties::keep() {
  while (true) {
    if (leads()) {
      co_await fulfil("running the leader's background tasks", round());
    } else {
      led_ = false;
      published_.reset();
    }
    co_await parts_.loop.sleep(kRound);
  }
}

Task<void> LeaderDuties::round() {
  if (!led_) {
    led_ = true;
    defragmented_ = parts_.clock.monotonic();
    published_members_.clear();  // another leader may have replaced the object
    node_log_.reset();
    updates_.reset();
    parts_.activity.note();
    parts_.log.write(LogLevel::kInfo, "this node's etcd is the leader");
    const Result<std::optional<Duration>> newest = co_await parts_.snapshots.newest();
    if (newest.ok()) newest_snapshot_ = *newest;
  }
  co_await fulfil("polling for requests", poll_for_requests());
  co_await fulfil("taking snapshots", back_up());
  co_await fulfil("managing the reboot locks", keep_updates());
  if (!parts_.flannel.empty() && !flannel_configured_) co_await fulfil("configuring flannel", configure_flannel());
  co_await fulfil("publishing the cluster's state", publish());
}

// Polls in every round after activity and while instances are joining. Otherwise it lists the bucket and the groups in
// turn, because either shows a joining node.
Task<void> LeaderDuties::poll_for_requests() {
  const Duration now = parts_.clock.monotonic();
  const bool is_joining =
      std::any_of(joining_.begin(), joining_.end(), [&](const auto& each) { return now - each.second < kJoining; });
  const bool is_busy = parts_.activity.is_recent() || is_joining;
  if (!is_busy && now - polled_ < kIdlePoll) co_return;
  polled_ = now;
  bool has_requests = true;
  bool has_backup = true;
  if (is_busy) {
    co_await poll_groups(kActiveListingAge);
  } else if (!parts_.activity.may_sleep()) {
    co_await poll_groups(kIdleListingAge);
  } else if (std::exchange(polls_bucket_next_, !polls_bucket_next_)) {
    co_await parts_.watch.refresh();
    has_requests = parts_.watch.may_have(kCertificateRequest.prefix());
    has_backup = parts_.watch.may_have(kBackupRequest.key);
  } else {
    co_await poll_groups(kIdlePoll);
    co_return;
  }
  const Result<Stored<UpdateRequest>> updates = co_await kUpdateRequest.read_cached(parts_.watch);
  warnings_.check("reading whether updates are held", updates);
  updates_.use(updates);
  if (has_requests) co_await fulfil("answering requests for certificates", answer_certificate_requests());
  if (has_backup) co_await fulfil("answering a request for a snapshot", answer_request());
}

Task<void> LeaderDuties::poll_groups(Duration max_age) {
  const ClusterGroups::Listed listing = co_await parts_.groups.list(max_age);
  running_.clear();
  if (!listing.ok()) co_return;
  listing_ = *listing;
  std::map<std::string, Duration> joining;
  for (const auto& [role, group] : listing_->groups) {
    for (const Instance& each : group.instances) {
      if (each.leaving()) continue;
      running_.insert(each.id);
      if (role == "etcd" || registered_.contains(each.id)) continue;
      const auto known = joining_.find(each.id);
      joining[each.id] = known == joining_.end() ? parts_.clock.monotonic() : known->second;
    }
  }
  joining_ = std::move(joining);
}

Task<void> LeaderDuties::answer_certificate_requests() {
  std::set<std::string> running = running_;
  const Status<> answered = co_await parts_.signer.answer_all(std::move(running));
  warnings_.check("answering requests for certificates", answered);
}

Task<Result<bool>> LeaderDuties::is_gone(std::string instance) {
  if (running_.contains(instance)) co_return false;
  const Result<bool> ours = co_await parts_.signer.is_ours(std::move(instance));
  if (!ours.ok()) co_return Failure{ours.error()};
  co_return !*ours;
}

Task<void> LeaderDuties::keep_updates() {
  std::string endpoint = client_endpoint(parts_.agent.view().address);
  const Status<> kept = co_await updates_.reconcile(std::move(endpoint));
  warnings_.check("managing the reboot locks", kept);
}

// What flanneld reads (its "etcd mode"). A configuration that somebody has put there stays.
Task<void> LeaderDuties::configure_flannel() {
  const std::string endpoint = client_endpoint(parts_.agent.view().address);
  const std::string key = "/coreos.com/network/config";
  const std::string value =
      json_text(nlohmann::json{{"Network", parts_.flannel}, {"Backend", nlohmann::json{{"Type", "vxlan"}}}});
  const Result<bool> put = co_await parts_.etcd.put_if(endpoint, key, value, 0, 0);
  flannel_configured_ = put.ok();
  if (put.ok() && *put) parts_.log.write(LogLevel::kInfo, "flannel's network is " + parts_.flannel);
  if (!put.ok()) warnings_.warn("flannel's configuration", put.error().message);
}

Task<void> LeaderDuties::back_up() {
  const Duration now = parts_.clock.monotonic();
  // A clock that was put right may have been ahead when the last one was taken.
  const bool due = !newest_snapshot_ || std::chrono::abs(parts_.clock.wall() - *newest_snapshot_) >= kSnapshotEvery;
  if (!due || (snapshot_tried_ && now - *snapshot_tried_ < kSnapshotRetry)) co_return;
  snapshot_tried_ = now;
  std::string endpoint = client_endpoint(parts_.agent.view().address);
  std::string why = "on schedule";
  const Status<> taken = co_await parts_.snapshots.take(std::move(endpoint), std::move(why));
  warnings_.check("snapshot", taken);
  if (!taken.ok()) co_return;
  newest_snapshot_ = snapshot_time(parts_.snapshots.last());
  co_await trim_snapshots();
}

Task<void> LeaderDuties::trim_snapshots() {
  const Status<> trimmed = co_await parts_.snapshots.trim();
  warnings_.check("deleting old snapshots", trimmed);
}

Task<void> LeaderDuties::answer_request() {
  // A snapshot does no harm, so a damaged request gets one too, and is then deleted.
  const Result<Stored<BackupRequest>> stored = co_await kBackupRequest.read(parts_.store, IfDamaged::kNoValue);
  if (!stored.ok() || stored->object.etag.empty()) co_return;
  const std::string request = stored->value.value_or(BackupRequest()).id;
  if (backup_ && backup_->request == request) co_return;
  std::string endpoint = client_endpoint(parts_.agent.view().address);
  std::string why = "requested by an operator";
  const Status<> taken = co_await parts_.snapshots.take(std::move(endpoint), std::move(why));
  backup_ = BackupAnswer{request, "", taken.ok() ? "" : taken.error().message};
  if (taken.ok()) {
    backup_->snapshot = parts_.snapshots.last();
    newest_snapshot_ = snapshot_time(backup_->snapshot);
  }
  published_.reset();
  co_await publish();
  if (!published_) co_return;  // the request stays until its answer is there
  const Status<> erased = co_await parts_.store.erase(kBackupRequest.key);
  warnings_.check("deleting the backup request", erased);
  // Frequent requests put off the scheduled snapshot.
  if (taken.ok()) co_await trim_snapshots();
}

Task<void> LeaderDuties::publish_registry() {
  std::string endpoint = client_endpoint(parts_.agent.view().address);
  Result<std::vector<Machine>> machines = co_await registered_machines(parts_.etcd, std::move(endpoint));
  if (!machines.ok()) co_return;
  bool has_unlisted_newcomer = false;
  std::set<std::string> registered;
  for (const Machine& each : *machines) {
    registered.insert(each.id);
    if (!registered_.contains(each.id) && !running_.contains(each.id)) has_unlisted_newcomer = true;
  }
  registered_ = std::move(registered);
  if (has_unlisted_newcomer) {
    parts_.activity.note();
    co_await poll_groups(kBusyListingAge);
  }
  // The object grows with the cluster, so a large one rewrites it less often.
  const Duration now = parts_.clock.monotonic();
  const Duration pause = kRegistryPausePerMachine * static_cast<int>(running_.size());
  if (!listing_ || (registry_published_ && now - *registry_published_ < pause)) co_return;
  const Machines listed = listed_machines(std::move(*machines), *listing_);
  const std::string text = to_text(listed);
  if (text == published_members_) co_return;
  published_.reset();
  registry_published_ = now;
  const Status<> put = co_await kMachines.write(parts_.store, listed);
  if (put.ok()) published_members_ = text;
  warnings_.check("publishing the registry", put);
  const Status<> recorded = co_await record_node_events(listed);
  warnings_.check("recording the nodes' events", recorded);
}

// After a failure, the next change of the registry makes up for it.
Task<Status<>> LeaderDuties::record_node_events(Machines registered) {
  if (running_.empty()) co_return Status<>();  // the groups could not be listed
  CO_TRY(co_await node_log_.load());
  NodeLog next = next_node_log(node_log_.value(), registered, running_, whole_seconds(parts_.clock.wall()));
  if (next == node_log_.value()) co_return Status<>();
  co_return co_await node_log_.update(std::move(next));
}

Task<ClusterReport> LeaderDuties::inspect(const Cluster& cluster, std::vector<Alarm>& full) {
  ClusterReport report;
  report.cluster_id = cluster.cluster_id;
  for (const Member& member : cluster.members) {
    MemberReport each{member, {}};
    const Result<EtcdStatus> status = co_await parts_.etcd.status(client_endpoint(member.address));
    each.member.healthy = status.ok() && status->member_id == member.id && status->leader != 0;
    if (each.member.healthy) {
      each.status = *status;
      report.leader = status->leader;
    }
    report.members.push_back(std::move(each));
  }
  const std::string endpoint = client_endpoint(parts_.agent.view().address);
  const Result<std::vector<Alarm>> alarms = co_await parts_.etcd.alarms(endpoint);
  if (alarms.ok()) {
    for (const Alarm& each : *alarms) {
      report.alarms.push_back(each.name);
      if (each.name == "NOSPACE") full.push_back(each);
    }
  }
  if (newest_snapshot_) report.newest_snapshot = snapshot_key(*newest_snapshot_);
  report.backup = backup_;
  report.updates = updates_.report();
  co_return report;
}

Task<void> LeaderDuties::publish() {
  co_await publish_registry();
  const Duration now = parts_.clock.monotonic();
  const bool is_due = !published_ || now - *published_ >= parts_.activity.report_interval();
  if (!is_due && inspected_ && now - *inspected_ < kInspectEvery) co_return;
  inspected_ = now;
  const std::string endpoint = client_endpoint(parts_.agent.view().address);
  Result<Cluster> cluster = co_await parts_.etcd.members(endpoint);
  if (!cluster.ok()) co_return;
  std::vector<Alarm> full;  // members that are out of space
  ClusterReport report = co_await inspect(*cluster, full);
  // The list has just proved a quorum. A member may have left since then, or only its answer was lost.
  if (!shows_quorum(report)) {
    Result<Cluster> again = co_await parts_.etcd.members(endpoint);
    if (again.ok()) {
      cluster = std::move(again);
      full.clear();
      report = co_await inspect(*cluster, full);
    }
  }
  const std::string state = lasting_state_of(report);
  if (is_due || state != published_state_) {
    report.time = rfc3339(parts_.clock.wall());
    const Status<> put = co_await kEtcdReport.write(parts_.store, report);
    warnings_.check("publishing the cluster's state", put);
    if (put.ok()) {
      published_ = now;
      published_state_ = state;
    }
  }
  if (!full.empty()) {
    if (space_made_ && now - *space_made_ < kMakeSpaceEvery) co_return;
    space_made_ = now;
    std::vector<Member> members = cluster->members;
    co_await make_space(std::move(members), std::move(full));
  } else if (now - *defragmented_ >= kDefragmentEvery) {
    defragmented_ = now;
    std::vector<Member> members = cluster->members;
    co_await defragment(std::move(members), kWorthDefragmenting, 0.5);
  }
}

// etcd takes no write any more, not even that of a lock. What it keeps of the past goes, and the files shrink to the
// rest.
Task<void> LeaderDuties::make_space(std::vector<Member> members, std::vector<Alarm> alarms) {
  parts_.log.write(LogLevel::kWarn, "etcd is out of space: compacting its history");
  const std::string endpoint = client_endpoint(parts_.agent.view().address);
  const Status<> compacted = co_await parts_.etcd.compact(endpoint);
  warnings_.check("compaction", compacted);
  co_await defragment(std::move(members), 0, 0.1);
  for (const Alarm& each : alarms) {
    const Status<> disarmed = co_await parts_.etcd.disarm(endpoint, each);
    warnings_.check("alarms", disarmed);
  }
}

// One member after the other, this one last: each stands still meanwhile.
Task<void> LeaderDuties::defragment(std::vector<Member> members, uint64_t larger_than, double unused) {
  std::stable_partition(members.begin(), members.end(),
                        [&](const Member& each) { return each.address != parts_.agent.view().address; });
  for (const Member& each : members) {
    const std::string endpoint = client_endpoint(each.address);
    const Result<EtcdStatus> status = co_await parts_.etcd.status(endpoint);
    if (!status.ok() || status->database_bytes < larger_than) continue;
    const auto size = static_cast<double>(status->database_bytes);
    if (size - static_cast<double>(status->database_bytes_in_use) < size * unused) continue;
    const Status<> done = co_await parts_.etcd.defragment(endpoint);
    warnings_.check("defragmentation", done);
    if (done.ok()) parts_.log.write(LogLevel::kInfo, "defragmented " + each.name);
  }
}

}  // namespace terrace::node
