// Decides which services of a deploy are built, builds them, and puts their digests into the version.
#pragma once

#include <set>
#include <string>

#include "cluster/apps/deploy_plan.h"
#include "cluster/apps/project/buildx.h"

namespace terrace::cluster {

struct BuildOptions {
  bool builds_all = false;          // also the services whose image can be pulled
  std::set<std::string> platforms;  // empty for those of the workers
};

// Sets DeployPlan::builds.
Status<> choose_builds(Apps& apps, const Buildx& buildx, const BuildOptions& options, DeployPlan& plan);
// Until they are built, those services have the image that they run now. The application must be listed.
Status<> use_running_images(const Apps& apps, DeployPlan& plan);

// Changes nothing but the application's repository.
Status<> build_images(Apps& apps, const Buildx& buildx, const BuildOptions& options, DeployPlan& plan);

}  // namespace terrace::cluster
