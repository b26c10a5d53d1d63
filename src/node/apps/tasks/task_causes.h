// Replaces Docker's words for a failed task by its cause, if a node or a registry has told the cause.
#pragma once

#include "node/apps/tasks/tasks.h"
#include "node/apps/tasks/worker_report.h"

namespace terrace::node {

// The label of a service with what its registry said in place of serving its image.
inline constexpr const char* kRegistryErrorLabel = "terrace.registry-error";

// Changes the errors of the tasks, and sets DockerView::awaiting_causes. `now` is wall time.
void explain_tasks(DockerView& docker, const WorkerReports& reports, Duration now);

}  // namespace terrace::node
