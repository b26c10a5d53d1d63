// A node's view of the swarm, and the next step that follows from it: the table in docs/swarm-design.md as a pure
// function, without any I/O. The agent and its simulation both use it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/runtime/reason.h"

namespace terrace::node {

// Identifies the swarm that an engine's data belongs to. It is stored with that data, and lost with it.
struct SwarmRecord {
  std::string id;
  uint64_t generation = 0;  // grows with each new swarm, and when a manager continues alone
  bool operator==(const SwarmRecord&) const = default;
};

// The cluster's current swarm, stored in one etcd key and changed only by compare-and-swap.
struct SwarmState {
  std::string id;  // empty while a new one is formed
  uint64_t generation = 0;
  std::string forming;                          // the instance that forms it or continues alone, if any
  std::string token;                            // to join as a worker
  std::map<std::string, std::string> managers;  // addresses by instance
  std::set<std::string> orphans;                // instances that report an entry that the swarm does not have
  bool operator==(const SwarmState&) const = default;
};

// The reason why a node is being drained.
enum class Leaving : uint8_t { kNo, kScaleIn, kSpot, kReboot };

// The swarm membership that a node reports for its engine.
struct SwarmMembership {
  SwarmRecord record;
  std::string node;  // the engine's node id; empty outside a swarm
  bool manager = false;
  bool operator==(const SwarmMembership&) const = default;
};

// The swarm status that a node reports in the registry.
struct SwarmStatus {
  std::optional<SwarmMembership> membership;  // nullopt until its engine has responded
  Leaving leaving = Leaving::kNo;
  bool operator==(const SwarmStatus&) const = default;
};

// A node as the registry lists it.
struct SwarmPeer : SwarmStatus {
  std::string instance;
  std::string address;
  std::string role;
  std::string zone;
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
  std::vector<SwarmEntry> entries;
  bool in_swarm() const { return state != State::kNone; }
  bool leads() const;
  const SwarmEntry* find(const std::string& id) const;
};

// Timeouts and safety rules. Only the simulation turns a rule off, to show that it is needed.
struct SwarmPolicy {
  Duration grace_period = std::chrono::seconds(60);
  Duration unlisted_timeout = std::chrono::minutes(3);  // outlasts the stale leases of a restored etcd
  Duration forming_grace_period = std::chrono::seconds(10);
  Duration stuck_timeout = std::chrono::minutes(10);
  Duration max_poll_gap = std::chrono::seconds(60);  // a longer gap between polls restarts all timers
  Duration drain_timeout = std::chrono::minutes(4);
  Duration spot_timeout = std::chrono::seconds(90);
  Duration reboot_timeout = std::chrono::minutes(2);

  bool raise_generation_first = true;
  bool wait_for_managers = true;
  bool form_until_forced = true;
  bool wait_for_owners = true;
  bool notify_orphans = true;
  bool count_members = true;
  bool keep_quorum = true;
  bool one_manager_an_address = true;
  bool leave_when_lost = true;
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
  std::optional<SwarmState> state;
  uint64_t revision = 0;         // etcd's revision of the last change of the state
  std::vector<SwarmPeer> peers;  // all registered nodes, including this one
  std::set<std::string> gone;    // etcd instances missing from their group for the grace period

  // How long each condition has held over consecutive polls (SwarmTimers).
  Duration without_managers{0};   // no registered node is a manager
  Duration lost{0};               // this engine cannot join or rejoin the swarm
  Duration no_other_manager{0};   // no other manager is left
  Duration quorum_lost{0};        // at most half of the managers can return
  Duration stuck{0};              // all managers that can return are up, but have no leader
  std::set<std::string> dead;     // entries that were not ready and had no owner for the grace period
  std::set<std::string> missing;  // instances whose entry was missing for the grace period

  const SwarmPeer* find(const std::string& instance) const;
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
    kWrite,      // replace the observed state in etcd with `state`
    kRecord,     // store `record` with the engine's data
    kInit,       // create a swarm, then store `record`
    kForce,      // force a new cluster of this manager alone, then store `record`
    kJoin,       // join as a drained worker through one of `addresses`, then store `record`
    kLeave,      // leave the engine's current swarm
    kRemove,     // remove `entry` from the swarm
    kChange,     // update the labels, availability and role of `entry`
    kReconcile,  // the swarm is healthy: reconcile the applications
  };
  Kind kind = Kind::kWait;
  std::string why;
  Reason reason = Reason::kOther;
  SwarmState state;
  SwarmRecord record;
  std::vector<std::string> addresses;
  SwarmEntry entry;
};

const char* to_string(SwarmStep::Kind kind);
const char* to_string(Leaving leaving);  // "scale-in"; empty for kNo

// Returns the next step.
SwarmStep decide(const SwarmPolicy& policy, const SwarmView& view);

// Returns the next step of the swarm leader (swarm_leader.cpp).
SwarmStep decide_as_leader(const SwarmPolicy& policy, const SwarmView& view);

// Returns the node that reports `entry` as its own, or null.
const SwarmPeer* owner_of(const SwarmView& view, const SwarmEntry& entry);
// Returns whether `peer` reports an entry that is missing from the leader's list.
bool lacks_entry(const SwarmView& view, const SwarmPeer& peer);

// Returns the managers that the state should list: raft's members if there is a leader, otherwise those known to this
// engine.
std::map<std::string, std::string> managers_of(const SwarmView& view);

}  // namespace terrace::node
