// Applies the umask to file modes from a configuration. terrace's own files have exact modes.
#pragma once

#include <cstdint>

namespace terrace {

// Returns `mode` without the bits of the umask.
uint32_t less_umask(uint32_t mode);

}  // namespace terrace
