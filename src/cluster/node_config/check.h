// Checks the nodes' configurations in a run's plans, before they are uploaded.
#pragma once

#include "base/file_system.h"
#include "cluster/plans.h"
#include "stacks/stacks.h"

namespace terrace::cluster::node_config {

// Returns errors for what a new node could not boot with, and warnings for what it would ignore. A configuration that
// is already in the bucket gets only warnings. The working directory is the cluster's.
Diagnostics check_plans(FileSystem& files, const stacks::StackGraph& stacks, const Plans& plans);

}  // namespace terrace::cluster::node_config
