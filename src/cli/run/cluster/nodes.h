// The cluster's groups as commands show them, and the flag of those that run ssh.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "cli/flags.h"
#include "cluster/groups.h"

namespace terrace::cli {

nlohmann::ordered_json node_json(const cluster::Node& node);

// Adds the option -identity of the commands that run ssh.
void with_identity(Flags& flags, std::string* identity);

}  // namespace terrace::cli
