// The old public tasks that may still get requests, because their Docker has not been seen to begin their stop. If it
// hangs, it lists them again when it goes on. So a rollout waits for them. These are pure functions.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "docker/docker_view.h"
#include "node/apps/tasks/worker_report.h"

namespace terrace::node {

// Returns the applications that have one, each with what its rollout tells the operator. That is empty for the first
// seconds. A node that is down counts while it may be alive: its instance is `registered`, or that is unknown. `now` is
// wall time.
std::map<std::string, std::string> apps_with_unstopped_tasks(const DockerView& docker, const WorkerReports& reports,
                                                             const std::optional<std::set<std::string>>& registered,
                                                             Duration now);

}  // namespace terrace::node
