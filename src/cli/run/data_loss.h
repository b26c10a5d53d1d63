// A plan that deletes data or etcd's quorum says so, and needs the cluster's name as its approval.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/plans.h"

namespace terrace::cli {

// Returns the warning that ends a plan which deletes data; nothing for other plans.
Diagnostics data_loss_warning(const cluster::Plans& plans);

// Asks for the cluster's name if `plans` delete data. With -auto-approve, requires -allow-data-loss if the cluster has
// protect_data. Returns false if the plans must not be applied; an error is then in `diagnostics`, or has been printed.
bool approve_data_loss(Context& context, ClusterAccess& access, const cluster::Plans& plans, const RunFlags& flags,
                       Diagnostics& diagnostics);

}  // namespace terrace::cli
