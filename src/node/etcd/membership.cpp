#include "node/etcd/membership.h"

#include <algorithm>

#include "node/etcd/snapshots.h"

namespace terrace::node {

bool Instance::leaving() const {
  return lifecycle.starts_with("Terminat") || lifecycle.starts_with("Detach");
}

const Instance* GroupView::find(const std::string& id) const {
  for (const Instance& instance : instances)
    if (instance.id == id) return &instance;
  return nullptr;
}

bool can_spare_one(const std::vector<Member>& members) {
  const bool all_serve =
      std::all_of(members.begin(), members.end(), [](const Member& each) { return !each.learner && each.healthy; });
  return all_serve && members.size() != 2;
}

void Absences::observe(const GroupView& group, const std::string& me, const std::vector<Member>& members,
                       const Policy& policy, Duration now) {
  if (group.find(me) == nullptr || (now == last_ && is_counting())) return;
  // Nobody looked for a while: an instance that was missing before may have been there since.
  if (now - last_ > policy.listing_gap) absent_.clear();
  last_ = now;
  const auto present = [&](const Member& member) {
    return std::any_of(group.instances.begin(), group.instances.end(), [&](const Instance& each) {
      return (each.id == member.name || each.address == name_of(member)) && (member.healthy || !each.leaving());
    });
  };
  std::map<std::string, Absence> absent;
  for (const Member& member : members) {
    if (present(member)) continue;
    const std::string& name = name_of(member);
    auto known = absent_.find(name);
    Absence absence = known == absent_.end() ? Absence{now, 0} : known->second;
    ++absence.listings;
    absent.emplace(name, absence);
  }
  absent_ = std::move(absent);
}

bool Absences::gone(const std::string& instance, const Policy& policy) const {
  auto found = absent_.find(instance);
  return found != absent_.end() && found->second.listings >= policy.absences &&
         last_ - found->second.since >= policy.grace;
}

bool changes_membership(const Action& action) {
  using Kind = Action::Kind;
  return action.kind == Kind::kAddMe || action.kind == Kind::kPromoteMe || action.kind == Kind::kRemove;
}

const char* to_string(Action::Kind kind) {
  using Kind = Action::Kind;
  switch (kind) {
    case Kind::kWait:
      return "wait";
    case Kind::kReport:
      return "report";
    case Kind::kSeed:
      return "seed";
    case Kind::kRestoreData:
      return "restore-data";
    case Kind::kRecover:
      return "recover";
    case Kind::kPassOver:
      return "pass-over";
    case Kind::kStartPrivately:
      return "start-privately";
    case Kind::kCommit:
      return "commit";
    case Kind::kConfirm:
      return "confirm";
    case Kind::kRewriteMarker:
      return "rewrite-marker";
    case Kind::kAddMe:
      return "add-me";
    case Kind::kJoin:
      return "join";
    case Kind::kStart:
      return "start";
    case Kind::kPromoteMe:
      return "promote-me";
    case Kind::kRemove:
      return "remove";
    case Kind::kStop:
      return "stop";
    case Kind::kPutAside:
      return "put-aside";
    case Kind::kSave:
      return "save";
    case Kind::kExtend:
      return "extend-hook";
    case Kind::kRelease:
      return "release";
  }
  return "";
}

namespace {

// Whether the marker names the cluster that my record is of.
bool is_marked(const View& view) {
  return view.marker && view.marker->kind == Marker::Kind::kFormed && view.record &&
         view.record->token == view.marker->token;
}

}  // namespace

Report report_of(const View& view) {
  const bool counts = is_marked(view) || (view.record && view.record->phase == Phase::kMember);
  const std::string restore = view.marker ? view.marker->restore : "";
  if (!counts) return Report{view.me, view.address, false, {}, 0, true, restore};
  return Report{view.me, view.address, true, view.record->token, view.record->generation, true, restore};
}

namespace {

using Kind = Action::Kind;

constexpr const char* kCure = "delete that object, and the members will recreate it";

size_t quorum(size_t voters) {
  return voters / 2 + 1;
}

// One decision over one view; the functions are the rows of the table.
class Decision {
 public:
  Decision(const Policy& policy, const View& view) : policy_(policy), view_(view) {}

  Action decide() const {
    // It may come back with the data that this node is a member by.
    const bool disk_away = policy_.wait_for_disk && !view_.disk_fault.empty();
    const bool may_end = view_.released || held_for() >= policy_.leave_timeout;
    if (disk_away && !(view_.terminating && may_end)) return wait("etcd's data cannot be read: " + view_.disk_fault);
    if (view_.terminating) return leave();
    if (view_.has_data && policy_.own_data_only && (!view_.record || view_.record->instance != view_.me))
      return discard("the data on this disk belongs to another instance");
    if (!view_.store_answers) return without_store();
    const bool silently = !policy_.report_before_serving && is_seeding() && view_.marker;
    if (!reported() && !silently) return report();
    if (!view_.marker) return without_marker();
    if (view_.marker->kind == Marker::Kind::kRestore) return restore();
    return formed(*view_.marker);
  }

 private:
  static Action act(Kind kind, std::string why, uint64_t member = 0) { return Action{kind, std::move(why), member}; }
  static Action wait(std::string why) { return Action{Kind::kWait, std::move(why), 0}; }
  static Action steady() { return Action{Kind::kWait, "everything is as it should be", 0, Reason::kSteady}; }
  static Action terminating(Kind kind) { return Action{kind, "this instance goes", 0, Reason::kTerminating}; }

  // Returns how much of the lifecycle hook's timeout has passed.
  Duration held_for() const { return view_.terminating_for - view_.extended_after; }

  bool is_member_data() const { return view_.record && view_.record->phase == Phase::kMember; }
  bool is_seeding() const { return view_.record && view_.record->phase == Phase::kSeeding; }

  bool reported() const {
    const Report mine = report_of(view_);
    return std::any_of(view_.reports.begin(), view_.reports.end(), [&](const Report& each) { return each == mine; });
  }

  static Action report() { return act(Kind::kReport, "the other nodes are waiting for this node's report"); }
  static Action confirm() {
    return act(Kind::kConfirm, "etcd/cluster.json names the cluster that this node bootstrapped");
  }

  // Stop first, then move the data away.
  Action discard(std::string why) const { return act(view_.running ? Kind::kStop : Kind::kPutAside, std::move(why)); }

  // My etcd runs as a member serves; it did not if it still is as it was for seeding.
  Action serve(std::string why) const {
    if (view_.running && view_.serves_privately) return act(Kind::kStop, "etcd must restart to accept other nodes");
    if (!view_.running) return act(Kind::kStart, std::move(why));
    return wait("etcd is starting");
  }

  // The store is away: a member goes on with what its disk says, nobody begins anything.
  Action without_store() const {
    if (!view_.has_data || !is_member_data()) return wait("the bucket is unreachable");
    if (!view_.running && view_.store_silent_for < policy_.store_patience)
      return wait("the bucket is unreachable; etcd will start without it soon");
    if (!view_.running) return act(Kind::kStart, "the bucket is unreachable, and this disk has a member's data");
    return member(record_as_marker(), "etcd is starting, and the bucket is unreachable");
  }

  Marker record_as_marker() const {
    Marker known;
    known.token = view_.record->token;
    known.generation = view_.record->generation;
    known.cluster_id = view_.record->cluster_id;
    return known;
  }

  // Who has told of data of a cluster, which the marker has named once.
  const Report* formed_before() const {
    const auto found =
        std::find_if(view_.reports.begin(), view_.reports.end(), [](const Report& each) { return each.has_data; });
    return found == view_.reports.end() ? nullptr : &*found;
  }

  // Whether I am the first of those who could seed; says what is missing otherwise. With `from_nothing` the whole group
  // must be there, and nobody, not even an instance of old, may have had data of a cluster. Without, data are there to
  // restore, and who cannot restore them is passed over in time: the marker takes one of two who have.
  std::optional<std::string> seed_must_wait(bool from_nothing) const {
    if (!view_.group) return "the Auto Scaling group cannot be read";
    if (view_.group->find(view_.me) == nullptr) return "the group does not list this instance yet";
    if (view_.other_cluster_answers) return "an etcd cluster is already running";
    if (!view_.unread_report.empty() && !policy_.wait_for_unread_reports) return std::nullopt;
    if (!view_.unread_report.empty())
      return view_.unread_report +
             " cannot be read and may report data: restart terraced on that instance, or delete " +
             "the object if the instance is gone";
    if (from_nothing) {
      if (const Report* report = formed_before())
        return report->instance +
               " had data of a cluster, but the marker etcd/cluster.json is missing (docs/internals/node.md, A lost "
               "marker)";
    }
    int staying = 0;
    Duration patience{0};
    for (const Instance& instance : view_.group->instances) {
      if (instance.leaving()) continue;
      ++staying;
      const auto report = std::find_if(view_.reports.begin(), view_.reports.end(),
                                       [&](const Report& each) { return each.instance == instance.id; });
      const bool heard = report != view_.reports.end();
      if (!heard && from_nothing) return instance.id + " has not reported";
      if (!heard || instance.id >= view_.me) continue;
      // An instance that does not report the restore request is probably down.
      const bool is_restoring = !view_.marker || report->restore == view_.marker->restore;
      if (is_restoring) patience += policy_.restore_patience;
      if (from_nothing || view_.restore_for < std::max(patience, policy_.restore_notice))
        return instance.id + " is bootstrapping the cluster";
    }
    if (from_nothing && staying != view_.group->desired)
      return std::to_string(staying) + " of " + std::to_string(view_.group->desired) + " instances are running";
    return std::nullopt;
  }

  // What I have made privately: bring it up, and commit it.
  Action go_on_seeding() const {
    if (!policy_.commit_before_serving && !view_.running) return act(Kind::kStart, "seeding");
    if (!view_.running) return act(Kind::kStartPrivately, "this node is bootstrapping the cluster");
    if (!view_.answers) return wait("the new cluster's first member is starting");
    return act(Kind::kCommit, "the new cluster's first member is ready");
  }

  static Action rewrite_marker() {
    return act(Kind::kRewriteMarker, "etcd/cluster.json is missing, and this node's cluster is running");
  }

  Action without_marker() const {
    if (view_.has_data && is_member_data()) {
      if (view_.cluster && view_.cluster->cluster_id == view_.record->cluster_id) return rewrite_marker();
      return serve("etcd/cluster.json is missing, and this disk holds a member's data");
    }
    if (is_seeding() && !view_.record->restore.empty())
      return discard("the restore that this data belongs to was cancelled");
    if (view_.has_data && is_seeding()) {
      if (policy_.wait_for_whole_group && formed_before())
        return discard("another cluster was formed before this one was committed");
      return go_on_seeding();
    }
    if (view_.running) return act(Kind::kStop, "this node's etcd data is lost");
    if (view_.has_data) return discard("the owner of this data is unknown");
    if (policy_.wait_for_whole_group) {
      if (std::optional<std::string> why = seed_must_wait(true)) return wait(*why);
    } else if (std::optional<std::string> why = seed_must_wait(false)) {
      return wait(*why);
    }
    return act(Kind::kSeed,
               "all instances of the group are running, none has data, and this instance has the lowest ID");
  }

  Action restore() const {
    const Marker& marker = *view_.marker;
    if (is_seeding() && view_.record->restore == marker.restore && view_.has_data) return go_on_seeding();
    if (view_.has_data) {
      // Each restore counts one up: this one is over, and somebody has put an old version of the marker back.
      const bool is_over = policy_.newer_restore_only && view_.record && view_.record->generation >= marker.generation;
      if (is_member_data() && is_over) return serve_beside(marker);
      return discard("the cluster is being restored from " + marker.snapshot);
    }
    if (view_.running) return act(Kind::kStop, "the cluster is being restored from " + marker.snapshot);
    for (const Report& each : view_.reports) {
      if (policy_.newer_restore_only && each.has_data && each.generation >= marker.generation)
        return wait("etcd/cluster.json requests a restore that has already finished, because " + each.instance +
                    " has newer data: " + kCure);
    }
    if (std::optional<std::string> why = seed_must_wait(false)) return wait(*why);
    return act(Kind::kRestoreData, "the operator requested a restore from " + marker.snapshot);
  }

  // The marker is not of the cluster whose member this node is. Nothing that lies in the store is a reason to give up
  // what the members have: they serve on while they are a quorum.
  Action serve_beside(const Marker& marker) const {
    const std::string why = "etcd/cluster.json names a different cluster than this node's data";
    const std::string cure = std::string(": ") + kCure;
    // A restore was made while this node was away: its cluster has taken the place of the one that these data are of.
    const bool replaced = view_.marked_cluster_answers && marker.generation > view_.record->generation;
    if (replaced) return discard("the cluster was restored while this node was down");
    if (!view_.cluster) return wait(why + ", and this node's cluster has no quorum" + cure);
    Action action = member(record_as_marker(), {});
    return action.kind == Kind::kWait ? wait(why + cure) : action;
  }

  Action formed(const Marker& marker) const {
    if (view_.has_data && view_.record && policy_.marked_cluster_only) {
      if (view_.record->token != marker.token) {
        if (!policy_.never_form_again && is_seeding()) return go_on_seeding();
        if (is_recovering(marker)) return go_on_recovering();
        if (is_member_data() && policy_.keep_member_data) return serve_beside(marker);
        return discard("etcd/cluster.json names a different cluster than this node's data");
      }
      if (is_seeding()) return confirm();
    }
    if (view_.has_data) return member(marker, "waiting for a quorum");
    if (view_.running) return act(Kind::kStop, "this node's etcd data is lost");
    return join(marker);
  }

  // An automatic restore leaves the marker alone until its etcd runs. So one that fails has changed nothing.
  bool is_recovering(const Marker& marker) const {
    return is_seeding() && snapshot_time(view_.record->restore) && view_.record->generation == marker.generation + 1;
  }

  bool may_recover() const { return policy_.restore_by_itself && view_.plan && view_.plan->hold == RestoreHold::kNone; }

  // The instances take turns in the order of their IDs. The marker takes only one of two that have restored.
  Action recover() const {
    if (view_.group->find(view_.me) == nullptr) return wait("the group does not list this instance");
    const auto earlier = std::ranges::count_if(
        view_.group->instances, [&](const Instance& each) { return !each.leaving() && each.id < view_.me; });
    if (view_.plan->allowed_for < earlier * policy_.restore_notice)
      return wait("another instance may be restoring a snapshot");
    return act(Kind::kRecover, "every instance with etcd's data is terminated: restoring " + view_.plan->snapshot);
  }

  Action go_on_recovering() const {
    if (view_.marked_cluster_answers) return discard("the cluster responds again");
    if (!view_.plan) return wait("checking whether the restore may go on");
    if (!may_recover() || view_.plan->snapshot != view_.record->restore)
      return discard("the restore of " + view_.record->restore + " may not go on");
    if (view_.plan->silent_for >= policy_.load_patience)
      return act(Kind::kPassOver, "etcd does not run on " + view_.record->restore);
    return go_on_seeding();
  }

  bool answers_for(const Marker& marker) const {
    return view_.cluster && (!policy_.marked_cluster_only || view_.cluster->cluster_id == marker.cluster_id);
  }

  const Member* find(uint64_t id) const {
    for (const Member& each : view_.cluster->members)
      if (each.id == id) return &each;
    return nullptr;
  }

  size_t count_voters() const {
    const std::vector<Member>& members = view_.cluster->members;
    return static_cast<size_t>(
        std::count_if(members.begin(), members.end(), [](const Member& m) { return !m.learner; }));
  }

  // Whether the cluster keeps a quorum of members that answer when `leaver` goes.
  bool may_go(const Member& leaver) const {
    if (leaver.learner || !policy_.check_quorum) return true;
    size_t voters = 0;
    size_t healthy = 0;
    for (const Member& each : view_.cluster->members) {
      if (each.learner || each.id == leaver.id) continue;
      ++voters;
      if (each.healthy) ++healthy;
    }
    return voters > 0 && healthy >= quorum(voters);
  }

  Action remove(const Member& member, std::string why) const {
    if (!may_go(member)) return wait("removing " + name_of(member) + " would lose the quorum: " + why);
    return act(Kind::kRemove, std::move(why), member.id);
  }

  // The first member that should be removed, whoever does it.
  std::optional<Action> tidy() const {
    for (const Member& each : view_.cluster->members) {
      if (each.id == view_.record.value_or(Record{}).member_id && each.name == view_.me) continue;
      if (policy_.remove_terminated && view_.terminated.contains(each.name))
        return remove(each, each.name + " is terminated");
      if (view_.gone.contains(name_of(each))) return remove(each, name_of(each) + " is no longer in the group");
      if (each.learner && view_.stuck.contains(each.id))
        return act(Kind::kRemove, name_of(each) + " has been a learner for too long", each.id);
    }
    return std::nullopt;
  }

  // I have data of the marker's cluster.
  Action member(const Marker& marker, std::string waiting) const {
    if (!answers_for(marker)) {
      if (!policy_.keep_data_alone && view_.answers && !view_.serves_privately && is_member_data())
        return act(Kind::kPutAside, "no member trusts this node");
      if (!policy_.never_form_again && view_.running && view_.record)
        return view_.gone.empty() ? wait(std::move(waiting)) : discard("no member responds: forming a new cluster");
      if (!view_.running || view_.serves_privately) return serve("this disk holds a member's data");
      return wait(std::move(waiting));
    }
    const Member* mine = view_.record ? find(view_.record->member_id) : nullptr;
    if (mine == nullptr) return discard("this node's data belongs to no member of the cluster");
    if (!view_.running || view_.serves_privately) return serve("this disk holds a member's data");
    if (mine->learner) {
      if (!view_.answers) return wait("etcd is starting");
      return act(Kind::kPromoteMe, "this node is a learner", mine->id);
    }
    if (std::optional<Action> action = tidy()) return *action;
    return steady();
  }

  // The cluster is formed and I have no data.
  Action join(const Marker& marker) const {
    if (!answers_for(marker)) {
      if (!policy_.never_form_again) return act(Kind::kSeed, "no member responds");
      if (view_.other_cluster_answers)
        return wait(std::string("the running cluster is not the one in etcd/cluster.json: ") + kCure);
      if (may_recover()) return recover();
      if (view_.no_quorum_for < (view_.saw_forming ? policy_.forming_patience : policy_.quorum_patience))
        return wait("waiting for the cluster to respond");
      return wait(
          "etcd has no quorum and this node has no data: if the data is lost, restore a snapshot with `terrace etcd "
          "restore`");
    }
    // A detached instance would be removed again as soon as it has joined.
    if (view_.group && view_.group->find(view_.me) == nullptr) return wait("the group does not list this instance");
    const bool recorded = view_.record && view_.record->token == marker.token;
    for (const Member& each : view_.cluster->members) {
      const bool unstarted = each.name.empty();
      const bool by_name = each.name == view_.me;
      const bool by_address = each.address == view_.address;
      if (!by_name && !by_address) continue;
      if (recorded && each.id == view_.record->member_id && unstarted)
        return act(Kind::kJoin, "this node has been added as a learner", each.id);
      if (by_name && !policy_.rejoin_after_wipe) return act(Kind::kJoin, "this node is a member", each.id);
      if (by_name) return remove(each, "this member's data is lost");
      return remove(each, name_of(each) + " had the address that is now this node's");
    }
    if (std::optional<Action> action = tidy()) return *action;
    for (const Member& each : view_.cluster->members)
      if (each.learner) return wait("another learner must be promoted first: " + name_of(each));
    if (view_.record && view_.record->member_id != 0)
      return act(Kind::kPutAside, "this node's record belongs to a member that was removed");
    return act(Kind::kAddMe, "the cluster is running, and this node is not a member");
  }

  Action leave() const {
    if (view_.in_swarm && !view_.released && held_for() < policy_.swarm_patience)
      return wait("this node must leave the swarm first");
    if (view_.released) return terminating(view_.running ? Kind::kStop : Kind::kWait);
    const bool has_own_data = view_.has_data && view_.record && view_.record->instance == view_.me;
    if (has_own_data && is_seeding() && held_for() < policy_.leave_timeout) {
      // The marker would name a cluster that nobody has.
      if (is_marked(view_)) return reported() ? confirm() : report();
      const bool tried = view_.record->cluster_id != 0;
      if (tried && !view_.store_answers)
        return wait("the bucket is unreachable, so it is unknown whether etcd/cluster.json names this node's data");
    }
    const bool has_membership = has_own_data && is_member_data();
    if (!has_membership) return view_.running ? terminating(Kind::kStop) : release("this node has no data");
    if (view_.saved && !view_.running) return release("this node's data is in a snapshot");
    const bool answered = view_.cluster && view_.cluster->cluster_id == view_.record->cluster_id;
    // Whoever comes needs the marker to join.
    if (answered && view_.store_answers && !view_.marker && held_for() < policy_.leave_timeout) return rewrite_marker();
    const Member* mine = answered ? find(view_.record->member_id) : nullptr;
    if (mine != nullptr && !mine->learner && count_voters() == 1) return leave_last();
    if (held_for() >= policy_.leave_timeout) return end("this node could not leave the cluster in time");
    if (!answered) {
      if (!view_.running) return act(Kind::kStart, "etcd must be running for this node to leave the cluster");
      return wait("this node cannot leave while etcd has no quorum");
    }
    if (mine == nullptr) return end("this node has left the cluster");
    return remove(*mine, "this instance goes");
  }

  bool has_successor() const {
    return view_.group && std::any_of(view_.group->instances.begin(), view_.group->instances.end(),
                                      [&](const Instance& each) { return each.id != view_.me && !each.leaving(); });
  }

  bool should_extend() const {
    return (has_successor() || !policy_.extend_for_successor_only) && view_.terminating_for < policy_.extend_limit &&
           view_.terminating_for - view_.extend_tried_after >= policy_.extend_interval;
  }

  // Nobody else has the data: they go to the next instance, or at least into a snapshot.
  Action leave_last() const {
    const bool another_comes = !view_.group || view_.group->desired > 0;
    if (another_comes && held_for() < policy_.leave_timeout) {
      if (should_extend()) return act(Kind::kExtend, "only this node has the data, and its replacement is starting");
      return wait("only this node has the data, and is waiting for another member to copy it");
    }
    if (!view_.saved && held_for() < policy_.leave_timeout + policy_.last_snapshot)
      return act(Kind::kSave, "only this node has the data");
    return terminating(view_.running ? Kind::kStop : Kind::kRelease);
  }

  Action end(std::string why) const {
    return view_.running ? act(Kind::kStop, std::move(why)) : release(std::move(why));
  }
  static Action release(std::string why) { return act(Kind::kRelease, std::move(why)); }

  const Policy& policy_;
  const View& view_;
};

}  // namespace

Action decide(const Policy& policy, const View& view) {
  return Decision(policy, view).decide();
}

bool is_idle(const Policy& policy, const View& view, const Action& action) {
  if (!policy.idle_when_steady || action.reason != Reason::kSteady || !view.cluster) return false;
  if (!view.store_answers || !view.group || view.may_be_terminating) return false;
  if (!policy.idle_only_when_all_respond) return true;
  return !view.is_missing_one && std::all_of(view.cluster->members.begin(), view.cluster->members.end(),
                                             [](const Member& each) { return each.healthy; });
}

}  // namespace terrace::node
