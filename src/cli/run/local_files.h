// The files of a cluster directory that git ignores, and that only one operator's machine may have.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "cli/run/run_flags.h"

namespace terrace::cli {

// Runs before the stacks `selected` are planned. Returns false after printing an error.
bool check_local_files(Context& context, ClusterAccess& access, const RunFlags& flags,
                       const std::vector<std::string>& selected);

// Runs after a successful apply. `access` still has the states from before it. Returns false after printing an error.
bool share_local_files(Context& context, ClusterAccess& access, const RunFlags& flags,
                       const std::vector<std::string>& selected);

}  // namespace terrace::cli
