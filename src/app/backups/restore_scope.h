// Chooses the backup for a restore, and narrows the restore to a part of it. These are pure functions.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "records/data/data_jobs.h"

namespace terrace::inline app {

// Returns the names of the backup's volumes, and kDatabasePart if it has a dump.
std::set<std::string> parts_of(const AppBackup& backup);

// Returns the newest backup with the most of the `wanted` parts. If none are named, a whole backup goes before a
// partial one. Never returns one that a restore has taken, so that a repeated command does not undo the first,
// unless the parts are lost and that restore has left them alone. May return null.
const AppBackup* default_backup(const std::vector<AppBackup>& backups, const std::set<std::string>& wanted,
                                bool is_for_lost = false);

struct LaterRestores {
  const AppBackup* source = nullptr;  // of the last one, if it is known and differs from the default backup
  bool has_all = false;               // all lost volumes have got their data from `source`
  bool is_unclear = false;            // there was one, but it can't be told what the lost volumes have got
  // Unless `has_all`: the newer backups with a lost volume, and whether a restore has replaced what each has.
  std::vector<std::pair<const AppBackup*, bool>> newer = {};
};
// Returns what restores have done to the application's `lost` volumes since their default backup, `chosen`. No later
// backup has the data that they have put there.
LaterRestores later_restores(const AppBackup& chosen, const std::vector<AppBackup>& backups,
                             const std::vector<DataJobReport>& jobs, const std::string& app,
                             const std::set<std::string>& lost);

// Takes what is outside of the request's scope out of its source and its copies. `present` are the cluster's volumes.
void narrow_restore(DataRequest& request, const std::vector<VolumeReport>& present);

// Returns the options of `terrace apps restore` for a scope, each after a space.
std::string scope_options(const RestoreScope& scope);

// Returns the first of the restores with this source and scope that have last replaced the application's data, or null.
const DataJobReport* first_of_same_restores(const std::vector<DataJobReport>& jobs, const std::string& app,
                                            const std::string& source, const RestoreScope& scope);
// Returns the backup that undoes a restore, and its repetitions. Empty if there is none.
std::string undo_backup(const DataJobReport& restore);

}  // namespace terrace::inline app
