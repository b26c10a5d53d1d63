// Prepares a restore: finds the backup and its password, shows what it replaces, and asks the swarm leader for it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/apps/data/backup_access.h"
#include "cluster/apps/data/restore_request.h"
#include "cluster/apps/deploy.h"

namespace terrace::cluster {

struct RestoreOptions {
  std::string app;
  std::string backup = {};  // an ID, or its beginning; empty for the newest
  std::string into = {};    // another application
  std::string from = {};    // another cluster's bucket
  std::string node = {};    // whose copy counts, of a volume with several in the backup
  CertsFolder certs = {};
  RestoreScope scope = {};
  bool takes_secrets = false;
  std::set<std::string> secret_keys = {};  // the only ones that it takes; empty for all
  bool skips_backup = false;
  Consent consent = {};

  const std::string& target() const { return into.empty() ? app : into; }
  bool takes_secret(const std::string& key) const {
    return takes_secrets && (secret_keys.empty() || secret_keys.contains(key));
  }
};

struct RequestedRestore {
  std::string job;
  std::map<std::string, std::string> secrets = {};  // the backup's values that are still to be set, by key
  std::optional<AppRequest> deploy = {};            // of the last one that was set
  std::optional<RestoreScope> undo = {};            // the part of the job's own backup that it has replaced
};

// If the same restore is going on, returns its job.
Result<RequestedRestore> request_restore(Apps& apps, const RestoreOptions& options);

// Sets the backup's secrets once the job has replaced the data. Until then, the present data needs the present ones.
Status<> set_restored_secrets(Apps& apps, const DataJobReport& job, RequestedRestore& restore);

}  // namespace terrace::cluster
