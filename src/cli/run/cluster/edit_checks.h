// Refuses edits that would break a running cluster, before anything changes.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/edits/stack_order.h"
#include "cluster/plans.h"

namespace terrace::cli {

// Returns an error if the cluster's name, region or account differs from the states.
Diagnostics check_fixed_values(Context& context, ClusterAccess& access);

// Finds the objects that `plans` remove while another stack or a running node uses them. Returns the order that makes
// this safe, or an error. `selected` are the stacks of the run, including those whose plan failed.
Checked<cluster::StackOrders> order_edits(Context& context, ClusterAccess& access, const cluster::Plans& plans,
                                          const std::vector<std::string>& selected);

// For an apply in the folder of a cluster's stack: makes the checks above, and asks before data is deleted. Returns
// false if `plan` must not be applied; an error is then in `diagnostics`, or has been printed.
bool approve_stack_edit(Context& context, const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics);

}  // namespace terrace::cli
