// Nodes that go, or reboot, give their tasks away first: each finds out by itself, and the swarm's keeper lets the
// groups of workers know when a node is empty. node/containers.cpp uses both.
#pragma once

#include <map>
#include <string>

#include "aws/client.h"
#include "base/log.h"
#include "node/runtime/instance_metadata.h"
#include "node/swarm/docker_engine.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

// What instance metadata tell of this instance's end.
Task<Leaving> end_of_instance(InstanceMetadata& metadata);

// Whether no task of a service runs on this node.
Task<bool> is_empty(DockerEngine& docker);

// The keeper's part. The nodes of etcd let themselves go.
class Departures {
 public:
  Departures(aws::Client& client, InstanceMetadata& metadata, const Clock& clock, DockerEngine& docker,
             std::string cluster, Log& log)
      : client_(client), metadata_(metadata), clock_(clock), docker_(docker), cluster_(std::move(cluster)), log_(log) {}

  // Completes the lifecycle hooks of those that are empty, or have tried for long enough.
  Task<Status<std::string>> round(std::vector<SwarmPeer> peers);

 private:
  Task<Result<bool, std::string>> has_tasks(std::string entry);

  aws::Client& client_;
  InstanceMetadata& metadata_;
  const Clock& clock_;
  DockerEngine& docker_;
  std::string cluster_;
  Log& log_;
  std::map<std::string, Duration> since_;  // by instance; those that were let go have no time any more
  std::set<std::string> released_;
};

}  // namespace terrace::node
