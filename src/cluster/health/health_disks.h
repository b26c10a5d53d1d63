// The problems of the data disks that outlive their nodes: a part of judge_health().
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

// They don't depend on a swarm leader, which may be dead.
std::vector<Problem> disk_problems(const HealthFacts& facts);

// Returns whether a problem says only that nodes have no Docker or no data disk while they hand a disk over.
bool is_part_of_handover(const HealthFacts& facts, const Problem& problem);

}  // namespace terrace::cluster
