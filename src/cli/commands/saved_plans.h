// `terrace apply FILE` and `terrace show FILE` for the saved plan of a cluster.
#pragma once

#include <string>
#include <string_view>

#include "cli/context.h"
#include "cli/run/run_flags.h"

namespace terrace::cli {

// Returns the error for an option of `apply FILE` that asks for something else than the plan does.
Diagnostics conflicting_option_error(const std::string& option);

// In a cluster directory, returns whether the argument is meant as a file, not as a stack.
bool names_file(Context& context, const std::string& argument);

// Applies the plan at `path` in the cluster directory that is the working directory.
int apply_cluster_plan(Context& context, const RunFlags& flags, const std::string& path);
// Prints the plan in `bytes`, which were read from `path`. Works in any directory.
int show_cluster_plan(Context& context, std::string_view bytes, const std::string& path, bool json);

}  // namespace terrace::cli
