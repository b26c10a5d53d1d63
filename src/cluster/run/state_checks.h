// Checks that the states of a cluster directory are the current ones, before a run across stacks relies on them.
#pragma once

#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Returns whether the operators share the cluster's states.
bool has_shared_states(const stacks::StackGraph& stacks);
bool has_local_state(const stacks::Stack& stack);
// Returns those of `stacks` that keep their states on one machine, although the cluster's states are shared.
std::vector<std::string> unshared_stacks(const Directory& directory, const std::vector<std::string>& stacks);
// Returns a diagnostic if there is such a stack.
Diagnostics check_states_are_shared(const Directory& directory, const std::vector<std::string>& stacks,
                                    Severity severity);

// Fails if the plans create objects that AWS already has and no state contains, or change objects from states that have
// moved elsewhere. Returns the diagnostics of the search.
Result<Diagnostics> check_for_duplicates(Directory& directory, const Plans& plans);

}  // namespace terrace::cluster
