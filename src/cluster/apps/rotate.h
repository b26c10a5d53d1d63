// The secret database_url, which the swarm leader manages for a listed application with a database.
#pragma once

#include <string>
#include "cluster/apps/apps.h"

namespace terrace::cluster {

// Returns whether terrace has created the database that the application's secret names. It may no longer be listed.
Result<bool> has_managed_database(Apps& apps, const std::string& app);

// Fails if the swarm leader manages the secret.
Status<> check_unmanaged(Apps& apps, const std::string& app, const std::string& key);

struct Rotation {
  std::string app;
  std::string request;
  DatabaseRecord before;
};

// Asks the swarm leader for a new database password.
Result<Rotation> request_rotation(Apps& apps, const std::string& app, std::optional<bool> verified);
// Waits until the old password is gone, and returns the new login. After kTimeout and kInterrupted the rotation
// continues in the cluster.
Result<std::string> await_rotation(Apps& apps, const Rotation& rotation, Duration timeout);

}  // namespace terrace::cluster
