// The image that etcd runs from. terrace-etcd-image.service pulls it and writes the files that are read here.
#pragma once

#include <string>

#include "base/file_system.h"

namespace terrace::node {

// Names the last good image, which etcd's next start uses.
inline constexpr const char* kEtcdImageRecord = "/var/lib/terrace/etcd-image.env";

// Returns the ID of the last good image, or an empty string if none is recorded.
std::string etcd_image_id(FileSystem& files, const std::string& root);
// Returns why the image of etcd.env is not the last good one, or an empty string.
std::string etcd_image_problem(FileSystem& files, const std::string& root);

}  // namespace terrace::node
