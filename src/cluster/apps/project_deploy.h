// `terrace apps deploy` from the folder to the stored request: read, check, list, build, check again, request.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cluster/apps/app_listing.h"
#include "cluster/apps/deploy.h"
#include "cluster/apps/image_builds.h"

namespace terrace::cluster {

struct DeployOptions {
  using Step = std::function<Status<>()>;

  BuildOptions building;
  std::string pull;  // as in DesiredApp
  bool is_dry_run = false;
  bool repeats_remarks = false;  // also those that the last deploy has printed
  std::string commit;            // as in Origin
  // Lists the application. Empty if this command can't apply stacks.
  std::function<Status<>(const MissingListing&)> list;
  // Runs a step that Ctrl-C must end in order.
  std::function<Status<>(const Step& step)> with_signals;
};

struct ProjectDeploy {
  DeployPlan plan;
  std::optional<AppRequest> request = {};  // nullopt after a dry run
  std::string next_step = {};              // for the operator, once the application runs
};

Result<ProjectDeploy> deploy_project(const Host& host, Processes& processes, Apps& apps, const AppFolder& folder,
                                     const DeployOptions& options);

}  // namespace terrace::cluster
