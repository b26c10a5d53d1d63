// Autoscaling decisions: pure functions of Docker's state. node/apps/placement/workers.h applies them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/apps/tasks/volumes.h"

namespace terrace::node {

// Returns nodes like the next one that the group would launch: without a worker to go by, one of each architecture.
std::vector<SwarmNode> possible_workers(const DockerView& docker);

// The number of additional workers needed by tasks that have been pending for a minute; 0 if none would help. `why`
// names one of their services and Docker's reason.
struct WorkerShortage {
  uint64_t workers = 0;
  std::string why;
};
WorkerShortage missing_workers(const DockerView& docker, Duration now);

// Returns the instance of the least loaded worker without `volumes` and runs, if the others have room for its tasks.
std::optional<std::string> spare_worker(const DockerView& docker, const NodeVolumes& volumes,
                                        const VolumePolicy& policy = {});

}  // namespace terrace::node
