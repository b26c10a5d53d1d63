// The secret database_url, which the swarm leader manages for a listed application with a database.
#pragma once

#include <string>

#include "cli/commands/apps/apps_access.h"

namespace terrace::cli {

// Prints the error and returns false if the swarm leader manages the secret, or if AWS fails.
bool check_unmanaged(AppsAccess& access, const std::string& app, const std::string& key);

int apps_rotate_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
