// The agent's archives, one for each architecture of nodes. An installation and a cluster directory name them alike.
#pragma once

#include <array>
#include <map>
#include <string>

#include "base/architecture.h"

namespace terrace::cluster {

inline constexpr std::array kArchitectures = {Architecture::kAmd64, Architecture::kArm64};

// The paths of the archives that an installation has.
using AgentArchives = std::map<Architecture, std::string>;

inline std::string agent_file_name(Architecture architecture) {
  return architecture == Architecture::kArm64 ? "terraced-arm64.tar.gz" : "terraced.tar.gz";
}

// Returns the archive's path in a cluster directory.
inline std::string agent_path(Architecture architecture) {
  return "nodes/" + agent_file_name(architecture);
}

inline bool is_agent_path(const std::string& path) {
  return path == agent_path(Architecture::kAmd64) || path == agent_path(Architecture::kArm64);
}

}  // namespace terrace::cluster
