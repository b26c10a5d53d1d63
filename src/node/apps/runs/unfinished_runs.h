// Finds the runs that may still write. One that was stopped has ended in the book, but its task gets its grace period.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "docker/docker_view.h"
#include "records/apps/runs.h"

namespace terrace::node {

// Returns the names of the runs that have a task on a ready node, or can still get one.
std::set<std::string> live_runs(const docker::DockerView& docker);

// Returns the runs that are active or live, without those of the jobs on data.
std::vector<const Run*> unfinished_runs(const RunBook& book, const docker::DockerView& docker);

bool has_active_migration(const RunBook& book, const std::string& app);

}  // namespace terrace::node
