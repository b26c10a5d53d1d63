// Checks that the states of a cluster directory are the current ones, before a run across stacks relies on them.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/plans.h"

namespace terrace::cli {

// Runs before the stacks `selected` are planned. Returns false after printing an error.
bool check_state_places(Context& context, ClusterAccess& access, const RunFlags& flags,
                        const std::vector<std::string>& selected);

// Returns false if the plans create objects that AWS already has and no state contains, or change objects
// from states that have moved elsewhere. The error is then in `diagnostics`, or has been printed.
bool creates_no_duplicates(Context& context, ClusterAccess& access, const cluster::Plans& plans,
                           Diagnostics& diagnostics);

}  // namespace terrace::cli
