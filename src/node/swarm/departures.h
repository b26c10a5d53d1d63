// Draining of nodes before a termination or reboot. Each node detects its own termination, and the swarm leader
// completes a worker's lifecycle hook once the worker is drained.
#pragma once

#include <map>
#include <string>

#include "aws/client.h"
#include "base/log.h"
#include "node/runtime/instance_metadata.h"
#include "node/swarm/docker_engine.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

// Returns the termination that instance metadata announces, or kNo.
Task<Leaving> termination_notice(InstanceMetadata& metadata);

// Returns whether no service task runs on this node.
Task<bool> is_empty(DockerEngine& docker);

// Releases drained workers. Runs on the swarm leader; etcd nodes complete their own lifecycle hooks.
class Departures {
 public:
  Departures(aws::Client& client, InstanceMetadata& metadata, const Clock& clock, DockerEngine& docker,
             std::string cluster, Log& log)
      : client_(client), metadata_(metadata), clock_(clock), docker_(docker), cluster_(std::move(cluster)), log_(log) {}

  // Completes the lifecycle hooks of nodes that are drained or have reached the drain timeout.
  Task<Status<std::string>> reconcile(std::vector<SwarmPeer> peers);

 private:
  Task<Result<bool, std::string>> has_tasks(std::string entry);

  aws::Client& client_;
  InstanceMetadata& metadata_;
  const Clock& clock_;
  DockerEngine& docker_;
  std::string cluster_;
  Log& log_;
  std::map<std::string, Duration> since_;  // when each unreleased instance began to leave
  std::set<std::string> released_;
};

}  // namespace terrace::node
