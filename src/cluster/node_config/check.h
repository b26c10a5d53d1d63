// Checks the nodes' configurations in a run's plans, before they are uploaded.
#pragma once

#include "base/file_system.h"
#include "cluster/plans.h"
#include "stacks/stacks.h"

namespace terrace::cluster::node_config {

// Returns errors for what a new node could not boot with, and warnings for what it would ignore. A configuration that
// is already in the bucket gets only warnings. The working directory is the cluster's.
Diagnostics check_plans(FileSystem& files, const stacks::StackGraph& stacks, const Plans& plans);

// Adds advice to the errors of templates under nodes/, whose authors may not know that they write a template.
void advise_on_templates(Diagnostics& diagnostics);

}  // namespace terrace::cluster::node_config
