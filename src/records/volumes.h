// The ledger that says on which nodes the applications' data is.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>
#include "records/document.h"

namespace terrace::inline records {

// Where the local volumes and writable bind mounts of one service are.
struct VolumeHome {
  std::string app;
  std::string service;  // as in the Compose file
  std::set<std::string> volumes;
  uint64_t tasks = 0;
  std::set<std::string> instances;  // that last ran those tasks
  std::set<std::string> gone;       // the same, but terminated or terminating
  std::string loss;                 // a sentence, if a task has started without its data
  std::string loss_request;         // the application's request at that time; the next one clears `loss`
  bool awaits_restore = false;      // a backup has what is gone, so no task starts without it
  int64_t moved = 0;                // when the volumes last got other instances; earlier tasks tell nothing
  bool operator==(const VolumeHome&) const = default;
};
using VolumeLedger = std::vector<VolumeHome>;

void describe(Fields& fields, VolumeLedger& ledger);

}  // namespace terrace::inline records
