// The life of a generated application and its copy for staging: an operator's commands, and at any moment faults, and a
// rival who sends and cancels requests.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "simulation/volumes/model_leader.h"

namespace terrace::simulation {

struct LifeChaos {
  double fault_rate = 0;                // in each pass
  bool reports_volumes = true;          // the workers' agents are new
  double rival_rate = 0;                // in each pass
  double swap_loss_rate = 0;            // in each pass in which a restore replaces files: that node is terminated
  std::optional<DiskChaos> disks = {};  // without it, a disk goes with its node
};

class Life final : public Scenario {
 public:
  Life(uint64_t seed, LeaderPolicy policy, bool trace, void (*focus)(LifeChaos&) = nullptr);
  std::vector<std::string> run();

  std::map<std::string, int> successes;  // by command

 private:
  struct Disks {
    explicit Disks(Life& life)
        : chaos(life.chaos_.disks.value()),
          judge(life, life.judge_),
          ec2(life, life.swarm_, judge, chaos),
          nodes(life, life.swarm_, ec2),
          leader(life, life.leader_, ec2, nodes, chaos, life.policy_.disks) {}
    DiskChaos chaos;
    DiskJudge judge;
    ModelEc2 ec2;
    ModelNodes nodes;
    DiskLeader leader;
  };

  void tick();
  void report_volumes();
  void terminate(const std::string& instance, bool shrinks = false);
  void suffer();
  void compete();
  void settle();
  void check_requests();
  int64_t sending_time();
  std::string send(const std::string& app, const std::string& action, AppChange change);
  std::string send(DataRequest request);
  void remove(const std::string& app);
  void take_command();
  bool note(const std::string& command, const std::string& error);
  // Runs one of the commands that a text names. Returns whether it names any.
  bool follow(const std::string& advice);
  void check_recovery(const std::string& app);

  bool roll_out(const std::string& command, const std::string& app, const AppTarget& target,
                std::set<std::string> empty = {});
  void check_paths(const std::string& app, const app::VolumeUsers& before, const std::set<std::string>& known);
  void deploy(const nlohmann::json& project);
  bool run_job(const std::string& command, DataRequest request);
  Result<DataRequest> restore_request(const AppBackup& backup, const std::string& app, const RestoreScope& scope);
  void restore(const AppBackup& backup, const std::string& app, const RestoreScope& scope);
  void delete_copy(const std::string& instance, const std::string& volume);
  void replace_worker();
  void recreate_cluster();

  // disk_life.cpp
  void add_disks();
  void advance_disks();
  std::string any_worker();
  void add_spare_worker();
  void check_disks();
  std::string send(DiskRequest request);
  bool await(const std::string& command, const std::string& request);
  void hand_disk_over(const std::string& instance);
  void recover_disk(const KeptDisk& disk);
  void take_disk_command();
  void tend_disks();
  void check_leftovers();

  LifeChaos chaos_;
  LeaderPolicy policy_;
  Judge judge_{*this};
  ModelSwarm swarm_{*this, judge_};
  RequestJudge requests_judge_{*this};
  ModelLeader leader_{*this, judge_, requests_judge_, swarm_, policy_};
  std::optional<Disks> disks_;
  nlohmann::json project_;
  std::map<std::string, AppTarget> requested_;  // last, by application
  std::string error_;                           // of the last command
  std::set<std::string> removed_;               // the applications that no later request may have brought back
  Mark imported_;                               // the external volume, as the operator has filled it
  int64_t sent_ = 0;
  int rivalries_ = 0;  // during the present command
  int ids_ = 10'000'000;
};

}  // namespace terrace::simulation
