// Formats the node status that the lab controller reports, for "terrace lab status" and "terrace lab up".
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "cli/commands/commands.h"

namespace terrace::cli {

// Returns the text that "lab status" prints.
std::string lab_status_text(const nlohmann::json& status, bool color);
// Returns whether the swarm leader lists every node in its expected role.
bool is_swarm_complete(const nlohmann::json& nodes);

int lab_status_command(Context& context, const Arguments& arguments);
int lab_up_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
