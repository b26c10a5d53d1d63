// Derives the nodes' reboots and outages from the registry: a pure function.
#pragma once

#include <set>
#include <string>

#include "records/cluster/history.h"
#include "records/cluster/machines.h"

namespace terrace::node {

// `running` has the instances of the groups, without those that are leaving.
NodeLog next_node_log(NodeLog log, const Machines& registered, const std::set<std::string>& running, int64_t now);

}  // namespace terrace::node
