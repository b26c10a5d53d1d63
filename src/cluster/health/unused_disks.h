// The notices on disks and snapshots that cost money, and that the cluster does not need.
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

std::vector<Problem> unused_disk_problems(const HealthFacts& facts);

}  // namespace terrace::cluster
