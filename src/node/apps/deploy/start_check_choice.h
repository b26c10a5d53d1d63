// Which services of a deploy get app/versions/start_checks.h: those that are new, or that change anyway.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/versions/defaults.h"
#include "docker/swarm_node.h"
#include "node/apps/tasks/worker_report.h"
#include "records/apps_report.h"

namespace terrace::node {

// Returns whether each node that may get a task has the probe, and a Docker that knows start_interval.
bool can_check_starts(const std::vector<SwarmNode>& nodes, const WorkerReports& reports);

// Sets the start checks of those that keep their image, and returns the others. `running` has the services that are at
// another version.
std::set<std::string> choose_start_checks(AppVersion& next, const Composition& composition,
                                          const std::map<std::string, const ReadVersion*>& running,
                                          const std::vector<ServiceView>& present, bool is_possible);

}  // namespace terrace::node
