// `terrace apps check`: those checks of a deploy that need no cluster.
#pragma once

#include "cluster/apps/project/folder.h"
#include "cluster/values.h"

namespace terrace::cluster {

// `values` are those of the cluster's directory, or null. A rule that is certain to apply is an error, and one that
// depends on the cluster is a warning.
Result<LocalApp, AppProblem> check_project(const AppFolder& folder, const Variables& variables, const Values* values);

}  // namespace terrace::cluster
