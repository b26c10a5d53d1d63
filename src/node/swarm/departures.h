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
// Returns whether a task runs on this node whose service is not global.
Task<Result<bool>> has_replicated_tasks(DockerEngine& docker);
// Returns whether the task of a run is running on this node.
Task<Result<bool>> has_runs(DockerEngine& docker);

// A worker that its group is terminating.
struct Departure {
  std::string instance;
  std::string role;
  std::vector<std::string> entries;  // its ready entries in Docker's list
};
std::vector<Departure> departures_in(const SwarmView& view);

// Releases drained workers. Runs on the swarm leader; etcd nodes complete their own lifecycle hooks.
class Departures {
 public:
  Departures(aws::Client& client, const Clock& clock, DockerEngine& docker, std::string cluster, Log& log)
      : client_(client), clock_(clock), docker_(docker), cluster_(std::move(cluster)), log_(log) {}

  // Completes the lifecycle hooks of nodes that are drained, or whose tasks have had their time. Extends the others.
  Task<Status<>> reconcile(std::vector<Departure> departures);

 private:
  Task<Result<std::optional<Duration>>> time_for_tasks(std::vector<std::string> entries);

  aws::Client& client_;
  const Clock& clock_;
  DockerEngine& docker_;
  std::string cluster_;
  Log& log_;
  struct Progress {
    Duration since{0};  // when the instance began to leave
    bool is_released = false;
    Duration next_release{0};
    Duration extended{0};
  };
  std::map<std::string, Progress> progress_;  // by instance
};

}  // namespace terrace::node
