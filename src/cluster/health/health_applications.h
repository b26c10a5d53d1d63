// The part of the verdict about applications, from a recent report of the swarm leader.
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

std::vector<Problem> application_problems(const HealthFacts& facts, const AppsReport& report);

}  // namespace terrace::cluster
