// The applications' volumes that are deleted with their nodes. `roll`, and a plan that makes a group smaller, name
// them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "cluster/groups.h"
#include "node/repair/repair_record.h"

namespace terrace::cli {

// Returns the local volumes and writable bind mounts on `nodes`. Prints the error and returns nullopt if the bucket
// cannot be read.
std::optional<node::NodeVolumes> volumes_on(Context& context, ClusterAccess& access,
                                            const std::vector<cluster::Node>& nodes);

// Returns an indented line for each node.
std::string volume_lines(const node::NodeVolumes& volumes);

}  // namespace terrace::cli
