// Implements SwarmRegistry with etcd's API, and with the page that each agent serves.
#pragma once

#include <functional>

#include "node/swarm/machines.h"
#include "node/swarm/swarm_registry.h"

namespace terrace::node {

class EtcdSwarmRegistry final : public SwarmRegistry {
 public:
  // `endpoints` returns the current etcd endpoints.
  EtcdSwarmRegistry(EtcdClient& etcd, Network& network, Registration& registration,
                    std::function<std::vector<std::string>()> endpoints)
      : etcd_(etcd), network_(network), registration_(registration), endpoints_(std::move(endpoints)) {}

  Task<Result<Key>> read_key() override;
  Task<Result<bool>> write_key(std::string text, uint64_t revision) override;
  Task<Result<std::vector<SwarmPeer>>> nodes() override;
  Task<Status<>> report(SwarmStatus status) override { return registration_.report(std::move(status)); }
  Task<Response> ask(std::string instance, std::string address) override;

 private:
  EtcdClient& etcd_;
  Network& network_;
  Registration& registration_;
  std::function<std::vector<std::string>()> endpoints_;
};

}  // namespace terrace::node
