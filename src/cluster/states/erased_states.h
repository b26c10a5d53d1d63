// Tells a stack that was never created from one whose state has been emptied or deleted. `down` leaves a state without
// objects, so a stack that was taken down is neither.
#pragma once
#include "cluster/cluster_directory.h"

namespace terrace::cluster {

// Returns whether the stack has no state, although its backup, or its last version in the cluster's bucket of states,
// has objects.
Result<bool> has_erased_state(Directory& directory, const std::string& stack);

// For a run that destroys these stacks.
Status<> require_no_erased_states(Directory& directory, const std::vector<std::string>& stacks);

}  // namespace terrace::cluster
