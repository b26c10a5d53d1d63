// Tries each lookup that an update of the OS needs, so that `terrace selftest` finds a fault before an update does.
#pragma once

#include <string>

#include "base/processes.h"
#include "records/cluster/updates.h"

namespace terrace::node {

struct UpdateLookups {
  std::string answers;  // each command, with its output and how it ended
  std::string problem;  // of the first lookup that failed; empty if none has
};

// Changes nothing. `path` is the agent's PATH.
Task<UpdateLookups> try_update_lookups(Processes& processes, NodeVersions versions, std::string path);

}  // namespace terrace::node
