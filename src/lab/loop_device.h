// Block devices that are backed by files (loop(4)).
#pragma once

#include <string>

#include "base/descriptor.h"
#include "base/result.h"

namespace terrace::lab {

// The kernel frees the device once `open` is closed and nothing has it mounted, so not even a crash leaves it behind.
struct LoopDevice {
  Descriptor open;
  int minor;
};

Result<LoopDevice> attach_loop_device(const std::string& path);
// Returns whether it is mounted, in any namespace.
Result<bool> is_in_use(const LoopDevice& device);
// Gives it the size that its file has now.
Status<> follow_size(const LoopDevice& device);

}  // namespace terrace::lab
