// Keeps this node's WorkerReport current in etcd. Runs on workers and admiral nodes.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "node/apps/tasks/worker_report.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class WorkerReporter {
 public:
  struct Parts {
    Loop& loop;
    DockerEngine& docker;
    EtcdClient& etcd;
    std::function<std::vector<std::string>()> endpoints;  // returns the current etcd endpoints
    std::function<std::set<std::string>()> unserved;      // returns WorkerReport::unserved
    Log& log;
    std::string instance;
  };
  explicit WorkerReporter(Parts parts) : parts_(std::move(parts)) {}

  // Runs passes for ever.
  Task<void> run();

 private:
  Task<Status<>> read_exits();
  Task<void> watch_volumes();
  Task<Status<>> measure_volumes();
  Task<Status<>> write();

  Parts parts_;
  WorkerReport report_;
  std::optional<WorkerReport> written_;
  Duration written_at_{0};  // monotonic
  size_t endpoint_ = 0;     // advances after a failure
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
