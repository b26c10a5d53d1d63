#include "lab/loop_device.h"

#include <cstring>

#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace terrace::lab {

Result<LoopDevice> attach_loop_device(const std::string& path) {
  const auto failure = [](const std::string& what) { return Failure{what + ": " + std::strerror(errno)}; };
  const Descriptor file = open_file(path, O_RDWR);
  if (!file.valid()) return failure(path);
  const Descriptor control = open_file("/dev/loop-control", O_RDWR);
  if (!control.valid()) return failure("/dev/loop-control");
  loop_config config{};
  config.fd = static_cast<uint32_t>(file.get());
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
  constexpr int kAttempts = 100;  // another process can take the free device first
  for (int attempt = 1;; ++attempt) {
    const int number = ::ioctl(control.get(), LOOP_CTL_GET_FREE);
    if (number < 0) return failure("finding a free loop device");
    const std::string name = "/dev/loop" + std::to_string(number);
    Descriptor device = open_file(name, O_RDWR);
    struct stat node {};
    if (!device.valid() || ::fstat(device.get(), &node) != 0) return failure(name);
    if (::ioctl(device.get(), LOOP_CONFIGURE, &config) == 0)
      return LoopDevice{std::move(device), static_cast<int>(minor(node.st_rdev))};
    if (errno != EBUSY || attempt == kAttempts) return failure("attaching " + path + " to " + name);
  }
}

Result<bool> is_in_use(const LoopDevice& device) {
  if (open_file("/proc/self/fd/" + std::to_string(device.open.get()), O_RDONLY | O_EXCL).valid()) return false;
  if (errno == EBUSY) return true;
  return Failure{std::string("opening a loop device: ") + std::strerror(errno)};
}

Status<> follow_size(const LoopDevice& device) {
  if (::ioctl(device.open.get(), LOOP_SET_CAPACITY, 0) == 0) return {};
  return Failure{std::string("resizing a loop device: ") + std::strerror(errno)};
}

}  // namespace terrace::lab
