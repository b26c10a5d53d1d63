// The part of the verdict about applications, from a recent report of the swarm leader.
#pragma once

#include <vector>

#include "node/health/verdict.h"

namespace terrace::node {

inline constexpr const char* kWebhookFailing = "webhook_failing";

std::vector<Problem> application_problems(const ClusterFacts& facts, const AppsReport& report);

}  // namespace terrace::node
