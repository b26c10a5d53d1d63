#include "base/umask.h"

#include <sys/stat.h>

namespace terrace {

uint32_t less_umask(uint32_t mode) {
  const mode_t mask = ::umask(077);  // the umask can only be read by setting it
  ::umask(mask);
  return mode & ~static_cast<uint32_t>(mask);
}

Status<FileError> UmaskFileSystem::write_atomic(const std::string& path, std::string_view content, uint32_t mode) {
  constexpr uint32_t kDefaultMode = 0644;
  const Result<FileInfo, FileError> before = disk().info(path);
  if (!before) return disk().write_atomic(path, content, less_umask(mode));
  return disk().write_atomic(path, content,
                             mode == kDefaultMode ? before->mode & 0777 : less_umask(mode) | (mode & before->mode));
}

}  // namespace terrace
