// Tells a cluster directory from a root module.
#pragma once

#include <string>

#include "cli/context.h"

namespace terrace::cli {

// Returns whether the directory has .tf or .tf.json files.
bool has_configuration(Context& context, const std::string& directory = ".");
// Returns whether the directory has a cluster.tfvars and a folder stacks/.
bool is_cluster_directory(Context& context, const std::string& directory = ".");
// Prints that the working directory is not a cluster directory. Returns exit code 1.
int not_a_cluster(Context& context);

// Names the TF_VAR_ variables that cluster.tfvars overrides, once, on standard error.
void warn_of_overridden_values(Context& context);

}  // namespace terrace::cli
