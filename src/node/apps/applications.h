// The application controller, which runs on the swarm leader. Each pass reads the desired and the observed state,
// announces and checks the routes, manages databases, deploys, starts runs, backs up and moves data, keeps disks, keeps
// tasks with their volumes, rebalances, scales the workers, deletes old images, publishes the history and the
// status, samples the load, and sends messages.
#pragma once

#include <functional>
#include <string>

#include "node/apps/data/data_keeper.h"
#include "node/apps/deploy/deployer.h"
#include "node/apps/deploy/repository_sync.h"
#include "node/apps/disks/ec2_disks.h"
#include "node/apps/history/history_keeper.h"
#include "node/apps/image_expiry.h"
#include "node/apps/inbox/inbox.h"
#include "node/apps/log_responder.h"
#include "node/apps/node_databases.h"
#include "node/apps/output/output_relay.h"
#include "node/apps/placement/ending_keeper.h"
#include "node/apps/placement/gossip_watch.h"
#include "node/apps/placement/rebalancer.h"
#include "node/apps/placement/route_watch.h"
#include "node/apps/placement/volume_keeper.h"
#include "node/apps/placement/workers.h"
#include "node/apps/publisher.h"
#include "node/apps/registry/digest_responder.h"
#include "node/apps/registry/login_updater.h"
#include "node/apps/runs/run_keeper.h"
#include "node/apps/state/change_watch.h"
#include "node/apps/state/stack_settings_cache.h"
#include "node/apps/watch/load_keeper.h"
#include "node/apps/watch/messenger.h"
#include "node/database/database_keeper.h"
#include "node/etcd/cluster_groups.h"
#include "node/proxy/routes.h"
#include "node/runtime/activity.h"
#include "node/swarm/disk_nodes.h"

namespace terrace::node {

// Lives for one term of leadership (node/apps/leader_terms.h), and owns that term's controllers and their tasks.
class Applications {
 public:
  struct Parts {
    Loop& loop;
    Clock& clock;
    FileSystem& files;
    Random& random;
    Processes& processes;
    Network& network;
    aws::Client& client;
    BucketStore& store;
    EtcdClient& etcd;
    DockerEngine& docker;
    const Settings& settings;
    std::string root;  // of the node's file system
    Log& log;
    ClusterGroups* groups;  // neither is null
    Activity* activity;
    const BucketWatch& watch;
    std::function<std::string()> swarm = [] { return std::string(); };  // returns RunView::swarm
    std::function<void()> hurry = [] {};                                // asks for the next pass without a pause
    DiskNodes* disk_nodes = nullptr;
  };
  explicit Applications(const Parts& parts);

  // Runs one reconcile pass. Deployments continue in the background.
  Task<void> reconcile();
  // Returns whether a step of a deploy or of a database is running.
  bool is_busy() const { return deployer_.is_busy() || databases_.is_busy(); }
  // Waits for all background tasks. No pass may follow.
  Task<void> join() { return tasks_.join(); }
  // Returns whether the next pass has new work. Call it between the passes.
  Task<bool> has_new_work();
  // Returns the status as of the last pass.
  AppsReport report() const;

 private:
  Task<void> pass();
  // Runs one stage of a pass, and logs its error. Returns whether it succeeded.
  Task<bool> run_stage(const char* subject, Task<Status<>> stage);
  // The same for a stage that reads a record. An error that needs an operator goes into the report.
  Task<bool> run_reading_stage(const char* subject, Task<Status<>> stage);
  std::optional<DiskKeeper> disk_keeper(const Parts& parts);
  Task<void> keep_volumes();
  Task<void> change_applications(bool was_busy);
  Task<void> record_history();
  void add_unreadable(AppsReport& report) const;
  Task<Status<>> publish();
  Task<Status<>> announce_routes();
  Task<Status<>> announce_waits();
  Task<Status<>> add_maintenance(Routes& routes);
  ProxyStates proxies() const { return proxy_states(observed_.docker().nodes, observed_.reports(), routes_id_); }
  void reconcile_databases(bool was_deploying);

  const Clock& clock_;
  DockerEngine& docker_;
  Log& log_;
  EtcdClient& etcd_;
  std::string endpoint_;
  std::string container_network_;
  TaskGroup tasks_;
  StackSettingsCache stacks_;
  DesiredState desired_;
  ObservedState observed_;
  ChangeWatch changes_;
  HistoryKeeper history_;
  bool has_repository_;
  RepositorySync repository_;
  Ec2Disks ec2_;
  std::optional<DiskKeeper> disks_;
  VolumeKeeper volumes_;
  Deployer deployer_;
  LoginUpdater logins_;
  RunKeeper runs_;
  DataKeeper data_;
  Inbox inbox_;
  NodeDatabases database_effects_;
  DatabaseKeeper databases_;
  EndingKeeper endings_;
  Rebalancer rebalancer_;
  RouteWatch routes_;
  GossipWatch gossip_;
  WorkerGroup workers_;
  StatusPublisher publisher_;
  LogResponder logs_;
  OutputRelay output_;
  DigestResponder digests_;
  ImageExpiry images_;
  LoadKeeper load_;
  Messenger messenger_;
  WarnOnce warnings_;
  std::map<std::string, Error> unreadable_;   // by stage, in this pass
  std::string routes_id_;                     // of the routes that the proxies should have
  Duration quick_pass_at_ = Duration::max();  // monotonic: when a pass is due while a rollout is young
  bool has_records_ = false;                  // this pass has read them
};

}  // namespace terrace::node
