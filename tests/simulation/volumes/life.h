// The life of a generated application and its copy for staging: an operator's commands, and at any moment faults, and a
// rival who sends and cancels requests.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "simulation/volumes/model_leader.h"

namespace terrace::simulation {

struct LifeChaos {
  double fault_rate = 0;        // in each pass
  bool reports_volumes = true;  // the workers' agents are new
  double rival_rate = 0;        // in each pass
  double swap_loss_rate = 0;    // in each pass in which a restore replaces files: that node is terminated
};

class Life final : public Scenario {
 public:
  Life(uint64_t seed, LeaderPolicy policy, bool trace, void (*focus)(LifeChaos&) = nullptr);
  std::vector<std::string> run();

  std::map<std::string, int> successes;  // by command

 private:
  void tick();
  void terminate(const std::string& instance);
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

  LifeChaos chaos_;
  LeaderPolicy policy_;
  Judge judge_{*this};
  ModelSwarm swarm_{*this, judge_};
  RequestJudge requests_judge_{*this};
  ModelLeader leader_{*this, judge_, requests_judge_, swarm_, policy_};
  nlohmann::json project_;
  std::map<std::string, AppTarget> requested_;  // last, by application
  std::string error_;                           // of the last command
  std::set<std::string> removed_;               // the applications that no later request may have brought back
  int64_t sent_ = 0;
  int rivalries_ = 0;  // during the present command
  int ids_ = 10'000'000;
};

}  // namespace terrace::simulation
