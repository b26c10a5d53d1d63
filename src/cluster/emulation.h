// Tells AWS from an emulator.
#pragma once

#include "aws/provider/backend.h"

namespace terrace::cluster {

// Returns whether requests go to something other than AWS, where instances usually do not boot.
bool is_emulated(aws::Backend& backend);

}  // namespace terrace::cluster
