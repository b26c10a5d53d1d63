// A plan that deletes data or etcd's quorum says so, and needs the cluster's name as its approval.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/edits/data_holders.h"
#include "cluster/edits/protections.h"
#include "records/repairs.h"

namespace terrace::cli {

// What plans delete.
struct PlannedLosses {
  std::vector<cluster::DataLoss> objects;
  NodeVolumes volumes = {};                           // on the nodes of groups that get smaller
  std::vector<cluster::Protection> protections = {};  // those of `objects` that AWS would not delete
  bool empty() const { return objects.empty() && volumes.empty(); }
};
// Prints the error and returns nullopt if AWS cannot be read.
std::optional<PlannedLosses> find_losses(Context& context, ClusterAccess& access, const cluster::Plans& plans);

// Returns the warning that ends a plan which deletes data; nothing for other plans.
Diagnostics data_loss_warning(const PlannedLosses& losses);
// The same for plans with -destroy.
Diagnostics destroy_warning(const cluster::Plans& plans);

// Refuses to delete protected objects, and otherwise asks for the cluster's name if there are `losses`. With
// -auto-approve, requires -allow-data-loss if the cluster has protect_data. Returns false if the plans must not be
// applied; an error is then in `diagnostics`, or has been printed.
bool approve_data_loss(Context& context, ClusterAccess& access, PlannedLosses losses, const RunFlags& flags,
                       Diagnostics& diagnostics);

}  // namespace terrace::cli
