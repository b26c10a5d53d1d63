// etcd's data is on its nodes, so a plan that replaces their Auto Scaling group needs a separate approval.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "plan/plan.h"

namespace terrace::cli {

// Asks for approval if `plan`, the plan of the stack etcd, deletes the group. With `auto_approve` it only warns, but
// rejects replacing a group that has nodes and is merely tainted. Adds warnings and errors to `diagnostics`. Returns
// false if the plan must not be applied.
bool approve_etcd_replacement(Context& context, ClusterAccess& access, const plan::Plan& plan, bool auto_approve,
                              Diagnostics& diagnostics);

}  // namespace terrace::cli
