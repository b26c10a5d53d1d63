// Reads what has happened: to one application, or to the whole cluster.
#pragma once

#include <string>
#include <vector>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

// The oldest comes first.
Result<std::vector<HistoryEntry>> read_history(Apps& apps, const std::string& app);

// Returns what an entry has done, without its action: "version 0123abcd: shop:1.2".
std::string subject_of(const HistoryEntry& entry);

struct Timeline {
  std::vector<ClusterEvent> events;  // the oldest first
  std::vector<Error> errors;         // of the sources that could not be read
};
Timeline read_timeline(const Cluster& cluster);

}  // namespace terrace::cluster
