// plan, apply, output and show for the stacks of a cluster directory.
#pragma once

#include "cli/context.h"
#include "cli/run/run_flags.h"
#include "cli/run/stacks/cluster_run.h"

namespace terrace::cli {

// Selects the stacks of a run and validates the operator's values. Prints the errors and returns false on failure.
bool choose_stacks(Context& context, ClusterAccess& access, ClusterRun& run, const RunFlags& flags,
                   const Arguments& names);

// Plan or apply the named stacks and their dependencies. No name selects the stacks that the cluster uses, and "all"
// every stack. apply_stacks() also runs destroy and refresh.
int plan_stacks(Context& context, const RunFlags& flags, const Arguments& names);
int apply_stacks(Context& context, const RunFlags& flags, const Arguments& names, Listing listing = Listing::kFull);
// Destroys the named stacks, after the stacks that depend on them.
int take_down_stacks(Context& context, const RunFlags& flags, const Arguments& names, Listing listing);
// Rolls a role whose roll was approved with a plan. Asks only if that deletes volumes.
int roll_after_apply(Context& context, const std::string& role, cluster::Consent consent);
// Rebuilds lost states from the objects that exist in AWS.
int import_stacks(Context& context, const RunFlags& flags, const Arguments& names);
int output_stacks(Context& context, bool json, const Arguments& names);
int show_stacks(Context& context, bool json, const Arguments& names);

}  // namespace terrace::cli
