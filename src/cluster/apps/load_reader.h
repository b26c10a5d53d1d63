// Reads the history of the applications' load.
#pragma once

#include <map>

#include "cluster/cluster.h"
#include "records/apps/load_history.h"

namespace terrace::cluster {

class LoadReader {
 public:
  // Returns the samples that end after `since`, of at most the last week. A day that is over is read only once.
  Result<LoadSamples> read(const Cluster& cluster, int64_t since);

 private:
  std::map<int64_t, LoadSamples> days_;  // those that are over
};

}  // namespace terrace::cluster
