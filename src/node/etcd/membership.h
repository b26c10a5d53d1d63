// What a node knows of its etcd cluster, and the one next step that follows from it: the decision table of
// docs/internals/node-design.md as a pure function. The agent and the simulation of it include this; nothing here
// waits, reads or writes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/runtime/reason.h"
#include "records/cluster/etcd.h"
#include "records/cluster/etcd_recovery.h"

namespace terrace::node {

// How far the data on a disk have come.
enum class Phase : uint8_t {
  kSeeding,  // made here for a cluster that the marker does not name yet; no client may see them
  kMember,   // of the cluster that the marker names
};

// Lies beside etcd's data and is lost with them: whose they are.
struct Record {
  std::string instance;
  std::string token;        // the cluster's, drawn when it was seeded
  uint64_t generation = 1;  // counts restores
  uint64_t cluster_id = 0;  // 0 while not known
  uint64_t member_id = 0;
  Phase phase = Phase::kMember;
  std::string restore;  // the restore request that these data were made for, or an automatic restore's snapshot
  bool operator==(const Record&) const = default;
};

// Whether any one of the members may reboot: all of them serve, and the others are a quorum. Of a single one they never
// are; it reboots all the same, for nothing else could help it.
bool can_spare_one(const std::vector<Member>& members);

// The members as an etcd answered that had a quorum at that moment.
struct Cluster {
  uint64_t cluster_id = 0;
  std::string endpoint;  // which answered
  std::vector<Member> members;
};

struct Instance {
  std::string id;
  std::string address;    // empty where it has none yet
  std::string lifecycle;  // "InService", "Pending:Wait", "Terminating:Wait"
  std::string zone = {};
  bool unhealthy = false;     // the group's health status
  bool is_protected = false;  // from scale-in
  bool leaving() const;       // on its way out, or gone
};

struct GroupView {
  int desired = 0;
  std::vector<Instance> instances;
  int min = 0;
  int max = 0;
  std::set<std::string> suspended = {};  // processes, such as "Launch"
  bool is_automatic = false;             // the swarm's leader sets its size
  const Instance* find(const std::string& id) const;
};

// The rules' numbers, and the rules themselves. A node never turns a rule off: the simulation does, to show that each
// is needed.
struct Policy {
  Duration grace = std::chrono::seconds(60);          // how long an instance is gone before its member is removed
  int absences = 3;                                   // and in how many listings at least
  Duration listing_gap = std::chrono::seconds(12);    // without a listing for longer, counting begins anew
  Duration learner_grace = std::chrono::minutes(10);  // how long a learner may hold the one place for learners
  // How long a node tries to leave before it ends anyway, and how much longer for a snapshot of what only it has. The
  // group holds it back for five minutes. Each extension of the lifecycle hook restarts these times.
  Duration leave_timeout = std::chrono::minutes(4);
  Duration last_snapshot = std::chrono::seconds(30);
  Duration swarm_patience = std::chrono::seconds(90);   // how long of it the swarm may take
  Duration restore_patience = std::chrono::minutes(5);  // for each instance that may restore before this one
  Duration restore_notice = std::chrono::seconds(15);   // for those of them that have not reported the request
  Duration load_patience = std::chrono::minutes(1);     // for etcd to respond on the data of an automatic restore
  // The only member extends its lifecycle hook this often, and for this long. AWS allows 100 times the hook's timeout.
  Duration extend_interval = std::chrono::seconds(30);
  Duration extend_limit = std::chrono::minutes(30);
  // How long a node without data finds no quorum before it suggests a restore, and the same in a new cluster.
  Duration quorum_patience = std::chrono::seconds(15);
  Duration forming_patience = std::chrono::minutes(5);
  Duration store_patience =
      std::chrono::seconds(30);  // how long a member waits for the marker before it starts without

  bool wait_for_whole_group = true;
  bool conditional_marker = true;
  bool commit_before_serving = true;
  bool report_before_serving = true;
  bool never_form_again = true;
  bool check_quorum = true;
  bool own_data_only = true;
  bool wait_for_disk = true;
  bool marked_cluster_only = true;
  bool keep_member_data = true;
  bool keep_data_alone = true;
  bool wait_for_unread_reports = true;
  bool newer_restore_only = true;
  bool rejoin_after_wipe = true;
  bool join_as_learner = true;
  bool remove_terminated = true;
  bool extend_for_successor_only = true;
  bool idle_when_steady = true;
  bool idle_only_when_all_respond = true;
  bool restore_by_itself = true;
  bool restore_needs_evidence = true;
  bool restore_obeys_pauses = true;
  bool limit_restores = true;
  bool pass_over_bad_snapshots = true;
  bool note_former_members = true;
};

// Counts how long each instance has been missing from the group's listing.
class Absences {
 public:
  // Takes a listing made at `now`. One that lacks `me` proves nothing, for I am here: it is passed over. An instance on
  // its way out counts as missing while the member at its address is not `healthy`: one that has died is held back by
  // its hook all the same. The same listing counts once.
  void observe(const GroupView& group, const std::string& me, const std::vector<Member>& members, const Policy& policy,
               Duration now);
  // Whether `instance` had been missing for the policy's grace at the last listing.
  bool gone(const std::string& instance, const Policy& policy) const;
  // Whether an instance was missing in the last listing. The next one is then due within the policy's listing_gap.
  bool is_counting() const { return !absent_.empty(); }

 private:
  struct Absence {
    Duration since{0};
    int listings = 0;
  };
  std::map<std::string, Absence> absent_;
  Duration last_{0};
};

// Whether this node may restore a snapshot without an operator (node/etcd/recovery.h).
struct RestorePlan {
  RestoreHold hold = RestoreHold::kOther;
  std::string snapshot;
  Duration allowed_for{0};
  Duration silent_for{0};  // of the etcd on the restored data
};

// Everything the decision looks at. What could not be learned is absent.
struct View {
  std::string me;       // my instance id
  std::string address;  // my address
  Duration now{0};      // monotonic

  bool store_answers = false;
  Duration store_silent_for{0};
  std::optional<Marker> marker;
  std::string unread_report;    // the key of one that could not be read; it may tell of data
  std::vector<Report> reports;  // mine once it is written; all there are while no marker says formed

  std::string disk_fault;  // why the disk does not tell of the next two; empty where it does
  bool has_data = false;
  std::optional<Record> record;
  bool running = false;           // my etcd process
  bool serves_privately = false;  // it was started for this node's own eyes
  bool answers = false;           // it answered, with itself as the leader while seeding
  uint64_t own_cluster_id = 0;    // as it answered
  uint64_t own_member_id = 0;

  // Where this disk holds a member's data that of those, else the marked one. None: no quorum answered.
  std::optional<Cluster> cluster;
  bool marked_cluster_answers = false;  // with a quorum, at an address of this group
  bool other_cluster_answers = false;   // any that is neither of the two
  std::optional<GroupView> group;
  std::set<std::string> gone;        // instances and addresses of members that are gone for the grace period
  std::set<std::string> terminated;  // instances of members that EC2 calls terminated
  bool is_missing_one = false;       // the group's last listing lacks a member
  Duration no_quorum_for{0};
  bool saw_forming = false;  // the marker named no cluster yet, and none has answered since
  std::set<uint64_t> stuck;  // learners that have held their place for too long
  Duration restore_for{0};   // how long the marker has asked for its restore
  std::optional<RestorePlan> plan;

  bool may_be_terminating = false;  // instance metadata says so, or does not answer
  bool terminating = false;         // my instance is about to be terminated
  Duration terminating_for{0};
  Duration extended_after{0};      // how long it had been terminating when its hook was last extended
  Duration extend_tried_after{0};  // the same for the last attempt
  bool in_swarm = false;           // it has a place in the swarm to leave before
  bool saved = false;              // a snapshot was taken when nobody else had the data
  bool released = false;           // the group has been told that it may
};

struct Action {
  enum class Kind : uint8_t {
    kWait,         // nothing to do now; `why` says for what
    kReport,       // write my report
    kSeed,         // record and start a new cluster, privately
    kRestoreData,  // make data from the marker's snapshot
    kRecover,      // make data from the plan's snapshot
    kPassOver,     // etcd does not run on them
    kStartPrivately,
    kCommit,         // write the marker for what I seeded
    kConfirm,        // the marker names what I seeded: record it, and stop the private etcd
    kRewriteMarker,  // it is lost; write it from my record
    kAddMe,          // as a learner
    kJoin,           // start etcd on an empty disk as the member that was added
    kStart,          // start etcd on the data there are
    kPromoteMe,
    kRemove,  // `member`
    kStop,
    kPutAside,  // move the data out of etcd's way
    kSave,      // take a snapshot of what only this node has
    kExtend,    // restart the timeout of this instance's lifecycle hook
    kRelease,   // tell the group that this instance may go
  };
  Kind kind = Kind::kWait;
  std::string why;
  uint64_t member = 0;
  Reason reason = Reason::kOther;
  bool operator==(const Action& other) const { return kind == other.kind && member == other.member; }
};

// Whether it is a change of the cluster's membership, made one at a time under the cluster's lock.
bool changes_membership(const Action& action);
// "add-me", for logs and metrics.
const char* to_string(Action::Kind kind);

// My report as it should stand in the store. What I seeded counts as data from the moment that the marker names it.
Report report_of(const View& view);

// The one next step.
Action decide(const Policy& policy, const View& view);

// Whether nothing suggests a change, given the step that was decided from `view`. The next view may then have a cached
// marker and listing. No step but waiting is ever taken on such a view.
bool is_idle(const Policy& policy, const View& view, const Action& action);

}  // namespace terrace::node
