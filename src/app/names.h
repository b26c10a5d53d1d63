// The names of applications and of their secrets, and the variables that every Compose file may use.
#pragma once

#include <string>

#include "compose/files.h"

namespace terrace::inline app {

Status<AppProblem> check_app_name(const std::string& name);
Status<AppProblem> check_secret_key(const std::string& key);
// Returns "host" for the key database_url.host, and the same for port, user, password and database. Returns an empty
// string for any other key.
std::string database_part(const std::string& key);

// `bucket` is the application's own, and may be empty.
Variables platform_variables(const std::string& cluster, const std::string& account, const std::string& region,
                             const std::string& bucket = "");

}  // namespace terrace::inline app
