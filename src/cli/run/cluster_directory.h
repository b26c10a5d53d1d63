// Tells a cluster directory from a root module.
#pragma once

#include <string>

#include "cli/context.h"
#include "cluster/cluster_directory.h"

namespace terrace::cli {

// Returns whether the directory has .tf or .tf.json files.
bool has_configuration(Context& context, const std::string& directory = ".");
// Returns whether the word is "all", "existing" or a stack of the cluster in `directory`.
bool selects_stacks(Context& context, const std::string& word, const std::string& directory = ".");
using cluster::is_cluster_directory;
// Names the TF_VAR_ variables that cluster.tfvars overrides, once, on standard error.
void warn_of_overridden_values(Context& context);

}  // namespace terrace::cli
