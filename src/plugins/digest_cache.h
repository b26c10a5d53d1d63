// Remembers the SHA-256 of large files, so that a plugin is not read again in every run.
#pragma once

#include <string>

#include "base/result.h"

namespace terrace::plugins {

// Returns the file's SHA-256 in hexadecimal. An entry in the folder `cache` counts while the file keeps its inode, its
// size and its ctime, which the kernel sets at every change and which no program can set back. An empty `cache`
// disables the cache.
Result<std::string, std::string> cached_sha256(const std::string& path, const std::string& cache);

}  // namespace terrace::plugins
