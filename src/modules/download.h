// Downloads a URL into a file. The installers of modules and of providers share it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/file_system.h"
#include "base/network.h"

namespace terrace::modules {

struct Download {
  Headers headers;
  uint64_t size = 0;       // of the whole response body
  bool too_large = false;  // the body exceeds the limit, so the file is incomplete
};

// Replaces the file at `path` with the body of `url`, following redirects. Writes at most `max_bytes`. Calls
// `on_progress`, if set, with the number of bytes received so far.
Task<Result<Download, std::string>> download(Network& network, FileSystem& files, std::string url, std::string path,
                                             uint64_t max_bytes, std::function<void(uint64_t)> on_progress = nullptr);

}  // namespace terrace::modules
