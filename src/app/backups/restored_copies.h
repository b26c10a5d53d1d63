// Decides which copy in a backup replaces which copy of an application. `terrace apps restore` shows the result in its
// question, and the swarm leader restores exactly that. These are pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/volumes/users.h"
#include "base/result.h"
#include "records/data/data_jobs.h"

namespace terrace::inline app {

using VolumeNames = std::map<std::string, std::string>;  // in the restored application, by those in the backup

// Returns the names for a restore into another application: a volume keeps its key in the Compose file.
VolumeNames names_in_copy(const std::string& from, const Composition& source, const std::string& to,
                          const Composition& target);

// Guesses a volume's name in another application from its prefix, for jobs stored before 0.4.0.
std::string renamed_volume(const std::string& volume, const std::string& from, const std::string& to);

struct RestoreTarget {
  std::string app;
  VolumeUsers users;                  // of the version that it runs afterwards
  std::vector<VolumeReport> volumes;  // of the cluster
  VolumeNames names = {};             // a volume without an entry keeps its name
  std::string node = {};              // of a volume with several copies in the backup, only this instance's counts
};

// Leaves out the volumes that no user mounts, and the copies that have no counterpart. Fails if the operator must
// choose.
Result<std::vector<RestoredCopy>> match_copies(const AppBackup& backup, const RestoreTarget& target,
                                               bool follows_ids = true);

// Returns why one of the request's copies is a folder that must not be replaced, or an empty string.
std::string why_folder_stays(const RestoredCopy& copy, const DataRequest& request,
                             const std::vector<VolumeReport>& present);

}  // namespace terrace::inline app
