// The list "Before production" of the manual, for `terrace doctor -production`.
#pragma once

#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/finding.h"

namespace terrace::cluster {

// Judges the directory's values and states. What the cluster lacks is a warning.
std::vector<Finding> examine_for_production(Directory& directory);

}  // namespace terrace::cluster
