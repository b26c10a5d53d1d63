// Refuses edits that would break a running cluster, before anything changes.
#pragma once

#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/edits/stack_order.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Finds the objects that `plans` remove while another stack or a running node uses them. Returns the order that makes
// this safe, or an error. `selected` are the stacks of the run, including those whose plan failed.
Checked<StackOrders> order_edits(Directory& directory, const Plans& plans, const std::vector<std::string>& selected);

// The same for an apply in the folder of a stack, whose plan has its own values.
Diagnostics check_stack_edit(Directory& directory, const std::string& stack, const plan::Plan& plan);

// Returns errors for deletions that AWS would refuse. order_edits() includes them.
Diagnostics check_deletions(Directory& directory, const Plans& plans);

// Repeats the checks of public zones, which others may have changed while a question was open. Returns only errors.
Diagnostics recheck_zones(Directory& directory, const Plans& plans);

}  // namespace terrace::cluster
