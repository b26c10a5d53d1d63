// The paths that Ignition can write on each system.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/node_config/document.h"

namespace terrace::cluster::node_config {

bool is_within(std::string_view path, std::string_view folder);

// Follows the links that the system has, such as /opt on Fedora CoreOS.
std::string real_path(const std::string& path, const std::string& system);

void check_paths(const Entries& entries, const std::string& system, std::vector<Problem>& all);

}  // namespace terrace::cluster::node_config
