// What the platform relies on: each setting of Docker, the updaters and the mounts, with its reason.
#pragma once

#include <vector>

#include "cluster/node_config/final_settings.h"

namespace terrace::cluster::node_config {

// Reports each requirement that `planned` does not meet. If `uploaded` has the same fault, it is only a warning: nodes
// run with it already, and undoing it may take a migration.
void check_requirements(const FinalSettings& planned, const FinalSettings& uploaded, std::vector<Problem>& all);

}  // namespace terrace::cluster::node_config
