// Replaces Docker's words for a failed task by its cause, if a node or a registry has told the cause.
#pragma once

#include "node/apps/tasks/tasks.h"
#include "node/apps/tasks/worker_report.h"

namespace terrace::node {

// The beginning of Docker's error for a container that it has created, and could not start.
inline constexpr const char* kStartError = "starting container failed";
// What a node reports of a container for which has_ended_with_node() holds. It is the code for that in a
// WorkerReport, also in those of 0.4.0.
inline constexpr const char* kEndedWithNode = "its node has restarted";

// Returns whether an inspected container was still running when its node went down. `booted` is from boot_time().
bool has_ended_with_node(const nlohmann::json& container, Duration booted);

// Returns whether Docker has stopped a task for its health check.
bool is_ended_by_check(const SwarmTask& task);

// Changes the errors of the tasks, adds what their nodes report, and sets DockerView::awaiting_causes. `now` is wall
// time.
void explain_tasks(DockerView& docker, const WorkerReports& reports, Duration now);

}  // namespace terrace::node
