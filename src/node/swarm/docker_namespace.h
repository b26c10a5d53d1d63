// Where Docker mounts its network namespaces.
#pragma once

#include <string>

#include "base/file_system.h"

namespace terrace::node {

// `root` is that of the node's file system. Without a name, it returns their folder.
inline std::string docker_namespace(const std::string& root, const std::string& name = "") {
  return join_path(root, name.empty() ? "run/docker/netns" : "run/docker/netns/" + name);
}

}  // namespace terrace::node
