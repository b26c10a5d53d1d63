// The commands on the stacks of a cluster directory.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster_run.h"
#include "cli/run/run_flags.h"

namespace terrace::cli {

// Has the directory files of a configuration?
bool has_configuration(Context& context, const std::string& directory = ".");
// True in a directory that has a cluster.tfvars and a folder stacks/.
bool is_cluster_directory(Context& context);
// Says that the working directory is none. Gives exit code 1.
int not_a_cluster(Context& context);

// Chooses the stacks of a run and checks the operator's values. False after an error was shown.
bool choose_stacks(Context& context, const ClusterAccess& access, ClusterRun& run, const RunFlags& flags,
                   const Arguments& names);

// The archive of terraced: next to the program where it was built, in share/ where it was installed. Empty where
// neither is.
std::string agent_archive(FileSystem& files);

// The region that the environment names, or us-west-2.
std::string default_region(const Environment& environment);

int new_command(Context& context, const Arguments& arguments);
// plan, and apply, destroy and refresh, of the named stacks (none, or "all": every one) with those they need.
int plan_stacks(Context& context, const RunFlags& flags, const Arguments& names);
int apply_stacks(Context& context, const RunFlags& flags, const Arguments& names, Listing listing = Listing::kFull);
// Destroys the named stacks after those that need them; with `force` also what is protected from deletion.
int take_down_stacks(Context& context, RunFlags flags, const Arguments& names, Listing listing, bool force);
int output_stacks(Context& context, bool json, const Arguments& names);
int show_stacks(Context& context, bool json, const Arguments& names);

}  // namespace terrace::cli
