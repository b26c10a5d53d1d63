// Seals the password of an application's backups for the root CA that the nodes have.
#pragma once

#include <string>

#include "app/backups/backup_keys.h"

namespace terrace::node {

// Stores the sealed password. Returns false if the cluster has no root CA.
Task<Result<bool>> seal_backup_password(aws::Client& client, Random& random, DurableStore& bucket, std::string cluster,
                                        std::string app, BackupKey key);

}  // namespace terrace::node
