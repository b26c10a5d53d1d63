// Information about this process from the operating system.
#pragma once

#include <string>

namespace terrace {

std::string working_directory();
// Returns the path of the running program, or an empty string if it is unknown.
std::string own_program();
std::string user_name();
std::string host_name();
// Returns "ada@laptop".
inline std::string user_at_host() {
  return user_name() + "@" + host_name();
}
// Finds a program next to this one, or in the folders of `path`. Returns an empty string if there is none.
std::string find_program(const std::string& path, const std::string& name);

}  // namespace terrace
