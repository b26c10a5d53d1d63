// Removes from a message what may be a secret that the user has written in the wrong place.
#pragma once

#include <string>
#include <vector>

namespace terrace {

// Returns "postgres://ada:...@host/shop" for such a URL, also after it has been cleaned as a path.
std::string without_url_passwords(std::string message);

// Returns "PASSWORD=..." for each variable whose name is in capitals. Keeps a placeholder, as in NAME=VALUE.
std::string without_variable_values(std::string message);

// Returns "name=..." for each assignment among a command's arguments, also one that follows a flag, as in -var=a=b.
// Also hides the query of a URL among them, a password with spaces, and the value of an assignment that is split in
// the wrong place, as in "-var pw= VALUE".
std::string without_typed_values(std::string message, const std::vector<std::string>& arguments);

}  // namespace terrace
