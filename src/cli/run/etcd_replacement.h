// etcd's data is on its nodes, so a plan that replaces their autoscaling group needs an approval of its own.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "plan/plan.h"

namespace terrace::cli {

// Asks if `plan`, that of the stack etcd, deletes the group; with `auto_approve` it only warns, but refuses to replace
// a group that has nodes and is merely tainted. False if the plan must not be applied. What it has to say beside the
// question is added to `said`.
bool approve_etcd_replacement(Context& context, ClusterAccess& access, const plan::Plan& plan, bool auto_approve,
                              Diagnostics& said);

}  // namespace terrace::cli
