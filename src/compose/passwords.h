// Tells by its name whether a variable or a setting has a password.
#pragma once

#include <string_view>

namespace terrace::compose {

// Returns whether that is sure enough for a warning.
bool is_password(std::string_view name, std::string_view value);
// Returns whether no command may print the value. That holds for each of the above, too.
bool may_be_password(std::string_view name, std::string_view value);

}  // namespace terrace::compose
