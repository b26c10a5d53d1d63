// Downloads a URL into a file. The installers of modules and of providers share it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/file_system.h"
#include "base/network.h"

namespace terrace::modules {

// Replaces the file at `path` with the body of `url`, following redirects, and returns the response's headers. A body
// over `max_bytes` ends the transfer. No file is left after an error. Calls `on_progress`, if set, with the number of
// bytes received so far.
Task<Result<Headers, std::string>> download(Network& network, FileSystem& files, std::string url, std::string path,
                                            uint64_t max_bytes, std::function<void(uint64_t)> on_progress = nullptr,
                                            Headers headers = {});

}  // namespace terrace::modules
