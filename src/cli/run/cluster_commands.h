// The commands on the stacks of a cluster directory.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster_run.h"
#include "cli/run/run_flags.h"

namespace terrace::cli {

// Returns whether the directory has .tf or .tf.json files.
bool has_configuration(Context& context, const std::string& directory = ".");
// Returns whether the directory has a cluster.tfvars and a folder stacks/.
bool is_cluster_directory(Context& context);
// Prints that the working directory is not a cluster directory. Returns exit code 1.
int not_a_cluster(Context& context);

// Selects the stacks of a run and validates the operator's values. Prints the errors and returns false on failure.
bool choose_stacks(Context& context, const ClusterAccess& access, ClusterRun& run, const RunFlags& flags,
                   const Arguments& names);

// Returns the path of the agent's archive: next to terrace in a build, or in share/ in an installation. Returns an
// empty string if there is none.
std::string agent_archive(FileSystem& files);

// Returns the region from the environment, or us-west-2.
std::string default_region(const Environment& environment);

int new_command(Context& context, const Arguments& arguments);
// Plan or apply the named stacks and their dependencies. No name, or "all", selects every stack. apply_stacks() also
// runs destroy and refresh.
int plan_stacks(Context& context, const RunFlags& flags, const Arguments& names);
int apply_stacks(Context& context, const RunFlags& flags, const Arguments& names, Listing listing = Listing::kFull);
// Destroys the named stacks, after the stacks that depend on them. With `force`, also destroys protected objects.
int take_down_stacks(Context& context, RunFlags flags, const Arguments& names, Listing listing, bool force);
int output_stacks(Context& context, bool json, const Arguments& names);
int show_stacks(Context& context, bool json, const Arguments& names);

}  // namespace terrace::cli
