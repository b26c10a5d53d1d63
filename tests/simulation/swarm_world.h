// The world that the swarm's agents of a simulated cluster live in, on virtual time: engines with their raft, etcd's
// key and registry, the groups, the network between them, and what goes wrong. tests/simulation only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/random.h"
#include "node/swarm/swarm_agent.h"

namespace terrace::simulation {

// What the managers of a swarm share. A force makes another of it, and the managers of before keep the old one.
struct Raft {
  std::string swarm;
  std::set<std::string> members;                    // entries that are managers
  std::map<std::string, node::SwarmEntry> entries;  // as they are wanted; the leader adds how they are
  std::string leader;                               // an instance
  Duration elected{0};                              // when the leader can answer
  uint64_t version = 0;
};

// An engine's data on its disk.
struct EngineData {
  std::string node;
  std::shared_ptr<Raft> raft;  // null: it tries to join, and finds nobody
  bool manager = false;
  std::set<std::string> known;  // addresses of managers
  bool connected = false;       // since it started
};

struct SwarmMachine {
  std::string id;
  std::string address;
  std::string role;
  bool alive = true;  // the instance is there
  bool on = true;
  uint64_t life = 0;  // counts agents: one of an earlier life never acts again
  Duration started{0};
  Duration frozen_until{0};
  int side = 0;  // of a cut network; etcd is at 0
  std::optional<EngineData> data;
  std::optional<node::SwarmRecord> record;
  node::SwarmStanding standing;
  std::set<std::string> reachable;  // managers, as it was told last
  node::SwarmAgent* agent = nullptr;
};

// The rules of a scenario that the seed draws.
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
  bool snapshots = false;  // etcd goes back to one
  bool glitches = false;   // listings that lack a live instance
  bool departures = false;
  bool reboots = false;
  bool disasters = false;  // several managers at once
  bool early = false;      // faults begin before there is a swarm
  double pace = 1;         // how often faults come
  double crash_chance = 0.002;
  Duration calm = std::chrono::minutes(25);  // in which all must be well again
};

class SwarmWorld {
 public:
  // `focus` changes what the seed drew; null for nothing.
  SwarmWorld(uint64_t seed, node::SwarmPolicy policy, bool trace, void (*focus)(SwarmChaos&) = nullptr);
  ~SwarmWorld();
  // Runs the whole scenario; the sentences say which invariants did not hold.
  std::vector<std::string> run();
  int faults() const { return faults_; }
  int swarms() const { return swarms_; }
  int forces() const { return forces_; }

  // What the models of the effects use.
  Loop& loop() { return loop_; }
  Duration now() const { return clock_.monotonic(); }
  double draw() { return random_.uniform(); }
  int draw_below(int n) { return static_cast<int>(random_.next_u64() % static_cast<uint64_t>(n)); }
  Duration draw_duration(double from_s, double to_s);
  Task<void> travel(SwarmMachine& machine, uint64_t life);
  bool traces() const { return trace_; }
  void say(const std::string& what);

  // Docker (swarm_model.cpp).
  bool is_up(const SwarmMachine& machine) const;
  SwarmMachine* leader(Raft& raft);
  // The leader, where this manager reaches one.
  SwarmMachine* leader_for(const SwarmMachine& machine);
  node::Engine look(SwarmMachine& machine);
  Status<std::string> init(SwarmMachine& machine, bool force);
  Status<std::string> join(SwarmMachine& machine, const std::vector<std::string>& addresses, const std::string& token);
  void leave(SwarmMachine& machine);
  Status<std::string> change(SwarmMachine& machine, const node::SwarmEntry& entry);
  Status<std::string> remove(SwarmMachine& machine, const std::string& entry);

  // etcd and the group.
  bool etcd_answers(const SwarmMachine& machine) const { return machine.side == 0 && etcd_down_until_ <= now(); }
  node::SwarmRegistry::Look registry() const;
  bool write(SwarmMachine& machine, const node::SwarmState& state, uint64_t revision);
  void tell(SwarmMachine& machine);
  void renew(SwarmMachine& machine);
  node::GroupView listing() const;
  SwarmChaos chaos;

 private:
  struct Agent;
  struct Place {
    node::SwarmPeer peer;
    Duration until{0};
  };
  void draw_chaos();
  void violated(const std::string& what);
  SwarmMachine& launch(const std::string& role);
  void boot(SwarmMachine& machine);
  void switch_off(SwarmMachine& machine, Duration away);
  void terminate(SwarmMachine& machine);
  SwarmMachine* pick();
  SwarmMachine* machine_with(const std::string& entry);
  SwarmMachine* machine_at(const std::string& address);
  size_t count_returning(const Raft& raft) const;
  std::vector<std::shared_ptr<Raft>> rafts() const;
  void let_managers_work(const std::shared_ptr<Raft>& raft);
  void judge(const SwarmMachine& machine, const node::SwarmState& next);
  bool has_quorum(const Raft& raft, const SwarmMachine& from) const;

  Task<void> play();
  Task<void> heartbeat();
  Task<void> autoscale();
  Task<void> do_harm();
  Task<void> mend(SwarmMachine& machine, uint64_t life, Duration after);
  Task<void> depart(SwarmMachine& machine, uint64_t life, node::Leaving why);
  void harm();
  bool settled();
  std::string picture();

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SeededRandom random_;
  node::SwarmPolicy policy_;
  bool trace_;
  Event never_{loop_};
  bool over_ = false;
  bool calm_ = false;

  std::deque<SwarmMachine> machines_;
  std::deque<std::unique_ptr<Agent>> agents_;
  std::optional<node::SwarmState> state_;
  uint64_t revision_ = 0;
  uint64_t state_revision_ = 0;
  std::vector<std::pair<node::SwarmState, std::map<std::string, Place>>> snapshots_;
  std::map<std::string, Place> registry_;
  Duration etcd_down_until_{0};
  Duration glitch_until_{0};
  std::string glitch_;
  int next_instance_ = 1;
  int next_node_ = 1;
  int swarms_ = 0;
  int forces_ = 0;
  int faults_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace terrace::simulation
