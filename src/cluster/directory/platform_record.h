// The platform's files in one version of terrace. A cluster directory records the version that it was written from, so
// that `terrace upgrade` can tell the operator's edits from changes of the platform.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace terrace::cluster {

// The path of the record in a cluster directory. Directories of the first release have none.
inline constexpr const char* kPlatformRecord = ".terrace/platform.gz";

// File contents by their paths in platform_files(), such as "stacks/vpc/main.tf" or "cluster/Makefile".
using PlatformText = std::map<std::string, std::string>;

PlatformText current_platform();
// Returns the files of the first release, for directories without a record.
PlatformText first_platform();

// The result also has this program's version.
std::string pack(const PlatformText& files);
// Returns nullopt if `packed` is not a valid result of pack().
std::optional<PlatformText> unpack(std::string_view packed);
// Removes the version from a result of unpack(), and returns it. Records of 0.2.0 and earlier have none.
std::string take_version(PlatformText& files);
bool is_newer_version(const std::string& version, const std::string& other);

}  // namespace terrace::cluster
