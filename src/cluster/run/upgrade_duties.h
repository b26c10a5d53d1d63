// What an operator must do after an upgrade: the changelog's "You must act" items that apply to a cluster directory.
#pragma once

#include <string>
#include <vector>
#include "base/file_system.h"
#include "cluster/directory/platform_record.h"

namespace terrace::cluster {

// `before` has the platform's files that the directory was written from, and `version` is their release, or empty.
// `values` is the text of cluster.tfvars.
std::vector<std::string> upgrade_duties(FileSystem& files, const PlatformText& before, const std::string& version,
                                        const std::string& values);

// Returns whether the directory has deploy roles that CI jobs of 0.1.0 can use, and no value that says so.
bool has_unstated_wide_roles(const PlatformText& before, const std::string& values);

}  // namespace terrace::cluster
