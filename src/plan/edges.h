// Draws the execution graph of a plan's changes. Internal to src/plan.
#pragma once

#include <vector>

#include "plan/plan.h"
#include "plan/units.h"

namespace terrace::plan {

// `changes_of`: for each unit, the indices of its changes, which are sorted. `has_outside_users`: see PlanOptions.
void make_edges(Plan& plan, const Units& units, const std::vector<std::vector<uint32_t>>& changes_of,
                bool has_outside_users);

}  // namespace terrace::plan
