// Lets a proxy hold the requests of the routes that the swarm leader names, while a deploy replaces their only tasks.
// It switches kHoldServer at run time, because a reload would end all WebSockets an hour later.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/network.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class RequestHolds {
 public:
  struct Parts {
    Loop& loop;
    Network& network;
    DockerEngine& docker;
    EtcdClient& etcd;
    std::function<std::vector<std::string>()> endpoints;  // returns the current etcd endpoints
    Log& log;
    std::string container;
    std::function<bool()> has_proxy;  // returns whether it responds
  };
  explicit RequestHolds(Parts parts) : parts_(std::move(parts)) {}

  // Runs passes for ever.
  Task<void> run();
  const std::set<std::string>& routes() const { return wanted_; }

 private:
  Task<Status<>> pass();
  Task<Status<>> switch_servers();
  Task<Result<std::string>> ask(std::string socket, std::string path, std::string form);

  Parts parts_;
  std::set<std::string> wanted_;
  Duration read_{0};  // monotonic: when etcd last answered
  // Monotonic: since when no route is wanted, and none was seen switched on.
  std::optional<Duration> idle_since_;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
