// Replaces the tasks that a restart of Docker has left without a name, so that no other task finds them. They have
// never been reachable, and Docker offers no other repair. Runs on the swarm leader.
#pragma once

#include <set>
#include <string>

#include "node/apps/history/history_keeper.h"
#include "node/apps/state/observed_state.h"

namespace terrace::node {

// Returns the full names of the services that have such a task.
std::set<std::string> services_without_names(const DockerView& docker, const WorkerReports& reports);

Task<Status<>> replace_nameless_tasks(DockerEngine& docker, const ObservedState& observed, HistoryKeeper& history,
                                      Duration now, Log& log);

// A rollout or a failed update keeps their services from being repaired.
void warn_of_nameless_tasks(const ObservedState& observed, AppsReport& report);

}  // namespace terrace::node
