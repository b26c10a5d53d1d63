// The part of the verdict about what breaks a cluster later: snapshots, certificates, images and stacks.
#pragma once

#include <vector>

#include "cluster/health.h"

namespace terrace::cluster {

// `etcd_works`: etcd was seen to have a quorum, so it must have a CA and take snapshots.
std::vector<Problem> upkeep_problems(const HealthFacts& facts, bool etcd_works);

}  // namespace terrace::cluster
