// A cluster whose nodes update their system. Each node runs the agent's reboot lock, its trial and its handling of the
// updater, and one leader keeps the locks. The updaters, etcd and the containers are imitated.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/updates/update_keeper.h"
#include "simulation/scenario.h"

namespace terrace::simulation {

// What a mutation takes from the agent.
struct UpdateRules {
  std::string ignored_command;
  bool keeps_failed_releases = true;
  bool keeps_attempts = true;
  bool keeps_owed_checks = true;
  bool resolves_names = true;
  bool ends_drains = true;
};

enum class UpdateEvent : uint8_t {
  kGoodRelease,
  kBadRelease,     // fails its trial
  kListedRelease,  // is known to be bad
  kHold,
  kResume,
  kPin,  // or its end
  kPowerCut,
  kAgentRestart,
  kUpdaterRestart,
  kOperatorReboot,
  kFailedFinalization,
  kCutOutput,
  kFailingStep,  // of a reboot
  kSession
};

struct UpdateChaos {
  bool is_flatcar = true;
  std::vector<UpdateEvent> events;  // drawn with equal chances
};

class UpdateWorld final : public Scenario {
 public:
  UpdateWorld(uint64_t seed, UpdateRules rules, bool trace, void (*focus)(UpdateChaos&) = nullptr);
  ~UpdateWorld();
  // Returns the violated invariants.
  std::vector<std::string> run();
  int updates() const { return updates_; }
  int failed_trials() const { return static_cast<int>(booted_bad_.size()); }

 private:
  struct Node;
  struct Agent;
  class Etcd;

  Task<void> live();
  Task<void> pass(Duration length);
  void tick(Node& node);
  bool is_quiet() const;
  void happen(UpdateEvent event);
  void publish(std::string release);
  void resume();
  void pin(const std::string& release);
  void stop_agent(Node& node, Duration length);
  void cut_power(Node& node);
  void judge_drain(Node& node);
  void judge_boot(const Node& node, const std::string& before);

  UpdateRules rules_;
  UpdateChaos chaos_;
  std::map<std::string, node::KeyValue> keys_;
  uint64_t revision_ = 0;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::unique_ptr<Agent>> agents_;  // also the stopped ones, whose tasks never go on
  std::unique_ptr<Etcd> leader_network_;
  std::unique_ptr<node::EtcdClient> leader_etcd_;
  TraceLog leader_log_{*this, "leader"};
  std::unique_ptr<node::UpdateKeeper> keeper_;

  std::string newest_;
  int releases_ = 0;
  std::map<std::string, std::string> bad_;                    // by release: the probe that it breaks
  std::set<std::pair<std::string, std::string>> booted_bad_;  // role and release
  std::optional<Duration> held_since_;
  std::optional<Duration> pinned_since_;
  std::string oldest_allowed_;  // the newest release at the end of the last hold
  int updates_ = 0;
};

}  // namespace terrace::simulation
