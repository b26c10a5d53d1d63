// The applications' volumes on nodes that are to be terminated. `roll`, and a plan that makes a group smaller, move
// them or name them as lost.
#pragma once

#include "cluster/cluster.h"
#include "cluster/groups.h"
#include "records/apps_report.h"

namespace terrace::cluster {

// Returns the local volumes and writable bind mounts on `nodes`.
Result<NodeVolumes> volumes_on(const Cluster& cluster, const std::vector<Node>& nodes);

// Takes those out of `volumes` that can move to another node, and returns them.
NodeVolumes take_movable(NodeVolumes& volumes, const std::optional<AppsReport>& report);

// Returns an indented line for each node.
std::string volume_lines(const NodeVolumes& volumes);

}  // namespace terrace::cluster
