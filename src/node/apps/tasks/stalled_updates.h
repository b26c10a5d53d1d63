// Continues the updates that Docker leaves unfinished although no task has failed. Any change of the service does that.
// - A change of the swarm's leader can leave two tasks in one slot. If they need the same host port, one stays pending.
// - Docker pauses an update when it has itself stopped a new task: on a drained node, or as the second one of its slot.
//   It also does when a new task has done its work, or its node has left the swarm.
// - If Docker stops such a task while it is pending, the task never changes again, and the update waits for it forever.
// - Docker fills an empty slot only when the service changes. Two updates at once can each stop one task of a slot.
// - The scheduler forgets a pending task that it fails to place after any change of its service. That needs a new task.
#pragma once

#include <optional>
#include <string>

#include "base/log.h"
#include "node/apps/tasks/tasks.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Returns a service with such an update, and with a new label in its spec. `now` is wall time.
std::optional<Service> nudged_service(const DockerView& docker, Duration now);

Task<Status<>> repair_stalled_updates(DockerEngine& engine, const DockerView& docker, Duration now, Log& log);

}  // namespace terrace::node
