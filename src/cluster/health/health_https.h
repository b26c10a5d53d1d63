// The part of the verdict about public HTTPS.
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

std::vector<Problem> https_problems(const HealthFacts& facts);

}  // namespace terrace::cluster
