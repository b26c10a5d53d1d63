// Reads and writes terrace's own objects in the backup bucket. The swarm leader and `terrace apps` use it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/backups/backup_keys.h"
#include "app/volumes/copies.h"
#include "base/random.h"
#include "compose/files.h"
#include "records/storage/bucket_store.h"

namespace terrace::inline app {

struct BackupListing {
  std::map<std::string, std::pair<std::string, AppBackup>> objects;  // with their ETags, by key
  std::vector<Error> damaged;

  AppBackups by_app() const;
};

// Lists the backups of `app`, or all if it is empty. Reads only those that `known` lacks.
Task<Result<BackupListing>> list_backups(BucketStore& bucket, std::string app, BackupListing known);

// Reads a version of an application from the cloudinit bucket, and the secrets that its tasks have. `record` may be
// empty.
Task<Result<BackedUpApp>> read_deployed_app(aws::Client& client, DurableStore& store, std::string cluster,
                                            std::string app, std::string version, AppRecord record,
                                            Variables variables);

// Stores the encrypted application, and then the backup. Can be repeated.
Task<Status<>> record_backup(DurableStore& bucket, Random& random, AppBackup backup, BackedUpApp app,
                             std::string password);
Task<Result<BackedUpApp>> read_backed_up_app(DurableStore& bucket, AppBackup backup, std::string password);

// Reads the record, the version and the secrets of each backup. Returns the IDs of those that another key has made.
Task<Result<std::vector<std::string>>> check_backup_objects(BucketStore& bucket, std::string app, BackupKey key);

Task<Status<>> delete_backups(ErasingStore& bucket, std::string app, std::set<std::string> ids);

}  // namespace terrace::inline app
