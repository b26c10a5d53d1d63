// `terrace apps remove -delete-data`: what it deletes, what stays, and its request.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/apps/data/backups.h"
#include "cluster/consent.h"

namespace terrace::cluster {

struct Purge {
  std::string app;
  bool is_deployed = false;
  bool takes_backup = false;
  std::set<std::string> volumes = {};
  bool has_database = false;
  std::set<std::string> secrets = {};
  std::set<std::string> unsaved = {};            // those of them that no backup takes
  std::map<std::string, std::string> kept = {};  // why each of these stays
};

// Finds the application's data, lists it, and asks. Changes nothing.
Result<Purge> plan_purge(Apps& apps, const std::string& app, Consent consent);

// Has the swarm leader take the last backup, and delete the volumes and the database. The application must be removed.
Result<JobName> request_purge(Apps& apps, const Purge& purge);

// Returns sentences on how to restore or delete the application's backups.
std::string backups_advice(const Apps& apps, const std::string& app);

}  // namespace terrace::cluster
