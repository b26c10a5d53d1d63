// The part of the verdict on problems that would break a cluster later: snapshots, certificates, images and stacks.
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

// `etcd_works` means that etcd has a quorum, so it must have a CA and take snapshots.
std::vector<Problem> upkeep_problems(const HealthFacts& facts, bool etcd_works);

}  // namespace terrace::cluster
