// The applications' volumes on nodes that are to be terminated. `roll`, and a plan that makes a group smaller, move
// them or name them as lost.
#pragma once

#include "cluster/cluster.h"
#include "cluster/groups.h"
#include "records/apps_report.h"

namespace terrace::cluster {

// Returns the local volumes and writable bind mounts on `nodes`.
Result<NodeVolumes> volumes_on(const Cluster& cluster, const std::vector<Node>& nodes);

// Reads the volumes of all nodes, as far as they can have changed since volumes_on().
Task<Result<NodeVolumes>> read_latest_volumes(DurableStore& store);

inline bool lists(const NodeVolumes& volumes, const std::string& instance, const std::string& name) {
  return volumes.contains(instance) && volumes.at(instance).contains(name);
}

// Returns those of `moved` whose application has failed in its last move from their node.
NodeVolumes failed_moves(const NodeVolumes& moved, const std::optional<AppsReport>& report);

// Takes those out of `volumes` that can move to another node, and returns them.
NodeVolumes take_movable(NodeVolumes& volumes, const std::optional<AppsReport>& report);

// Returns a line for each of the volumes, which says how old its last backup is. `now` is in seconds since 1970.
std::string backup_lines(const NodeVolumes& volumes, const std::optional<AppsReport>& report, int64_t now);

// Returns an indented line for each node.
std::string volume_lines(const NodeVolumes& volumes);

}  // namespace terrace::cluster
