// Before a node gives its disk away or reboots, it stops the tasks of finishing_services(), while all others serve on.
// Docker can only stop all tasks of a node, or those of a service on all nodes. Meanwhile the node is paused.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class TaskFinisher {
 public:
  struct Parts {
    Loop& loop;
    DockerEngine& docker;
    EtcdClient& etcd;
    std::function<std::vector<std::string>()> endpoints;  // returns the current etcd endpoints
    Log& log;
    std::function<void()> begun;  // is called when needs_pause() becomes true
  };
  explicit TaskFinisher(Parts parts) : parts_(std::move(parts)) {}

  // Returns whether the drain may begin. Call it every few seconds until the node has left.
  Task<bool> finish();
  // Returns how much longer than usual that drain may take.
  Duration time_for_rest() const { return attempt_ ? attempt_->rest : Duration{0}; }
  bool needs_pause() const { return attempt_ && attempt_->paused && is_current(); }

 private:
  struct Attempt {          // all times are monotonic
    Duration last_seen{0};  // of a call that could tell
    Duration last_call{0};
    std::optional<Duration> paused = {};
    std::set<std::string> stopped = {};  // containers
    bool is_done = false;
    Duration rest{0};
  };
  bool is_current() const;
  Task<Result<bool>> stop_tasks();
  Task<void> stop(std::string container, uint64_t seconds);

  Parts parts_;
  std::optional<Attempt> attempt_;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
