// Hashes files in chunks, because plugins and archives have hundreds of megabytes.
#pragma once

#include <string>

#include "base/result.h"

namespace terrace {

// Returns the raw digest of a regular file. `algorithm` is OpenSSL's name, such as "sha256".
Result<std::string, std::string> file_digest(const std::string& path, const std::string& algorithm);

}  // namespace terrace
