// A node's view of the swarm, and the next step that follows from it: the table in docs/internals/swarm-design.md as a
// pure function, without any I/O. The agent and its simulation both use it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "base/clock.h"
#include "docker/labels.h"
#include "node/runtime/reason.h"
#include "records/cluster/swarm.h"

namespace terrace::node {

// The outcome of asking a node for its status at its own address.
enum class Contact : uint8_t {
  kNone,    // it was not asked, or did not respond: its status is unknown
  kDirect,  // the status is its own response
};

// A node. In a SwarmView, its instance, address, role and zone come from AWS.
struct SwarmPeer : SwarmStatus {
  std::string instance;
  std::string address;
  std::string role;
  std::string zone;
  Contact contact = Contact::kNone;
  bool may_be_leaving = false;  // the registry says so, and the node did not respond
  bool is_etcd() const { return role == "etcd"; }
};

// An entry in Docker's list of swarm nodes.
struct SwarmEntry {
  std::string id;
  std::string address;
  std::map<std::string, std::string> labels;
  bool drained = false;
  bool ready = false;
  bool promoted = false;  // has the role "manager", even if a force removed it from raft
  bool manager = false;   // is a member of raft
  bool reachable = false;
  bool leader = false;
  bool is_handing_over() const { return labels.contains(kHandoverLabel) && labels.at(kHandoverLabel) == "true"; }
};

// The state of Docker's engine on this node.
struct Engine {
  enum class State : uint8_t { kNone, kPending, kActive, kError, kLocked };
  State state = State::kNone;
  std::string node;  // its id in the swarm
  bool manager = false;
  std::vector<std::string> managers;  // addresses known to the engine
  // Set only on a manager that reaches a leader:
  bool has_leader = false;
  std::string swarm;
  std::string token;
  Duration heartbeat{0};  // the period of the nodes' heartbeats
  std::vector<SwarmEntry> entries;
  bool in_swarm() const { return state != State::kNone; }
  bool leads() const;
  const SwarmEntry* find(const std::string& id) const;
};

// Timeouts and safety rules. Only the simulation turns a rule off, to show that it is needed.
struct SwarmPolicy {
  Duration grace_period = std::chrono::seconds(60);
  Duration certain_grace_period = std::chrono::seconds(20);  // for a loss that is known; outlasts an election
  Duration unlisted_timeout = std::chrono::minutes(3);       // outlasts the stale leases of a restored etcd
  Duration forming_grace_period = std::chrono::seconds(10);
  Duration stuck_timeout = std::chrono::minutes(10);
  Duration max_poll_gap = std::chrono::seconds(60);  // a longer gap between polls restarts all timers
  Duration drain_timeout = std::chrono::minutes(4);
  Duration handover_timeout = std::chrono::minutes(2);  // half of it for a spot interruption
  Duration reboot_timeout = std::chrono::minutes(2);
  // Docker replaces the tasks of a node that has been silent for three periods. An outage may begin just before a
  // heartbeat is due, and the node needs up to 15 seconds to reconnect. So an outage of 45 seconds restarts nothing.
  Duration heartbeat = std::chrono::seconds(30);

  bool raise_generation_first = true;
  bool wait_for_managers = true;
  bool form_until_forced = true;
  bool wait_for_owners = true;
  bool notify_orphans = true;
  bool count_members = true;
  bool keep_quorum = true;
  bool one_manager_an_address = true;
  bool leave_when_lost = true;
  bool roles_from_aws = true;
  bool ask_members = true;
  bool ask_workers = true;
  bool hurry_only_if_certain = true;
};

// The input of the decision.
struct SwarmView {
  std::string me;
  std::string address;
  bool is_etcd = false;  // the engines of etcd nodes become managers
  Leaving leaving = Leaving::kNo;

  bool docker_responds = false;
  Engine engine;
  std::optional<SwarmRecord> record;

  bool etcd_responds = false;
  std::string store_error;  // why the state is unknown; empty if it is known, or known to be missing
  std::optional<SwarmState> state;
  uint64_t revision = 0;      // changes with the state
  bool is_confirmed = false;  // the state and the groups were just read from AWS, and not from a cache

  // Only etcd nodes know the following.
  std::vector<SwarmPeer> peers;        // the instances of all groups, and this node
  std::set<std::string> gone;          // the instances that are terminated, or missing for the grace period
  std::set<std::string> terminated;    // those of them that EC2 calls terminated
  uint64_t reported_generation = 0;    // the newest in the registry, unless the bucket has the state; not trusted
  std::set<std::string> handing_over;  // entries of leaving nodes that must not be drained yet

  // How long each condition has held over consecutive polls (SwarmTimers).
  Duration without_managers{0};   // no etcd node reports that it is a manager
  Duration lost{0};               // this engine cannot join or rejoin the swarm
  Duration no_other_manager{0};   // no other manager is left
  Duration quorum_lost{0};        // at most half of the managers can return
  Duration stuck{0};              // all managers that can return are up, but have no leader
  std::set<std::string> dead;     // entries that are not ready, and that no node will use again
  std::set<std::string> missing;  // instances whose entry was missing for the grace period

  const SwarmPeer* find(const std::string& instance) const;
};

// Matches the nodes of a view with the entries of Docker's list. Each lookup takes constant time.
class SwarmIndex {
 public:
  explicit SwarmIndex(const SwarmView& view);  // keeps pointers into the view
  // Returns the node that `entry` belongs to, or null. An etcd node owns the entry that it reports. Any other node owns
  // the ready entries at its address, which Docker takes from the connection.
  const SwarmPeer* owner(const SwarmEntry& entry) const;
  // Returns the node that the label "instance" names, or null.
  const SwarmPeer* labeled(const SwarmEntry& entry) const;
  bool is_ready(const SwarmPeer& peer) const { return ready_addresses_.contains(peer.address); }
  // Returns whether `status` names an entry that is missing from the list.
  bool lacks_entry(const SwarmStatus& status) const;

 private:
  using Peers = std::unordered_map<std::string_view, const SwarmPeer*>;
  std::string_view swarm_;
  Peers by_instance_;
  Peers by_entry_;    // etcd nodes
  Peers by_address_;  // the others
  std::unordered_set<std::string_view> entries_;
  std::unordered_set<std::string_view> ready_addresses_;
};

// Tracks how long each condition of a SwarmView has held, and writes the durations into the view.
class SwarmTimers {
 public:
  void observe(const SwarmPolicy& policy, Duration now, SwarmView* view);

 private:
  std::map<std::string, Duration> since_;
  Duration last_{0};
};

struct SwarmStep {
  enum class Kind : uint8_t {
    kWait,       // do nothing; `why` has the reason
    kWrite,      // replace the observed state with `state`
    kRecord,     // store `record` with the engine's data
    kInit,       // create a swarm, then store `record`
    kForce,      // force a new cluster of this manager alone, then store `record`
    kJoin,       // join as a drained worker through one of `addresses`, then store `record`
    kLeave,      // leave the engine's current swarm
    kRemove,     // remove `entry` from the swarm
    kChange,     // update the labels, availability and role of `entry`
    kWorkers,    // update `changed` and remove `removed`, then reconcile the applications
    kReconcile,  // the swarm is healthy: reconcile the applications
  };
  Kind kind = Kind::kWait;
  std::string why;
  Reason reason = Reason::kOther;
  SwarmState state;
  SwarmRecord record;
  std::vector<std::string> addresses;
  SwarmEntry entry;
  std::vector<SwarmEntry> changed;
  std::vector<std::string> removed;  // ids of entries
  bool needs_confirmation = false;   // a change is held back until the view is confirmed
};

const char* to_string(SwarmStep::Kind kind);

// Returns the next step.
SwarmStep decide(const SwarmPolicy& policy, const SwarmView& view);

// Returns the next step of the swarm leader (swarm_leader.cpp).
SwarmStep decide_as_leader(const SwarmPolicy& policy, const SwarmView& view);

// Returns the entries of the workers that are leaving and not drained.
std::map<std::string, Leaving> leaving_entries(const SwarmView& view);

// Returns the demotion of a manager that AWS lists in another group than etcd's, if there is one to make.
std::optional<SwarmStep> demote_stranger(const SwarmPolicy& policy, const SwarmView& view);

// Returns the managers that the state should list: raft's members if there is a leader, otherwise those known to this
// engine.
std::map<std::string, std::string> managers_of(const SwarmView& view);

}  // namespace terrace::node
