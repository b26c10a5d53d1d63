// Wakes the etcd nodes after an operation has put a request into the bucket. Idle nodes poll the bucket slowly.
#pragma once

#include "cluster/cluster.h"

namespace terrace::cluster {

// Gives the nodes' wake tag a new value. A failure is ignored: it only delays the request until the next slow poll.
void wake_etcd_nodes(const Cluster& cluster);

}  // namespace terrace::cluster
