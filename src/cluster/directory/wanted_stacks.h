// The stacks that a cluster uses, if its values choose them: the variable optional_stacks is a list.
#pragma once

#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Returns whether terrace brings a stack of this name.
bool is_platform_stack(const std::string& name);
// Returns the plans of such stacks.
Plans platform_plans(Plans plans);

bool chooses_stacks(const Values& values);

// Returns whether the values ask for the stack. That leaves out those that other stacks depend on.
bool asks_for_stack(const Values& values, const std::string& stack);

// Returns what `up`, `plan` and `doctor` work on without a name: the stacks that the values ask for, and those that
// exist. An empty list stands for all. A value of the wrong type may ask for its stack, so that stack is among them,
// and check_values() refuses it.
Result<std::vector<std::string>> wanted_stacks(Directory& directory);

}  // namespace terrace::cluster
