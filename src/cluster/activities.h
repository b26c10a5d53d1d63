// The scaling activities of an Auto Scaling group: its launches and terminations, and why a launch failed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "aws/provider/backend.h"

namespace terrace::cluster {

struct ScalingActivity {
  int64_t started_s = 0;    // since 1970
  std::string description;  // "Launching a new EC2 instance: i-0123"
  std::string status;       // "Successful", "Failed", "InProgress", ...
  std::string message;      // why it failed
};

// Returns the latest activities, the newest first.
Task<Result<std::vector<ScalingActivity>, aws::ApiError>> read_activities(aws::Backend& backend, std::string group);

// Returns the launches that failed since the last successful one: the newest first, and each reason once.
std::vector<ScalingActivity> failed_launches(const std::vector<ScalingActivity>& activities);

}  // namespace terrace::cluster
