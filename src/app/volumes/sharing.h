// Finds the data that a version would share with another application.
#pragma once

#include <string>
#include <vector>

#include "app/volumes/storage.h"
#include "base/result.h"
#include "records/data/data_report.h"

namespace terrace::inline app {

struct SharedUse {
  StorageUse own;
  StorageUse other;

  // Compose shares what two projects name alike. But one service that is deployed twice would corrupt its files.
  bool is_same_service() const;
  AppProblem problem() const;
};

// Pairs each use that can change data with those of `others` that the change would reach.
std::vector<SharedUse> shared_uses(const StorageUses& own, const StorageUses& others);

// Returns the uses that the swarm leader reports: local volumes by their names, and writable bind mounts.
StorageUses reported_uses(const std::vector<VolumeReport>& copies);

// For a restore into another application. Fails if the copy would change the source's data. A copy that is deployed
// already may share what the restore leaves alone: the result has a warning for each.
Result<std::vector<std::string>> check_copy(const StorageUses& source, const StorageUses& copy, bool is_deployed);

}  // namespace terrace::inline app
