// Keeps `terrace roll` from replacing nodes by those of an architecture that their services cannot run on.
#pragma once

#include "cluster/cluster.h"
#include "cluster/groups.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

// Fails if the group changes its architecture under a service whose image lacks the new one, or if the bucket cannot
// tell. Warns of images whose architectures are unknown.
Status<> check_architecture_change(const Cluster& cluster, Reporter& reporter, const Group& group);

}  // namespace terrace::cluster
