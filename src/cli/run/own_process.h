// Information about this process from the operating system.
#pragma once

#include <string>

#include "cli/context.h"
#include "state/state_store.h"

namespace terrace::cli {

std::string working_directory();
// Returns the path of the running program, or an empty string if it is unknown.
std::string own_program();
// Returns the user, host and process that locks record as their holder.
state::Identity process_identity();
// Returns "ada@laptop".
std::string user_at_host();
// Finds a program next to terrace or on PATH. Returns an empty string if there is none.
std::string find_program(Context& context, const std::string& name);

}  // namespace terrace::cli
