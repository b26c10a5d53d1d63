// The part of the verdict on problems that would break a cluster later: snapshots, certificates, images and stacks.
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

// `verdict` is that of judge_cluster().
std::vector<Problem> upkeep_problems(const HealthFacts& facts, const Verdict& verdict);

}  // namespace terrace::cluster
