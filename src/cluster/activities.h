// The scaling activities of an Auto Scaling group: its launches and terminations, and why a launch failed.
#pragma once

#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "node/health/groups.h"

namespace terrace::cluster {

using node::ScalingActivity;

// Returns the latest activities, the newest first.
Task<Result<std::vector<ScalingActivity>, aws::ApiError>> read_activities(aws::Backend& backend, std::string group);

}  // namespace terrace::cluster
