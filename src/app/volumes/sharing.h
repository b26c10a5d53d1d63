// Finds the volumes that a version would share with other applications.
#pragma once

#include <string>
#include <vector>

#include "app/composition.h"
#include "compose/files.h"
#include "records/data_report.h"

namespace terrace::inline app {

// Compose shares a volume that two projects name alike. But one service that is deployed twice would corrupt it.
struct SharedUse {
  AppProblem problem;
  bool is_same_service = false;
};

// `copies` are the cluster's. Leaves out external volumes, and those that the application uses already.
std::vector<SharedUse> new_shared_uses(const std::string& app, const Composition& composition,
                                       const std::vector<VolumeReport>& copies);

}  // namespace terrace::inline app
