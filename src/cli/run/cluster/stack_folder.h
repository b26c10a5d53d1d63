// The guard for commands that open the states of a cluster's stacks without a ClusterAccess.
#pragma once

#include "cli/context.h"
#include "stacks/own_states.h"

namespace terrace::cli {

// Returns false after printing an error if the working directory is a stack that shares its state with another one.
bool require_own_state(Context& context, stacks::StateCheck check);
// The same for all stacks, if the working directory is a cluster's.
bool require_own_states(Context& context);

}  // namespace terrace::cli
