// Grows the data disks of running nodes, and those that wait for one, to the size of the launch template. Each node
// then grows its file system.
#pragma once

#include "cluster/cluster.h"
#include "cluster/plans.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

struct DiskGrowth {
  std::string volume;
  std::string instance;  // that has it, or had it last
  uint64_t from_gib = 0;
  uint64_t to_gib = 0;
};

using DataSizes = std::map<std::string, uint64_t>;  // in GiB, by role

// Returns whether a change of a launch template does nothing but grow the data disk.
bool only_grows_data(const lang::Value& before, const lang::Value& after);

// Returns what the plans want for the existing groups whose nodes run tasks.
DataSizes planned_data_sizes(const Plans& plans);

Result<std::vector<DiskGrowth>> find_small_disks(const Cluster& cluster, const DataSizes& sizes);

// Returns a paragraph for a plan, or an empty string.
std::string growth_text(const std::vector<DiskGrowth>& disks);

// Returns once EC2 shows the new sizes. One failure does not hold up the other disks. It is safe to repeat.
Status<> grow_disks(const Cluster& cluster, Reporter& reporter, std::vector<DiskGrowth> disks);

}  // namespace terrace::cluster
