// The user's umask, for all files that terrace writes. The agent's files on a node have exact modes.
#pragma once

#include <cstdint>

#include "base/forwarding_file_system.h"

namespace terrace {

// Returns `mode` without the bits of the umask.
uint32_t less_umask(uint32_t mode);

// A disk on which write_atomic() obeys the umask, as the other calls do by themselves. A file that is replaced gains no
// permission that the umask forbids. With the default mode, it keeps the mode that its owner gave it.
class UmaskFileSystem final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  Status<FileError> write_atomic(const std::string& path, std::string_view content, uint32_t mode) override;
};

}  // namespace terrace
