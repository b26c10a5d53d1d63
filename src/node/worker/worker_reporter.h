// Keeps this node's WorkerReport current in etcd. Runs on every node of the swarm.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "node/apps/tasks/load.h"
#include "node/apps/tasks/worker_report.h"
#include "node/boot/disks.h"
#include "node/etcd/etcd_client.h"
#include "node/proxy/proxy.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"
#include "node/worker/data_disk.h"
#include "node/worker/exit_watch.h"
#include "node/worker/inventory.h"
#include "node/worker/port_check.h"

namespace terrace::node {

class OverlayKeeper;

class WorkerReporter {
 public:
  struct Parts {
    Loop& loop;
    DockerEngine& docker;
    EtcdClient& etcd;
    std::function<std::vector<std::string>()> endpoints;  // returns the current etcd endpoints
    const Proxy* proxy;                                   // null unless this is a worker
    FileSystem& files;
    Random& random;
    std::string root;  // of the node's file system
    Log& log;
    std::string instance;
    bool runs_tasks;  // etcd nodes do not
    std::function<VolumesDisk()> disk;
    std::string_view probe = {};  // for install_probe()
    const OverlayKeeper* overlay = nullptr;
  };
  explicit WorkerReporter(Parts parts) : parts_(std::move(parts)) {}

  // Runs passes for ever.
  Task<void> run();
  // Lets the next pass begin without a pause.
  void hurry() { next_pass_->set(); }

 private:
  Task<Status<>> read_proxy();
  Task<void> watch_volumes();
  Task<void> update_sizes();
  Task<Status<>> measure_volumes();
  Task<Status<>> measure_containers();
  Task<Status<>> list_volumes();
  Task<Status<>> list_networks();
  Task<void> follow_disk();
  Task<void> watch_traffic();
  Task<void> watch_load();
  Task<Status<>> measure_tasks();
  void measure_node();
  Task<Status<>> write();

  Parts parts_;
  WorkerReport report_;
  std::vector<Volume> volumes_;  // as last listed
  VolumesDisk followed_;
  std::shared_ptr<Event> next_pass_ = std::make_shared<Event>(parts_.loop);
  NodeDisks disks_{parts_.files, parts_.root};
  ExitWatch exits_{parts_.docker, parts_.loop.clock(), parts_.files, parts_.root};
  PortCheck ports_{parts_.docker, parts_.files};
  std::map<std::string, TaskSample> samples_;    // the last ones, by task
  std::map<std::string, uint64_t> layer_sizes_;  // by task
  std::optional<WorkerReport> written_;
  Duration written_at_{0};  // monotonic
  size_t endpoint_ = 0;     // advances after a failure
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
