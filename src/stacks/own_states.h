// Checks that each stack has a state of its own. A copied folder names the original's state, or has a copy of it, and
// a run in the copy would change or destroy the original's resources.
#pragma once

#include <cstdint>
#include <string>

#include "stacks/stacks.h"

namespace terrace::stacks {

enum class StateCheck : uint8_t {
  kLocations,
  kLocationsAndCopies,  // also compares the contents of local states
};

// Returns an error for each pair of stacks with one state; with `only`, for the pairs of that stack. The working
// directory is the cluster's. Sends no request.
Diagnostics check_own_states(FileSystem& files, state::Backends& backends, const StackGraph& graph,
                             StateCheck check = StateCheck::kLocationsAndCopies, const std::string& only = {});

}  // namespace terrace::stacks
