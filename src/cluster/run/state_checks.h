// Checks that the states of a cluster directory are the current ones, before a run across stacks relies on them.
#pragma once

#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Runs before the stacks `selected` are planned.
Status<> check_state_places(Directory& directory, const std::vector<std::string>& selected, bool destroys);

// Fails if the plans create objects that AWS already has and no state contains, or change objects from states that have
// moved elsewhere. Returns the diagnostics of the search.
Result<Diagnostics> check_for_duplicates(Directory& directory, const Plans& plans);

}  // namespace terrace::cluster
