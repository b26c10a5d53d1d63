// Prepares a restore: finds the backup and its password, shows what it replaces, and asks the swarm leader for it.
#pragma once

#include <functional>
#include <string>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

struct RestoreOptions {
  std::string app;
  std::string backup = {};  // an ID, or its beginning; empty for the newest
  std::string into = {};    // another application
  std::string from = {};    // another cluster's bucket
  std::string node = {};    // whose copy counts, of a volume with several in the backup
  std::string certs = "certs";
  bool skips_backup = false;
  bool is_approved = false;
  std::function<Result<std::string>()> ask_passphrase = {};

  const std::string& target() const { return into.empty() ? app : into; }
};

// Returns the ID of the job. If the same restore is going on, that is its ID.
Result<std::string> request_restore(Apps& apps, const RestoreOptions& options);

}  // namespace terrace::cluster
