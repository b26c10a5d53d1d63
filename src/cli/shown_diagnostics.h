// Prepares diagnostics for the user, whether they are then printed as text or as JSON.
#pragma once

#include <string>
#include <vector>

#include "diag/render.h"

namespace terrace::cli {

// Removes the passwords of URLs, and the values of assignments among the command's arguments.
Diagnostics without_secrets(Diagnostics diagnostics, const std::vector<std::string>& arguments);

// Turns "Nothing was changed" into "Nothing more was changed".
std::string after_earlier_changes(std::string detail);

}  // namespace terrace::cli
