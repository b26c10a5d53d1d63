// Unpacks the archives of modules and providers.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"

namespace terrace::modules {

// Limits on the unpacked content of one archive.
struct UnpackLimits {
  uint64_t bytes = uint64_t{2} << 30;
  uint64_t entries = 200'000;
};

// Unpacks a zip or tar file, compressed or not, into `folder`, and writes nothing outside it. Ignores owners and
// special permission bits.
Status<std::string> unpack_archive(const std::string& path, const std::string& folder, const UnpackLimits& limits = {});

}  // namespace terrace::modules
