#include "base/umask.h"

#include <sys/stat.h>

namespace terrace {

uint32_t less_umask(uint32_t mode) {
  const mode_t mask = ::umask(077);  // the umask can only be read by setting it
  ::umask(mask);
  return mode & ~static_cast<uint32_t>(mask);
}

}  // namespace terrace
