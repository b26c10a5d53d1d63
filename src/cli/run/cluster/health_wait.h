// Prints the wait of `up` for a cluster that forms.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"

namespace terrace::cli {

struct HealthWait {
  std::vector<std::string> stacks;  // the applied stacks; only their nodes and etcd's count
  Duration timeout{0};
  bool also_emulated = false;  // wait even if the endpoint is an emulator
  bool json = false;
};

// Prints each node's progress and changes nothing. Returns the exit code: 1 after the timeout or an interrupt. Does not
// wait if none of the stacks has nodes.
int wait_for_cluster(Context& context, ClusterAccess& access, const HealthWait& options);

// Prints the verdict if a group lacks instances. Called after a failed apply.
void show_missing_nodes(Context& context, ClusterAccess& access, const HealthWait& options);

}  // namespace terrace::cli
