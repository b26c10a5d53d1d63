// Brings the image to the node of a stuck task (node/apps/tasks/preparation.h), with pulls like those of a deploy. The
// task then starts by itself. Its service does not change, so no other task restarts. Runs on the swarm leader.
#pragma once

#include <string>
#include <vector>

#include "node/apps/registry/login_updater.h"
#include "records/apps_report.h"

namespace terrace::node {

struct StuckPullStep {
  struct Pull {
    std::string app;  // which decides on the login
    nlohmann::json spec;
  };
  std::vector<std::string> remove;  // the ids of the pulls that have failed, or that no task waits for
  std::vector<Pull> create;
};
// `now` is wall time.
StuckPullStep next_stuck_pull_step(const DockerView& docker, Duration now);

Task<Status<>> repeat_stuck_pulls(DockerEngine& engine, LoginUpdater& logins, StuckPullStep step);

// Gives each stuck run the error of its task, as a service's status has it.
void explain_stuck_runs(const DockerView& docker, AppsReport& report);

}  // namespace terrace::node
