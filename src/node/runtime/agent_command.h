// The agent's archive is a whole root file system, so it also serves as a container image.
#pragma once

#include <string>
#include <vector>

#include "base/architecture.h"

namespace terrace::node {

// Returns the command that runs `terraced ARGUMENT` in a container of that image.
inline std::vector<std::string> agent_command(Architecture architecture, const std::string& argument) {
  const bool is_arm64 = architecture == Architecture::kArm64;
  const char* loader = is_arm64 ? "/lib/ld-linux-aarch64.so.1" : "/lib/ld-linux-x86-64.so.2";
  return {loader, "--library-path", "/lib", "/bin/terraced", argument};
}

}  // namespace terrace::node
