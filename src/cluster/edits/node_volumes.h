// The applications' volumes that are deleted with their nodes. `roll`, and a plan that makes a group smaller, name
// them.
#pragma once

#include "cluster/cluster.h"
#include "cluster/groups.h"

namespace terrace::cluster {

// Returns the local volumes and writable bind mounts on `nodes`.
Result<NodeVolumes> volumes_on(const Cluster& cluster, const std::vector<Node>& nodes);

// Returns an indented line for each node.
std::string volume_lines(const NodeVolumes& volumes);

}  // namespace terrace::cluster
