// The swarm leader's pass. Every decision on volumes and jobs is the agent's own function. This class stands in for
// Docker's client, restic, and the phases of a rollout.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/apps/inbox/queue.h"
#include "node/apps/volumes/ledger.h"
#include "simulation/volumes/disk_leader.h"
#include "simulation/volumes/model_swarm.h"
#include "simulation/volumes/request_judge.h"

namespace terrace::simulation {

struct Snapshot {
  std::map<std::string, Mark> marks;           // by volume
  std::map<std::string, std::set<int>> lines;  // Judge::lines_of() at that time
};

// The mutations of the requests change what the leader does with the agent's decisions.
struct LeaderPolicy : node::VolumePolicy {
  bool await_turn = true;
  bool cancel_singly = true;
  bool stop_in_new_swarm = true;
  bool refuse_while_stopped = true;
  node::DiskPolicy disks;
};

class ModelLeader {
 public:
  ModelLeader(Scenario& scenario, Judge& judge, RequestJudge& requests_judge, ModelSwarm& swarm, LeaderPolicy policy);

  void pass();
  // Another node leads. It knows only the bucket, and the last one may not have stored its last step.
  void hand_over();
  node::RequestQueue queue() const;
  // Returns whether the request can still be cancelled.
  bool cancel(const PendingRequest& request);
  bool run(const docker::Service& service);

  node::DataView view() const;
  // Returns the warnings of `terrace status`.
  std::string warnings(const std::string& app) const;

  std::map<std::string, app::Composition> versions;
  AllChanges desired;
  AppRecords records;
  VolumeLedger ledger;
  DataBook book;
  app::AppBackups backups;
  std::map<std::string, Snapshot> snapshots;
  std::map<std::string, DataRequest> requests;
  double failure_rate = 0;      // of the runs on data
  DiskLeader* disks = nullptr;  // without it, a disk goes with its node

 private:
  using Progress = Result<std::optional<node::StepResult>>;

  // Returns false while the disk of a new place is not kept.
  bool store(VolumeLedger next);
  void accept(const std::string& app, size_t count, const AppStop& stop);
  void show_changes(const std::string& app);
  void begin_request(const std::string& app, const DesiredApp& wanted);
  void roll_out(const std::string& app, AppRecord& record);
  void fail_rollout(AppRecord& record, const std::string& why) const;
  void submit(const std::string& app, const AppRecord& record, const app::VolumeUsers& users);
  void label_nodes(const app::VolumeUsers& users, bool prunes);
  void hold_services();
  void take_steps();
  Progress take_step(DataJob& job);
  Progress change_request(const DataJob& job);
  void replace_files(const RestoredCopy& copy, Mark& mark);
  Progress take_run(const DataJob& job);

  Scenario& scenario_;
  Judge& judge_;
  RequestJudge& requests_judge_;
  ModelSwarm& swarm_;
  LeaderPolicy policy_;
  app::StackSettings stacks_;
  std::set<std::string> cancels_;  // the IDs of jobs
  node::Obstacles obstacles_;
  std::set<std::string> told_;  // the sentences about lost data
  bool is_new_ = false;
};

}  // namespace terrace::simulation
