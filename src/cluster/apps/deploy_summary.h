// What a deploy tells about its files: the remarks on them, and how they differ from the running version.
#pragma once

#include <set>
#include <string>

#include "cluster/apps/deploy_plan.h"

namespace terrace::cluster {

// Reports the warnings of a project, and then its notes and translations as one group. Only counts those whose hashes
// are `known`. Returns the hashes of all.
std::set<std::string> report_remarks(Reporter& reporter, const app::AppPackage& package,
                                     const std::set<std::string>& known = {});

// Names the services and their settings, the volumes, configs, networks and secrets that change. Shows no value.
void report_changes(Reporter& reporter, const DeployPlan& plan);

}  // namespace terrace::cluster
