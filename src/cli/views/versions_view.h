// The versions that nodes run, as tables.
#pragma once

#include <string>

#include "records/cluster/machines.h"

namespace terrace::cli {

// Has a row for each node.
std::string versions_table(const Machines& machines, bool color);
// Has a row for the nodes of a role that are alike, so that it stays short.
std::string versions_summary(const Machines& machines, bool color);

}  // namespace terrace::cli
