// Tells a stack that was never created from one whose state has been emptied or deleted. `down` leaves a state without
// objects, so a stack that was taken down is neither.
#pragma once

#include "cli/run/cluster/cluster_access.h"

namespace terrace::cli {

// Returns whether the stack has no state, although its backup, or its last version in the cluster's bucket of states,
// has objects.
Result<bool> has_erased_state(Context& context, ClusterAccess& access, const std::string& stack);

// For a run that destroys these stacks. Returns false after printing an error.
bool require_no_erased_states(Context& context, ClusterAccess& access, const std::vector<std::string>& stacks);

}  // namespace terrace::cli
