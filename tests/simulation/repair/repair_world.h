// A cluster whose nodes fail, with models of what auto-repair sees: the groups, etcd's leader, the swarm and the
// bucket.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/repair/repairer.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

struct RepairRules : node::RepairPolicy {
  bool conditional_writes = true;
};

enum class NodeFault : uint8_t {
  kNone,
  kDead,
  kAgentDead,
  kDisk,
  kCutOff,  // from etcd's leader only. A worker's registry entry is deleted, too
  kErased,  // another worker deletes its registry entry, while its Docker is down
  kDockerDown,
  kRebooting,
};

enum class RepairEvent : uint8_t {
  kFault,
  kVolume,
  kOutage,
  kElection,
  kAgentRestart,
  kFreeze,
  kBadImage,
  kPause,
  kResume,
  kRoll,
  kRestore,
  kSuspension,
  kDenial,
  kTermination,
  kKeptDisk,  // a volume on one, now and then with a folder outside of it
  kHandover,
  kUnreadableBook,
};

// What goes wrong in a scenario. By default, the seed chooses.
struct RepairChaos {
  int members = 3;
  int workers = 3;
  bool has_swarm = true;
  double old_agents = 0;  // the share of etcd nodes that have no auto-repair
  double pace = 1;
  std::vector<NodeFault> faults;
  std::vector<RepairEvent> events;
};

struct RepairMachine {
  std::string id;
  std::string role;
  std::string zone;
  Duration launched{0};
  Duration booted{0};  // never, with a bad image
  std::optional<Duration> terminating_since;
  bool is_marked = false;

  NodeFault fault = NodeFault::kNone;
  Duration fault_from{0};  // a rebooting node holds its lock before that
  Duration fault_until{0};
  Duration frozen_until{0};
  bool has_data = false;    // on its data disk
  bool has_folder = false;  // on another disk
  bool is_kept = false;     // its data disk
  bool has_given_disk = false;
  bool is_old = false;
  uint64_t incarnation = 0;

  bool has_run = false;  // it has a certificate, and votes if it is a member
  std::optional<Duration> last_ready;
  std::optional<Duration> last_steady;          // when it had last been working for some minutes
  std::map<std::string, Duration> protections;  // why it must not be replaced, and since when

  bool is_member() const { return role == "etcd"; }
};

class RepairWorld final : public Scenario {
 public:
  RepairWorld(uint64_t seed, RepairRules rules, bool trace, void (*focus)(RepairChaos&) = nullptr);
  ~RepairWorld();

  // Returns the violated invariants.
  std::vector<std::string> run();
  int replacements() const { return replacements_; }

 private:
  class Agent;

  Task<void> play();
  void tick();
  void run_groups();
  void elect();
  void launch(const std::string& role);
  void start_agent(RepairMachine& machine);
  void inject(RepairEvent event);
  void break_node(RepairMachine& machine, NodeFault fault, Duration after);
  void edit_record(const std::function<void(RepairRecord&)>& edit);
  RepairRecord record() const;
  DiskBook book() const;
  void begin_handover(RepairMachine& giver, Duration until);
  void end_handover();
  bool has_data_at_risk(const RepairMachine& machine) const;

  bool has(const RepairMachine& machine, NodeFault fault) const;
  bool is_in_outage(const RepairMachine& machine) const;
  bool is_up(const RepairMachine& machine) const;
  bool works(const RepairMachine& machine) const;
  bool runs_docker(const RepairMachine& machine) const;
  bool is_in_swarm(const RepairMachine& machine) const;
  int count(const std::function<bool(const RepairMachine&)>& condition) const;
  int voters() const;
  bool swarm_has_quorum() const;
  RepairMachine* find(const std::string& id) const;

  std::vector<std::string> protections_of(const RepairMachine& machine) const;
  void mark(const std::string& id);
  void check_the_end();

  RepairRules rules_;
  RepairChaos chaos_;
  std::deque<RepairMachine> all_;
  std::vector<RepairMachine*> machines_;  // those that their groups list
  std::vector<std::unique_ptr<Agent>> agents_;
  const RepairMachine* leader_ = nullptr;

  std::string object_;  // the record in the bucket; empty if there is none
  int etag_ = 0;
  Duration last_request_{0};  // to the bucket
  Duration last_failure_{0};  // of any node

  RepairMachine* giver_ = nullptr;  // of the present handover
  RepairMachine* taker_ = nullptr;
  Duration handover_until_{0}, unreadable_until_{0};

  std::string outage_;  // a zone or a role
  std::string paused_;  // an instance, or all
  Duration outage_until_{0}, bad_image_until_{0}, roll_until_{0}, restore_until_{0}, suspended_until_{0},
      denied_until_{0};
  std::map<std::string, Duration> awaited_;  // by role: the last mark, until a new node works or an operator resumes
  int replacements_ = 0;
};

}  // namespace terrace::simulation
