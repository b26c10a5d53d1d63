// A simulated cluster for the swarm agents, on virtual time: engines with their raft, etcd's key and registry, the
// bucket, the groups, the network, and injected faults.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "node/swarm/swarm_agent.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

struct SimulatedService {
  nlohmann::json object;             // as GET /services has it
  std::vector<std::string> entries;  // the node of each task; empty while it is pending
};

// The log that a swarm's managers share. A forced new cluster copies it; the previous managers keep the original.
struct Raft {
  std::string swarm;
  std::set<std::string> members;                    // entries that are managers
  std::map<std::string, node::SwarmEntry> entries;  // desired state; the leader adds the status
  std::string leader;                               // an instance
  Duration elected{0};                              // when the leader starts to respond
  uint64_t version = 0;
  Duration heartbeat = std::chrono::seconds(5);
  std::map<std::string, SimulatedService> services;  // only in swarm_volumes.h
};

// An engine's data on its disk.
struct EngineData {
  std::string node;
  std::shared_ptr<Raft> raft;  // null while it tries to join and finds no manager
  bool manager = false;
  std::set<std::string> known;  // addresses of managers
  bool connected = false;       // since it started
};

// The requests of one node's swarm agent.
struct SwarmRequests {
  uint64_t passes = 0;
  uint64_t aws = 0;
  uint64_t etcd = 0;
  uint64_t keys = 0;  // that etcd returned
  uint64_t docker = 0;
  uint64_t agents = 0;  // to other nodes
};

// The load in a cluster of some size.
struct SwarmLoad {
  SwarmRequests leader;  // both in a steady minute
  SwarmRequests worker;
  SwarmRequests join;  // the leader's, while all workers join at once
  Duration join_time{0};
  SwarmRequests removal;  // the leader's, after all workers were terminated
  size_t state_bytes = 0;
};

struct SwarmMachine {
  std::string id;
  std::string address;
  std::string role;
  bool alive = true;  // the instance is not terminated
  bool on = true;
  bool is_departing = false;
  uint64_t incarnation = 0;  // counts agent starts; an earlier agent never acts again
  Duration started{0};
  Duration frozen_until{0};
  int side = 0;  // of a network partition; etcd is on side 0
  std::optional<EngineData> data;
  std::optional<SwarmRecord> record;
  SwarmStatus status;
  std::set<std::string> reachable;  // managers, as of its last poll
  node::SwarmAgent* agent = nullptr;
  uint64_t agent_incarnation = 0;
  SwarmRequests requests;
};

// The faults of a scenario, drawn from its seed.
struct SwarmChaos {
  int managers = 3;
  int workers = 2;
  bool agent_crashes = false;
  bool power_cuts = false;
  bool replacements = false;
  bool same_addresses = false;
  bool lost_disks = false;
  bool freezes = false;
  bool cuts = false;
  bool etcd_outages = false;
  bool snapshots = false;  // etcd is restored from one
  bool glitches = false;   // listings that lack a live instance
  bool departures = false;
  bool reboots = false;
  bool disasters = false;  // several managers at once
  bool early = false;      // faults begin before there is a swarm
  bool aws_outages = false;
  bool slow_terminations = false;  // EC2 never calls an instance terminated
  bool forger = false;             // a worker writes to etcd
  bool guarded = false;            // there is no other fault, so no task may be disturbed
  bool removed_entries = false;    // an operator removes a running worker from Docker's list
  double pace = 1;                 // relative fault rate
  double crash_chance = 0.002;
  Duration calm = std::chrono::minutes(25);  // time allowed for recovery
};

class SwarmWorld : public Scenario {
 public:
  // `focus` adjusts the faults that the seed drew; it may be null.
  SwarmWorld(uint64_t seed, node::SwarmPolicy policy, bool trace, void (*focus)(SwarmChaos&) = nullptr);
  virtual ~SwarmWorld();
  // Runs the scenario. Returns the violated invariants.
  std::vector<std::string> run();
  // Runs a scenario without faults instead, with so many workers.
  std::vector<std::string> measure(int workers, SwarmLoad* load);
  int swarms() const { return swarms_; }
  int forces() const { return forces_; }

  // Used by the simulated effects.
  Task<void> travel(SwarmMachine& machine, uint64_t incarnation);

  // Docker (swarm_model.cpp).
  bool is_up(const SwarmMachine& machine) const;
  SwarmMachine* leader(Raft& raft);
  // Returns the leader if this manager reaches one.
  SwarmMachine* leader_for(const SwarmMachine& machine);
  node::Engine poll(SwarmMachine& machine);
  Status<> init(SwarmMachine& machine, bool force);
  Status<> join(SwarmMachine& machine, const std::vector<std::string>& addresses, const std::string& token);
  void leave(SwarmMachine& machine);
  Status<> change(SwarmMachine& machine, const node::SwarmEntry& entry);
  Status<> remove(SwarmMachine& machine, const std::string& entry);

  // etcd, the agents and AWS.
  bool etcd_responds(const SwarmMachine& machine) const { return machine.side == 0 && etcd_down_until_ <= now(); }
  const node::SwarmRegistry::Key& key() const { return key_; }
  bool write_key(SwarmMachine& machine, const std::string& text, uint64_t revision);
  std::vector<node::SwarmPeer> registry() const;
  bool is_registry_too_large() const { return registry_too_large_until_ > now(); }
  void report(SwarmMachine& machine);
  void renew(SwarmMachine& machine);
  node::SwarmRegistry::Response ask(const SwarmMachine& from, const std::string& instance, const std::string& address);
  bool aws_responds(const SwarmMachine& machine) const { return machine.side == 0 && aws_down_until_ <= now(); }
  const std::optional<StoredObject>& object() const { return object_; }
  // `etag` is empty if the object must be missing.
  bool write_object(SwarmMachine& machine, const std::string& text, const std::string& etag);
  node::GroupListing listing() const;
  bool is_terminated(const std::string& instance) const;
  SwarmChaos chaos;

 protected:
  // The pass of the swarm's leader over the applications.
  virtual Task<void> reconcile_applications(SwarmMachine& machine, bool became_leader);

  struct Agent;
  struct Registration {
    node::SwarmPeer peer;
    Duration until{0};
    Duration checked{0};  // when its node last read it back
  };
  void draw_chaos();
  SwarmMachine& launch(const std::string& role);
  void boot(SwarmMachine& machine);
  void switch_off(SwarmMachine& machine, Duration downtime);
  void terminate(SwarmMachine& machine);
  SwarmMachine* pick();
  SwarmMachine* machine_with(const std::string& entry) const;
  SwarmMachine* machine_at(const std::string& address) const;
  size_t count_returning(const Raft& raft) const;
  std::vector<std::shared_ptr<Raft>> rafts() const;
  void apply_roles(const std::shared_ptr<Raft>& raft);
  void set_key(const std::string& text);  // deletes it if `text` is empty
  void accept_state(const SwarmMachine& machine, const std::string& text);
  void check_write(const SwarmMachine& machine, const SwarmState& next);
  void check_undisturbed(const SwarmMachine* machine, const std::string& event);
  bool has_quorum(const Raft& raft, const SwarmMachine& from) const;

  Task<void> play();
  Task<void> heartbeat();
  Task<void> autoscale();
  Task<void> inject_faults();
  Task<void> restart(SwarmMachine& machine, uint64_t incarnation, Duration after);
  Task<void> depart(SwarmMachine& machine, uint64_t incarnation, Leaving why);
  void inject_fault();
  bool settled();
  std::string describe();

  // swarm_forger.cpp
  Task<void> forge();
  void forge_key(const SwarmMachine& victim);
  void forge_entry(const SwarmMachine& victim);

  // swarm_scale.cpp
  Task<void> play_scale(int workers, SwarmLoad* load);
  Task<Duration> until_settled();

  node::SwarmPolicy policy_;

  std::deque<SwarmMachine> machines_;
  std::deque<std::unique_ptr<Agent>> agents_;
  std::map<std::string, SwarmMachine*> by_id_;
  std::map<std::string, SwarmMachine*> by_address_;  // the last one that had it
  std::map<std::string, SwarmMachine*> by_entry_;
  std::optional<SwarmState> state_;  // the last one that an agent decided on, wherever it is stored
  node::SwarmRegistry::Key key_;
  std::optional<StoredObject> object_;
  std::set<std::string> stored_texts_;  // all that the object has held
  uint64_t revision_ = 0;
  std::vector<std::pair<SwarmState, std::map<std::string, Registration>>> snapshots_;
  std::map<std::string, Registration> registry_;
  std::map<std::string, Registration> forged_;  // entries that the forger keeps writing
  bool is_guarded_ = false;                     // the swarm has formed, and no task may be disturbed from now on
  Duration registry_too_large_until_{0};
  Duration aws_down_until_{0};
  Duration etcd_down_until_{0};
  Duration glitch_until_{0};
  std::string glitch_;
  int next_instance_ = 1;
  int next_node_ = 1;
  int swarms_ = 0;
  int forces_ = 0;
};

}  // namespace terrace::simulation
