// The tasks that take their stop_grace_period, and the services that stop before the others. These are pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "docker/docker_view.h"
#include "node/apps/tasks/worker_report.h"
#include "records/apps_report.h"

namespace terrace::node {

// The swarm leader lists finishing_services() here, as a JSON object with seconds.
inline constexpr const char* kFinishingKey = "terrace/finishing";
inline constexpr const char* kOtherServices = "*";

// Docker deletes the task of a replica that is scaled away as soon as its service changes again, also while it still
// stops. This keeps such a task of `before` as long as its node reports it, and for no longer than its stop can take.
void keep_deleted_tasks(DockerView& docker, const std::vector<SwarmTask>& before, const WorkerReports& reports,
                        Duration now);

// Returns the tasks that a command waits for, by application. `now` is wall time.
std::map<std::string, std::vector<StoppingTask>> stopping_tasks(const DockerView& docker, Duration now);

// Returns how long a node waits for each service with kFinishesLabel, by its full name. kOtherServices has the longest
// time of the rest, if a usual drain is too short for it.
std::map<std::string, Duration> finishing_services(const std::vector<Service>& services);
// Returns how long a node may wait for the two groups.
Duration longest_finish(const std::vector<Service>& services);

}  // namespace terrace::node
