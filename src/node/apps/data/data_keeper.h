// Takes the steps of the jobs in node/apps/data/data_jobs.h: backups, restores, moves and deletions of volumes. Runs on
// the swarm leader.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "node/apps/data/backup_index.h"
#include "node/apps/data/data_access.h"
#include "node/apps/data/scratch_databases.h"
#include "node/apps/placement/volume_keeper.h"
#include "node/apps/runs/run_keeper.h"
#include "node/apps/state/desired_state.h"
#include "node/apps/state/stack_settings_cache.h"

namespace terrace::node {

// What the operators have asked for. See begin_jobs() and cancel_job().
struct JobRequests {
  DataRequests jobs;
  std::set<std::string> deferred;
  std::map<std::string, std::string> cancelled;  // who has asked for that, by ID
};

class DataKeeper final : public DataRuns {
 public:
  struct Parts {
    Loop& loop;
    TaskGroup& tasks;
    Random& random;
    aws::Client& client;
    BucketStore& store;
    DockerEngine& docker;
    const Settings& settings;
    const StackSettingsCache& stacks;
    const ObservedState& observed;
    DesiredState& desired;
    VolumeKeeper& volumes;
    RunKeeper& runs;
    Log& log;
    std::function<void()> hurry;  // asks for the next pass without a pause
    Processes& processes;
    std::string docker_socket;
  };
  explicit DataKeeper(Parts parts) : parts_(std::move(parts)) {}

  // Reads the book, unless it is cached.
  Task<Status<>> load() { return book_.load(); }
  // Takes at most one step of each job. The book, the runs, the ledger and the settings must be loaded.
  Task<Status<>> reconcile(bool is_deploying, JobRequests requests);

  bool is_loaded() const { return book_.is_loaded(); }
  const DataBook& book() const { return book_.value(); }
  // Returns VolumeView::backups.
  const AppBackups* backups() const;
  void add_to(AppsReport& report) const;

  std::optional<std::vector<Run>> wanted_runs() const override;
  AppStops stops() const override;
  std::set<std::string> held_apps() const;
  // Returns whether an application may be removed with its database, so that none must be created for it.
  bool may_have_dropped(const std::string& app) const;
  Task<Result<nlohmann::json>> spec_of(Run run) override;

 private:
  using Progress = Result<std::optional<StepResult>>;  // nullopt while the step goes on

  DataView view() const;
  const Run* booked_run(const DataJob& job) const;
  Task<Status<>> write(DataBook next);
  Task<Status<>> stop_and_start_services();
  Task<Status<>> remove_secrets();

  // A step fails with kConflict if it is to be tried again, and with kInterrupted if its run is lost.
  Task<Progress> take_step(DataJob& job, bool is_deploying);
  Progress hold(DataJob& job, bool is_deploying) const;
  bool has_stopped(const DataJob& job) const;
  Progress follow_run(const DataJob& job);
  Task<Progress> change_ledger(DataJob job);
  Task<Progress> change_request(DataJob job);
  Task<Progress> drop_database(DataJob job);
  // Starts `work` at the first call for the job's present attempt, and returns its outcome once it has one.
  Progress in_background(const DataJob& job, const std::function<Task<Result<StepResult>>()>& work);
  Task<Result<StepResult>> prepare(std::string app, std::string bucket, bool checks);
  Task<Result<StepResult>> record(AppBackup backup, std::string bucket);
  Task<Result<StepResult>> expire(std::string app, std::set<std::string> ids, std::string bucket);

  Parts parts_;
  CachedRecord<DataBook> book_{parts_.store, kDataBook};
  BackupIndex index_{parts_.loop.clock(), parts_.tasks, parts_.client};
  DataAccess access_{parts_.client, parts_.docker, parts_.settings};
  ScratchDatabases scratch_{parts_.client, parts_.processes, parts_.random, parts_.settings, parts_.docker_socket};
  bool may_have_secrets_ = false;
  std::map<std::string, std::shared_ptr<Progress>> background_;  // by the ID of the step's run
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
