// Which failed node is replaced next, and why the others are not: the rules of docs/operate/autorepair.md as a pure
// function. The agent and its simulation both use it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/etcd/membership.h"
#include "records/cluster/repairs.h"
#include "records/data/disks.h"

namespace terrace::node {

// Timeouts and safety rules. Only the simulation turns a rule off, to show that it is needed.
struct RepairPolicy {
  Duration report_after = std::chrono::minutes(2);  // a shorter failure is not recorded
  Duration disk_timeout = std::chrono::minutes(5);
  Duration silence_timeout = std::chrono::minutes(10);
  Duration boot_timeout = std::chrono::minutes(15);       // for a node that this leader has never seen healthy
  Duration mark_timeout = std::chrono::minutes(5);        // until a mark that AWS does not show counts as lost
  Duration successor_timeout = std::chrono::minutes(30);  // from the mark to a healthy successor
  Duration probation = std::chrono::hours(6);             // a successor that fails sooner is not replaced
  Duration max_pass_gap = std::chrono::minutes(3);        // a longer gap between passes restarts all timers
  Duration max_watch_gap = std::chrono::seconds(60);      // Docker keeps the tasks of a lost node that long

  bool obey_pauses = true;
  bool wait_for_restores = true;
  bool ask_the_agent = true;
  bool ask_the_swarm = true;
  bool ask_the_members = true;
  bool wait_for_outages = true;
  bool wait_for_reboots = true;
  bool keep_volumes = true;
  bool trust_kept_disks = true;
  bool keep_faulty_disks = true;
  bool wait_for_handovers = true;
  bool keep_unwatched = true;
  bool obey_the_group = true;
  bool stop_after_failure = true;
  bool wait_for_rolls = true;
  bool keep_etcd_quorum = true;
  bool keep_swarm_quorum = true;
  bool one_at_a_time = true;
};

// The result of a request to a node's agent, at the address that AWS lists.
enum class AgentProbe : uint8_t { kNotSent, kResponded, kRefused, kNoResponse };

// An instance of one of the cluster's groups, and what is known about it.
struct RepairNode : Instance {
  std::string role;

  // A member works if its etcd responds and has a leader. Another node works if it is in the registry.
  bool works = false;
  std::string disk_fault;             // from the node's own response, or a member's object in the bucket
  std::optional<bool> has_full_disk;  // the same. RepairTimers completes it with a silent node's last word
  bool is_voter = false;
  bool is_rebooting = false;  // holds a reboot lock

  // Only for nodes that have failed:
  AgentProbe agent = AgentProbe::kNotSent;
  bool etcd_runs = false;  // its etcd responds to this node, or is connected to another member
  bool never_ran = false;  // it never got a certificate, so it never joined the swarm

  bool is_ready_in_swarm = false;
  bool is_reachable_manager = false;
  bool is_watched = false;  // RepairView::volumes has all volumes that its tasks used

  // From RepairTimers:
  bool was_healthy = false;
  Duration failed_for{0};
  Duration lifeless_for{0};  // the latest part of that without a sign of life or an outage

  bool has_failed() const { return !works || !disk_fault.empty(); }
  bool is_in_service() const { return lifecycle == "InService"; }
};

struct RepairGroup {
  int desired = 0;
  std::set<std::string> suspended;
};

// The input of the decision. Only a leader of etcd that has just seen its quorum makes one.
struct RepairView {
  std::string me;
  int64_t now_s = 0;                          // by AWS's clock
  std::map<std::string, RepairGroup> groups;  // by role
  std::vector<RepairNode> nodes;
  NodeVolumes volumes;
  std::optional<DiskBook> disks = DiskBook();  // read only if a node has failed; nullopt if that was not possible

  int voters = 0;
  bool is_restoring = false;
  bool is_rolling = false;
  bool is_denied = false;  // AWS has recently denied SetInstanceHealth

  bool has_swarm = false;
  bool swarm_responds = false;
  int managers = 0;

  Duration pending_for{0};  // how long this leader has seen the pending replacement; from RepairTimers
};

// Tracks how long each condition has held over the consecutive passes of one leader. A new leader starts from zero.
class RepairTimers {
 public:
  void observe(const RepairPolicy& policy, const RepairRecord& record, Duration now, RepairView* view);

 private:
  void observe_pending(const RepairRecord& record, Duration now, RepairView* view);

  struct NodeTimers {
    bool was_healthy = false;
    bool has_full_disk = false;
    std::optional<Duration> failed;
    Duration lifeless{0};
  };
  std::map<std::string, NodeTimers> nodes_;
  Duration last_{0};
  std::pair<std::string, int64_t> pending_;  // instance and time
  Duration pending_since_{0};
};

struct RepairStep {
  RepairRecord record;  // to be stored first
  std::string replace;  // the instance to mark unhealthy after that; may be empty
};

RepairStep decide(const RepairPolicy& policy, const RepairView& view, RepairRecord record);

}  // namespace terrace::node
