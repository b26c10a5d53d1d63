// Wakes the etcd nodes after a command has put a request into the bucket. Idle nodes poll the bucket slowly.
#pragma once

#include "cli/run/cluster_access.h"

namespace terrace::cli {

// Gives the nodes' wake tag a new value. A failure is ignored: it only delays the request until the next slow poll.
void wake_etcd_nodes(Context& context, aws::Client& client, const std::string& cluster_name);
inline void wake_etcd_nodes(Context& context, ClusterAccess& cluster) {
  wake_etcd_nodes(context, cluster.aws().client(), cluster.values().name);
}

}  // namespace terrace::cli
