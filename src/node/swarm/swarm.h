// What a node knows of the swarm that runs the cluster's containers, and the one next step that follows from it: the
// table of docs/swarm-design.md as a pure function. The agent and the simulation of it include this; nothing here
// waits, reads or writes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"

namespace terrace::node {

// Of which swarm an engine's data are. It lies among them and is lost with them.
struct SwarmRecord {
  std::string id;
  uint64_t generation = 0;  // one more with each swarm, and each time that one manager goes on alone
  bool operator==(const SwarmRecord&) const = default;
};

// The key of etcd that says which swarm there is, changed by compare-and-swap alone.
struct SwarmState {
  std::string id;  // empty while a new one is formed
  uint64_t generation = 0;
  std::string forming;                          // the instance that forms it, or goes on alone; empty for none
  std::string token;                            // to join as a worker
  std::map<std::string, std::string> managers;  // addresses by instance
  std::set<std::string> strays;                 // instances whose engines believe to be in it, and are not
  bool operator==(const SwarmState&) const = default;
};

// Why a node gives its tasks away.
enum class Leaving : uint8_t { kNo, kScaleIn, kSpot, kReboot };

// What a node tells of its engine.
struct SwarmClaim {
  SwarmRecord record;
  std::string node;  // the engine's id in the swarm; empty where it is in none
  bool manager = false;
  bool operator==(const SwarmClaim&) const = default;
};

// What a node adds to its place in the registry.
struct SwarmStanding {
  std::optional<SwarmClaim> claim;  // nothing until its engine has told
  Leaving leaving = Leaving::kNo;
  bool operator==(const SwarmStanding&) const = default;
};

// A node of the registry.
struct SwarmPeer : SwarmStanding {
  std::string instance;
  std::string address;
  std::string role;
  std::string zone;
};

// An entry of the swarm's list of nodes.
struct SwarmEntry {
  std::string id;
  std::string address;
  std::map<std::string, std::string> labels;
  bool drained = false;
  bool ready = false;
  bool promoted = false;  // it has a manager's role; lost managers keep that after a force
  bool manager = false;   // it is a member of raft
  bool reachable = false;
  bool leader = false;
};

// Docker's engine on this node.
struct Engine {
  enum class State : uint8_t { kNone, kPending, kActive, kError, kLocked };
  State state = State::kNone;
  std::string node;  // its id in the swarm
  bool manager = false;
  std::vector<std::string> managers;  // addresses that it knows
  // Of a manager that reaches a leader:
  bool has_leader = false;
  std::string swarm;
  std::string token;
  std::vector<SwarmEntry> entries;
  bool in_swarm() const { return state != State::kNone; }
  bool leads() const;
  const SwarmEntry* find(const std::string& id) const;
};

// The rules' numbers, and the rules themselves. A node never turns a rule off: the simulation does, to show that each
// is needed.
struct SwarmPolicy {
  Duration patience = std::chrono::seconds(60);
  Duration unlisted_limit = std::chrono::minutes(3);  // longer than a restored etcd believes in nodes that are gone
  Duration forming_patience = std::chrono::seconds(10);
  Duration stuck_limit = std::chrono::minutes(10);
  Duration gap = std::chrono::seconds(60);  // without a look for longer, waiting begins anew
  Duration drain_limit = std::chrono::minutes(4);
  Duration spot_limit = std::chrono::seconds(90);
  Duration reboot_limit = std::chrono::minutes(2);

  bool raise_generation_first = true;
  bool wait_for_managers = true;
  bool form_until_forced = true;
  bool wait_for_claims = true;
  bool tell_strays = true;
  bool count_members = true;
  bool keep_quorum = true;
  bool one_manager_an_address = true;
  bool leave_when_lost = true;
};

// Everything the decision looks at.
struct SwarmView {
  std::string me;
  std::string address;
  bool is_etcd = false;  // a node of the etcd group: its engine is to be a manager
  Leaving leaving = Leaving::kNo;

  bool docker_answers = false;
  Engine engine;
  std::optional<SwarmRecord> record;

  bool etcd_answers = false;
  std::optional<SwarmState> state;
  uint64_t revision = 0;         // of etcd, when the state was changed last
  std::vector<SwarmPeer> peers;  // all nodes in the registry, this one among them
  std::set<std::string> gone;    // instances of the etcd group that are gone for the grace period

  // How long it has been so, over looks that followed each other (SwarmMemory).
  Duration without_managers{0};   // no registered node is one
  Duration lost{0};               // my engine does not get into the swarm, or back to it
  Duration hopeless{0};           // no other manager is left
  Duration outnumbered{0};        // half or fewer of the managers can come back
  Duration stuck{0};              // all that can come back are there, and have no leader
  std::set<std::string> dead;     // entries that are not ready, and that nobody has claimed for the patience's time
  std::set<std::string> missing;  // instances whose entry has not been there for as long

  const SwarmPeer* find(const std::string& instance) const;
};

// Remembers since when each of these has been so, and writes it into a view. One for the life of an agent.
class SwarmMemory {
 public:
  void observe(const SwarmPolicy& policy, Duration now, SwarmView* view);

 private:
  std::map<std::string, Duration> since_;
  Duration last_{0};
};

struct SwarmStep {
  enum class Kind : uint8_t {
    kWait,    // nothing to do; `why` says for what
    kWrite,   // `state` into etcd, in the place of the one that was seen
    kRecord,  // `record` among the engine's data
    kInit,    // begin a swarm; then the record
    kForce,   // go on with this manager alone; then the record
    kJoin,    // as a worker, drained, by one of `addresses`; then the record
    kLeave,   // whatever the engine is in
    kRemove,  // `entry` from the list
    kChange,  // `entry`: its labels, availability and role
    kKeep,    // all is as it should be, and this node looks after the applications
  };
  Kind kind = Kind::kWait;
  std::string why;
  SwarmState state;
  SwarmRecord record;
  std::vector<std::string> addresses;
  SwarmEntry entry;
};

const char* to_string(SwarmStep::Kind kind);
const char* to_string(Leaving leaving);  // "scale-in"; empty for kNo

// The one next step.
SwarmStep decide(const SwarmPolicy& policy, const SwarmView& view);

// The keeper's part of it, on the node whose engine leads (swarm_keeper.cpp).
SwarmStep keep(const SwarmPolicy& policy, const SwarmView& view);

// The node whose engine has that entry, by what it says itself.
const SwarmPeer* owner_of(const SwarmView& view, const SwarmEntry& entry);
// Whether that node claims an entry that the leader's list does not have.
bool lacks_entry(const SwarmView& view, const SwarmPeer& peer);

// The managers that the state should list: those of raft as the leader knows them, else those that my engine knows.
std::map<std::string, std::string> managers_of(const SwarmView& view);

}  // namespace terrace::node
