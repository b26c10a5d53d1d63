// What the hub of a lab says of its nodes, for "terrace lab status" and "lab up".
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "cli/commands/commands.h"

namespace terrace::cli {

// The picture that "lab status" prints.
std::string lab_status_text(const nlohmann::json& status, bool color);
// Whether the leader has all nodes in its list, each in its part.
bool is_swarm_complete(const nlohmann::json& nodes);

int lab_status_command(Context& context, const Arguments& arguments);
int lab_up_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
