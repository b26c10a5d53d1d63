// A plan that deletes data or etcd's quorum says so, and needs the cluster's name as its approval.
#pragma once

#include "cluster/cluster_directory.h"
#include "cluster/edits/data_holders.h"
#include "cluster/edits/protections.h"
#include "records/repairs.h"

namespace terrace::cluster {

// What plans delete.
struct PlannedLosses {
  std::vector<DataLoss> objects;
  NodeVolumes volumes = {};                  // on the nodes of groups that get smaller
  std::vector<Protection> protections = {};  // those of `objects` that AWS would not delete
  bool empty() const { return objects.empty() && volumes.empty(); }
};
Result<PlannedLosses> find_losses(Directory& directory, const Plans& plans);

// Returns the warning that ends a plan which deletes data; nothing for other plans.
Diagnostics data_loss_warning(const PlannedLosses& losses);
// The same for plans with -destroy.
Diagnostics destroy_warning(const Plans& plans);

// Refuses to delete protected objects, and otherwise asks for the cluster's name if there are `losses`. With
// `auto_approve`, requires `allow_data_loss` if the cluster has protect_data, and returns the warning for the output.
Result<Diagnostics> approve_data_loss(Directory& directory, PlannedLosses losses, bool auto_approve,
                                      bool allow_data_loss);

}  // namespace terrace::cluster
