// The commands that a team uses every day: the first page of the help, and their examples.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cli {

// Returns what "terrace -help" prints below the usage.
std::string overview_text();

// Returns the section of a command's help with its examples, or an empty string. `command` is such as "apps deploy".
std::string examples_text(std::string_view command);

}  // namespace terrace::cli
