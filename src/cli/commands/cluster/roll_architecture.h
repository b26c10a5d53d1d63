// Keeps `terrace roll` from replacing nodes by those of an architecture that their services cannot run on.
#pragma once

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "cluster/groups.h"

namespace terrace::cli {

// Prints the error and returns false if the group changes its architecture under a service whose image lacks the new
// one, or if the bucket cannot tell. Warns of images whose architectures are unknown.
bool check_architecture_change(Context& context, ClusterAccess& access, const cluster::Group& group);

}  // namespace terrace::cli
