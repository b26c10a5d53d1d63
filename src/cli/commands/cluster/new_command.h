// The parts of `terrace new` that `upgrade` and `selftest` use, too.
#pragma once

#include <string>

#include "cli/context.h"
#include "cluster/directory/agent_archives.h"

namespace terrace::cli {

// Finds the agent's archives: next to terrace in a build, or in share/ in an installation.
cluster::AgentArchives agent_archives(FileSystem& files);

// Returns the region from the environment, or us-west-2.
std::string default_region(const Environment& environment);

}  // namespace terrace::cli
