// Keeps a project's files and variables from overwriting a secret that has come from elsewhere.
#pragma once

#include "cluster/apps/deploy_plan.h"

namespace terrace::cluster {

// Fails if the deploy would replace a stored value that no deploy has sent, or put an earlier value back over that of
// somebody else's deploy.
Status<> check_file_secrets(const Apps& apps, const DeployPlan& plan);

}  // namespace terrace::cluster
