// The problems of the data disks that outlive their nodes: a part of judge_cluster().
#pragma once

#include <vector>

#include "node/health/verdict.h"

namespace terrace::node {

// The leader's own words and command come first.
Problem disk_problem(const KeptDisk& disk, Problem::Level level, const char* code, const std::string& predicate,
                     const std::string& cause);

// They don't depend on a swarm leader, which may be dead.
std::vector<Problem> disk_problems(const ClusterFacts& facts);

// Returns whether a problem says only that nodes have no Docker or no data disk while they hand a disk over.
bool is_part_of_handover(const ClusterFacts& facts, const Problem& problem);

}  // namespace terrace::node
