// What may change an application whose data is half restored. node/apps/data/job_stops.h owns that state.
#pragma once

#include <cstdint>
#include <string>

#include "records/apps/app_changes.h"
#include "records/data/data_jobs.h"

namespace terrace::node {

// Returns whether the accepted state has a deploy that was sent after the restore has failed.
bool is_deployed_since(const DesiredApp& accepted, int64_t since);
// Returns whether the application's rollouts give it no tasks.
bool stays_stopped(const AppStop& stop, const DesiredApp& accepted);
// Returns the rule by which the swarm leader drops its changes.
Refusal refusal_of(const std::string& app, const AppStop& stop);

}  // namespace terrace::node
