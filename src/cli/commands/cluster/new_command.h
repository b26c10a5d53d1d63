// The parts of `terrace new` that `upgrade` and `selftest` use, too.
#pragma once

#include <string>

#include "cli/context.h"

namespace terrace::cli {

// Returns the path of the agent's archive: next to terrace in a build, or in share/ in an installation. Returns an
// empty string if there is none.
std::string agent_archive(FileSystem& files);

// Returns the region from the environment, or us-west-2.
std::string default_region(const Environment& environment);

}  // namespace terrace::cli
