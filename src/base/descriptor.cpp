#include "base/descriptor.h"

#include <sys/mman.h>

namespace terrace {

int write_all(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

Descriptor memory_file(std::string_view content) {
  Descriptor file(::memfd_create("terrace", MFD_CLOEXEC));
  if (file.valid() && write_all(file.get(), content) != 0) return Descriptor(-1);
  return file;
}

}  // namespace terrace
