// RDS defers some changes of a server to its maintenance window. This finds them, and makes more storage arrive at
// once.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/cluster_lock.h"
#include "cluster/consent.h"
#include "cluster/plans.h"

namespace terrace::cluster {

inline constexpr const char* kDatabaseStack = "rds";

struct PendingChanges {
  std::string server;
  nlohmann::json values;   // RDS's PendingModifiedValues
  nlohmann::json planned;  // the stack's values, where they differ from those
  std::string window;      // "tue:10:33-tue:11:03"
  int64_t iops = 0;        // that RDS wants with the planned size; 0 for none

  // Returns whether the planned change only repeats them.
  bool covers(const plan::ResourceChange& change) const;
  // Returns sentences about the changes, their downtime and their time. The last one leads to command().
  std::string text() const;
  // Returns the command that applies them now, with the planned values.
  std::string command(const std::string& region) const;
};

// These take the plan of kDatabaseStack.

// Leaves out the servers for which nothing is pending.
Result<std::vector<PendingChanges>> find_pending_changes(Directory& directory, const plan::Plan& plan);
Status<> warn_of_pending_changes(Directory& directory, const plan::Plan& plan);

struct StorageGrowth {
  std::vector<const plan::ResourceChange*> grown;
  Diagnostics refusals;  // an error for each server that keeps its size
};

// Gives the servers the storage that the plan adds, and waits for it. RDS then applies all that is pending, so it asks
// first if there is more. `lock` may be null.
Result<StorageGrowth> grow_storage(Directory& directory, const plan::Plan& plan, ClusterLock* lock, Consent consent);

}  // namespace terrace::cluster
