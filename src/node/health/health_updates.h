// The part of the verdict on the nodes' operating system: held and failed updates, and versions that are known to be
// bad.
#pragma once

#include <string>
#include <vector>

#include "node/health/verdict.h"

namespace terrace::node {

// Needs recent reports of etcd's leader.
std::vector<Problem> update_problems(const ClusterFacts& facts);

// Returns "flatcar 4757.2.4", or "unknown".
std::string system_text(const NodeVersions& versions);

}  // namespace terrace::node
