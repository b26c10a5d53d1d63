// Tells by a task's state whether its node has failed to pull its image. The error's words change with the version.
// - Before Docker 29.7, the node rejects the task, and says that it lacks the image.
// - Since then it gives the pull's own error. After a time-out or a failed lookup, the task stays in "preparing".
//   The node never pulls for it again, but looks for the image every second.
// No state tells a failed pull from the rarer failures before a container exists, such as that of a mount.
#pragma once

#include "docker/swarm_task.h"
#include "records/apps/runs.h"

namespace terrace::node {

inline Preparation preparation_of(const SwarmTask& task) {
  if (task.state == TaskState::kPreparing && task.should_run() && !task.error.empty()) return Preparation::kStuck;
  // A manager also rejects a running task, if its node no longer meets the constraints.
  if (task.state == TaskState::kRejected && task.container_id.empty()) return Preparation::kRejected;
  return task.has_exited() && !task.is_ended_by_reboot ? Preparation::kDone : Preparation::kUnknown;
}

inline bool is_failed_pull(Preparation preparation) {
  return preparation == Preparation::kStuck || preparation == Preparation::kRejected;
}

}  // namespace terrace::node
