// Provider packages: a folder with the plugin, or an archive of that folder.
#pragma once

#include <string>

#include "base/file_system.h"

namespace terrace::plugins {

// Returns this platform as registries name it: "linux_amd64".
std::string platform();

// Returns the source as messages show it: "hashicorp/aws" for the public registry, otherwise unchanged.
std::string shown_source(const std::string& source);

// Returns the plugin's path in an unpacked package, or an empty string.
std::string program_in(FileSystem& files, const std::string& folder, const std::string& source);

// These return the lock file's hashes: "h1:..." of an unpacked package, and "zh:..." of an archive. `cache` is the
// folder of remembered checksums (digest_cache.h).
Result<std::string, std::string> package_hash(const std::string& folder, const std::string& cache);
Result<std::string, std::string> archive_hash(const std::string& path);

}  // namespace terrace::plugins
