// The world that the agents of a simulated group live in, on virtual time: etcd with its logs, terms and data disks,
// S3, the autoscaling group, the network between them, and what goes wrong. tests/simulation only.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/etcd/agent.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

using node::Cluster;
using node::GroupView;
using node::Instance;
using node::Policy;
using node::Record;

using Config = std::shared_ptr<const std::vector<Member>>;

// One entry of etcd's log: a write, a change of the members, or a new leader's first.
struct Entry {
  uint64_t term = 0;
  int write = -1;
  Config config;
};

// etcd's data on a disk.
struct Data {
  std::string token;
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  std::vector<Entry> log;
  uint64_t last_term() const { return log.empty() ? 0 : log.back().term; }
  Config config() const;
};

// One instance: its machine, disk, etcd and agent.
struct Machine {
  std::string id;
  std::string address;
  bool alive = true;
  Duration ended{0};
  std::string snapshot;  // that its data were last made from
  uint64_t life = 0;     // counts agents: an agent of an earlier life never acts again
  std::optional<Data> data;
  std::optional<Record> record;
  std::optional<Data> aside;
  bool running = false;
  bool kept = false;  // by a supervisor, which starts etcd again as `how` says
  node::EtcdStart how;
  bool privately = false;
  Duration running_since{0};
  Duration frozen_until{0};
  Duration slow_until{0};  // its disk
  Duration away_until{0};  // its disk
  int side = 0;            // of a cut network
  int authority = 0;       // whose certificates it shows and believes
  Duration skew{0};
  std::optional<Duration> held_until;  // by its lifecycle hook
  int management_calls = 0;
  int store_reads = 0;
  node::EtcdAgent* agent = nullptr;
};

// A scenario with one scripted event and no other fault, which checks times and costs (drills.h).
enum class Drill : uint8_t {
  kNone,
  kIdle,
  kTerminatedMember,
  kVanishedMember,
  kRestoreWithoutTheFirst,
  kAllTerminated,  // and again within six hours
  kPausedRestore,  // until EC2 has forgotten the instances
  kBadSnapshots,
  kFormerMember,    // that EC2 has forgotten
  kUnlistedMember,  // that is only cut off
  kSlowSuccessor,
  kStuckSuccessor,
  kNoSuccessor,
};

// The rules of a scenario that the seed draws.
struct Chaos {
  int size = 3;
  bool strict_reconfiguration = true;  // etcd's own check of quorum
  bool agent_crashes = false;
  bool reboots = false;
  bool terminations = false;
  bool departures = false;  // through the lifecycle hook
  bool deaths = false;      // of machines that the hook holds back all the same
  bool supervisor = false;  // starts an etcd again that has ended by itself
  bool wipes = false;
  bool freezes = false;
  bool slow_disks = false;
  bool absent_disks = false;  // that come back with their data
  bool cuts = false;
  bool store_outages = false;
  bool lost_answers = false;
  bool group_outages = false;
  bool stale_lists = false;
  bool glitches = false;  // listings that lack a live instance
  bool copied_disks = false;
  bool marker_losses = false;
  bool foreign_markers = false;  // of another cluster, in the place of this one's
  bool old_markers = false;      // an earlier version, put back
  bool broken_objects = false;   // with values of another type
  bool authorities = false;      // another certificate authority, which the nodes take one after the other
  bool resizes = false;
  bool disasters = false;    // a majority of the disks at once
  bool early = false;        // faults begin before there is a cluster
  bool silent_ec2 = false;   // it never says that an instance is terminated
  bool extinctions = false;  // all instances at once
  bool paused = false;       // auto-repair, all the time
  Drill drill = Drill::kNone;
};

// Turns all faults off, and chooses the group's size for `drill`.
void prepare(Chaos& chaos, Drill drill);

class World : public Scenario {
 public:
  // `focus` changes what the seed drew; null for nothing.
  World(uint64_t seed, Policy policy, bool trace, void (*focus)(Chaos&) = nullptr);
  ~World();

  // Runs the whole scenario; the sentences say which invariants did not hold.
  std::vector<std::string> run();
  int acknowledged() const { return acknowledged_total_; }
  int restores() const { return generation_ > 1 ? static_cast<int>(generation_ - 1) : 0; }

  // What the models of the effects use (effects.cpp).
  // One leg of an agent's request; never ends for an agent that was killed meanwhile.
  Task<void> travel(Machine& machine, uint64_t life);
  bool store_answers(const Machine& machine) const;
  bool has_no_disk(const Machine& machine) const { return machine.away_until > clock_.monotonic(); }

  // etcd (etcd_model.cpp).
  Machine* reach(const Machine& from, const std::string& endpoint);
  Machine* leader(const std::string& token, Machine& from);
  bool propose(Machine& via, Entry entry);
  Result<Cluster> members(Machine& via);
  Result<EtcdStatus> status(Machine& via);
  Result<uint64_t> add(Machine& caller, Machine& via, const std::string& address, bool as_learner);
  Status<> promote(Machine& caller, Machine& via, uint64_t member);
  Status<> move_leader(Machine& via, uint64_t member);
  Status<> remove(Machine& caller, Machine& via, uint64_t member);
  Status<> start(Machine& machine, const node::EtcdStart& how);
  void stop(Machine& machine);
  void snapshot(Machine& via);

  struct Lock {
    uint64_t lease = 0;
    Duration until{0};
  };
  std::map<std::string, Lock> locks;  // by token
  std::map<std::string, StoredObject> store;
  uint64_t etag = 0;
  std::vector<std::string> marker_versions;
  std::map<std::string, std::vector<Entry>> snapshots;
  std::set<std::string> damaged;     // snapshots that etcdutl refuses
  std::set<std::string> unloadable;  // those that etcd does not start on
  std::optional<GroupView> listing(const Machine& machine);
  bool shows_terminated(const Machine& asker, const std::string& instance);
  bool extend(Machine& machine);
  void release(Machine& machine);
  void cut_seed_off(Machine& seed);
  void write_marker(std::string content);
  void judge_marker(const std::string& content);
  bool runs_on(const Machine& machine) const { return !machine.data || !unloadable.contains(machine.snapshot); }
  void judge_loss(const Machine& machine);
  void make_restored(Machine& machine, const Record& record, const std::vector<Entry>& writes);
  Chaos chaos;

 private:
  struct Agent;
  void draw_chaos();
  Machine& launch();
  void boot(Machine& machine);
  void lose_data(Machine& machine);
  void terminate(Machine& machine);
  void die(Machine& machine);
  bool active(const Machine& machine) const;
  bool connected(const Machine& a, const Machine& b) const;
  bool intact(const std::string& token, uint64_t member) const;
  size_t count_intact(const std::string& token, const std::vector<Member>& members) const;
  void judge_change(const std::string& token, const std::vector<Member>& before, const std::vector<Member>& after);
  void replicate(Machine& leader, double chance);
  bool may_reconfigure(Machine& leader);
  bool has_quorum(const Machine& leader) const;
  Config newest_config(const std::string& token) const;
  Machine* pick();
  Machine* machine_of(const std::string& id);
  bool endangered(const Machine& victim) const;

  Task<void> play();
  Task<void> heartbeat();
  Task<void> clients();
  Task<void> autoscale();
  Task<void> do_harm();
  Task<void> operate();
  Task<void> live(Agent& agent);
  Task<void> mend(Machine& machine, uint64_t life, Duration after);
  void begin_termination(Instance& instance);
  Task<void> hold(Machine& machine);
  void request_restore();
  Task<void> close(Instance instance, Duration after);
  Task<void> forget(std::string instance, Duration after);
  Task<void> believe(Machine& machine, Duration after);
  void wipe(Machine& machine, Duration away);
  Task<void> lose_disk_and_leader();
  void freeze_seed();
  void harm();
  void break_object();
  bool mends_marker();
  bool has_reported_data() const;
  void begin_with_nothing();
  bool settled();
  void terminate_all();
  void pause_repairs(bool is_paused);
  std::string picture();

  Policy policy_;

  std::deque<Machine> machines_;
  std::deque<std::unique_ptr<Agent>> agents_;
  std::map<std::string, Machine*> leaders_;
  std::map<std::string, std::map<int, size_t>> acknowledged_;  // by token: the write and its index
  std::map<std::string, size_t> committed_;                    // by token: how many entries a quorum is known to have
  std::map<std::pair<std::string, uint64_t>, Duration> lost_;  // by token and member: when its data were
  int next_write_ = 0;
  int acknowledged_total_ = 0;
  uint64_t next_term_ = 1;
  uint64_t next_member_ = 1;
  uint64_t next_lease_ = 1;
  int next_instance_ = 1;
  uint64_t generation_ = 1;
  std::optional<Duration> recovered_;  // the last automatic restore
  std::set<std::string> committed_tokens_;
  std::set<std::string> shown_terminated_;
  bool is_paused_ = false;
  int authority_ = 0;
  Duration marker_wrong_since_{0};
  bool doomed_ = false;  // the data are lost and there is no snapshot

  GroupView group_;
  std::deque<std::pair<Duration, GroupView>> group_history_;
  Duration store_down_until_{0};
  Duration group_down_until_{0};
  Duration stale_until_{0};
  Duration glitch_until_{0};
  std::string glitch_;
  bool launches_ = true;
  Duration boot_time_{0};  // of new instances

  friend class Drills;
  friend class Effects;
};

}  // namespace terrace::simulation
