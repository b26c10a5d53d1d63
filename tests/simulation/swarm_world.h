// A simulated cluster for the swarm agents, on virtual time: engines with their raft, etcd's key and registry, the
// groups, the network, and injected faults.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/swarm/swarm_agent.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

// The log that a swarm's managers share. A forced new cluster copies it; the previous managers keep the original.
struct Raft {
  std::string swarm;
  std::set<std::string> members;                    // entries that are managers
  std::map<std::string, node::SwarmEntry> entries;  // desired state; the leader adds the status
  std::string leader;                               // an instance
  Duration elected{0};                              // when the leader starts to respond
  uint64_t version = 0;
};

// An engine's data on its disk.
struct EngineData {
  std::string node;
  std::shared_ptr<Raft> raft;  // null while it tries to join and finds no manager
  bool manager = false;
  std::set<std::string> known;  // addresses of managers
  bool connected = false;       // since it started
};

struct SwarmMachine {
  std::string id;
  std::string address;
  std::string role;
  bool alive = true;  // the instance is not terminated
  bool on = true;
  uint64_t incarnation = 0;  // counts agent starts; an earlier agent never acts again
  Duration started{0};
  Duration frozen_until{0};
  int side = 0;  // of a network partition; etcd is on side 0
  std::optional<EngineData> data;
  std::optional<node::SwarmRecord> record;
  node::SwarmStatus status;
  std::set<std::string> reachable;  // managers, as of its last poll
  node::SwarmAgent* agent = nullptr;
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
  double pace = 1;         // relative fault rate
  double crash_chance = 0.002;
  Duration calm = std::chrono::minutes(25);  // time allowed for recovery
};

class SwarmWorld : public Scenario {
 public:
  // `focus` adjusts the faults that the seed drew; it may be null.
  SwarmWorld(uint64_t seed, node::SwarmPolicy policy, bool trace, void (*focus)(SwarmChaos&) = nullptr);
  ~SwarmWorld();
  // Runs the scenario. Returns the violated invariants.
  std::vector<std::string> run();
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
  Status<std::string> init(SwarmMachine& machine, bool force);
  Status<std::string> join(SwarmMachine& machine, const std::vector<std::string>& addresses, const std::string& token);
  void leave(SwarmMachine& machine);
  Status<std::string> change(SwarmMachine& machine, const node::SwarmEntry& entry);
  Status<std::string> remove(SwarmMachine& machine, const std::string& entry);

  // etcd and the group.
  bool etcd_responds(const SwarmMachine& machine) const { return machine.side == 0 && etcd_down_until_ <= now(); }
  node::SwarmRegistry::Contents registry() const;
  bool write(SwarmMachine& machine, const node::SwarmState& state, uint64_t revision);
  void report(SwarmMachine& machine);
  void renew(SwarmMachine& machine);
  node::GroupView listing() const;
  SwarmChaos chaos;

 private:
  struct Agent;
  struct Registration {
    node::SwarmPeer peer;
    Duration until{0};
  };
  void draw_chaos();
  SwarmMachine& launch(const std::string& role);
  void boot(SwarmMachine& machine);
  void switch_off(SwarmMachine& machine, Duration downtime);
  void terminate(SwarmMachine& machine);
  SwarmMachine* pick();
  SwarmMachine* machine_with(const std::string& entry);
  SwarmMachine* machine_at(const std::string& address);
  size_t count_returning(const Raft& raft) const;
  std::vector<std::shared_ptr<Raft>> rafts() const;
  void apply_roles(const std::shared_ptr<Raft>& raft);
  void check_write(const SwarmMachine& machine, const node::SwarmState& next);
  bool has_quorum(const Raft& raft, const SwarmMachine& from) const;

  Task<void> play();
  Task<void> heartbeat();
  Task<void> autoscale();
  Task<void> inject_faults();
  Task<void> restart(SwarmMachine& machine, uint64_t incarnation, Duration after);
  Task<void> depart(SwarmMachine& machine, uint64_t incarnation, node::Leaving why);
  void inject_fault();
  bool settled();
  std::string describe();

  node::SwarmPolicy policy_;

  std::deque<SwarmMachine> machines_;
  std::deque<std::unique_ptr<Agent>> agents_;
  std::optional<node::SwarmState> state_;
  uint64_t revision_ = 0;
  uint64_t state_revision_ = 0;
  std::vector<std::pair<node::SwarmState, std::map<std::string, Registration>>> snapshots_;
  std::map<std::string, Registration> registry_;
  Duration etcd_down_until_{0};
  Duration glitch_until_{0};
  std::string glitch_;
  int next_instance_ = 1;
  int next_node_ = 1;
  int swarms_ = 0;
  int forces_ = 0;
};

}  // namespace terrace::simulation
