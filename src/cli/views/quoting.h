// Writes strings and names as Terraform's plans do.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cli {

// In double quotes with escapes for quotes, backslashes and what can't be seen.
std::string quoted(std::string_view text);

// True for a name that needs no quotes as an object's key.
bool is_plain_name(std::string_view text);

}  // namespace terrace::cli
