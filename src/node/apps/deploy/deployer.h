// Performs the steps that node/apps/deploy/step.h decides: rollouts, rollbacks and removals, for one application at a
// time.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/loop.h"
#include "node/apps/deploy/deployment.h"
#include "node/apps/deploy/step.h"
#include "node/apps/state/desired_state.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/proxies.h"
#include "records/apps_report.h"
#include "records/data/data_jobs.h"

namespace terrace::node {

// What the order of the requests and the jobs on data allow in a pass.
struct DeployTurns {
  std::map<std::string, size_t> due;  // how many of an application's waiting changes
  std::set<std::string> deferred;     // these applications are left as they are
  AppStops stops;
};

class Deployer {
 public:
  // It calls `hurry` when a step has ended, and the next one need not wait for Docker.
  Deployer(const Clock& clock, TaskGroup& tasks, const AppDeployment::Parts& parts, DesiredState& desired,
           ObservedState& observed, std::function<void()> hurry)
      : clock_(clock),
        tasks_(tasks),
        client_(parts.client),
        store_(parts.store),
        docker_(parts.docker),
        stacks_(parts.stacks),
        deployment_(parts),
        volumes_(parts.volumes),
        desired_(desired),
        observed_(observed),
        log_(parts.log),
        hurry_(std::move(hurry)) {}

  // Starts the next step of one application, unless a step is running. The step continues in the background.
  // `runs` is null while the runs are unknown.
  Task<Status<>> reconcile(const RunBook* runs, DeployTurns turns, ProxyStates proxies);
  bool is_busy() const { return is_busy_; }
  // Returns why the last attempt at each application's deploy must be repeated. A cause may be empty.
  const std::map<std::string, std::string>& obstacles() const { return errors_; }
  // Adds why applications are left as they are.
  void add_to(AppsReport& report) const;

 private:
  Task<Result<std::string>> firing_alarm(std::string app);
  bool waits_for_pulls(const AppView& view, const AppStep& step);
  Task<bool> accept(std::string app, size_t count, AppStop stop);
  void note_networks_on_nodes(AppView& view);
  AppView view_of(const std::string& app, const RunBook* runs, const ProxyStates& proxies);
  Task<Status<>> start(std::string app, AppStep step, bool is_stopped);
  Task<void> run_in_background(Task<void> work);
  Task<void> keep_running_images(std::string app);
  Task<void> record_good_version(std::string app, std::string version);
  bool must_repeat(const std::string& app, const DeploymentError* error);
  Task<void> look_up(std::string app, DesiredApp desired);
  Task<void> mix(std::string app, AppRecord record);
  Task<void> deploy(std::string app, DesiredApp desired, AppRecord record, bool is_stopped);
  Task<void> prune(std::string app, AppRecord record);
  Task<void> remove(std::string app);
  Task<void> finish_removal(std::string app);
  const DesiredApp& accepted(const std::string& app) const { return desired_.apps().at(app).accepted; }
  int64_t now() const;
  bool has_lost_listing(const std::string& app) const;
  bool has_lost_record(const std::string& app) const;
  bool is_lost_site(const std::string& app) const;
  void note_missing_record(const std::string& app);
  std::string listing_of(const std::string& app) const;

  const Clock& clock_;
  TaskGroup& tasks_;
  aws::Client& client_;
  BucketStore& store_;
  DockerEngine& docker_;
  const StackSettings& stacks_;
  AppDeployment deployment_;
  const VolumeLedger& volumes_;
  DesiredState& desired_;
  ObservedState& observed_;
  Log& log_;
  std::function<void()> hurry_;
  WarnOnce warnings_{log_};
  std::map<std::string, std::string> errors_;  // of the attempts that are repeated, by application
  std::map<std::string, std::string> pinned_;  // the version that is known to have its images, by application
  std::map<std::string, std::string> marked_;  // the version that is known to be marked as run, by application
  // The request that was there when services without a record were first seen, by application.
  std::map<std::string, std::string> unrecorded_;
  std::string last_app_;  // applications take turns: the next pass starts after this one
  bool is_busy_ = false;
};

}  // namespace terrace::node
