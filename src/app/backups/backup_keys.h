// The passwords of restic's repositories. Each application's is derived from the cluster's key in Parameter Store. A
// copy in the backup bucket is sealed for the operators' root CA, so that it outlives the cluster's region.
#pragma once

#include <optional>
#include <string>

#include "aws/client.h"
#include "base/random.h"
#include "pki/certificate.h"
#include "records/storage/record.h"
#include "records/storage/store.h"

namespace terrace::inline app {

std::string backup_key_parameter(const std::string& cluster);
// Where `terrace apps restore` puts the password of a repository that another key has made.
std::string imported_password_parameter(const std::string& cluster, const std::string& app, const std::string& key);

struct BackupKey {
  std::string secret;

  std::string id() const;
  std::string password_of(const std::string& app) const;
};

// Creates the key if the cluster has none.
Task<Result<BackupKey>> ensure_backup_key(aws::Client& client, Random& random, std::string cluster);

// Returns the password of a repository, or nullopt if Parameter Store does not have it. `key` is an ID.
Task<Result<std::optional<std::string>>> find_backup_password(aws::Client& client, std::string cluster, std::string app,
                                                              std::string key);

// Returns the object with a repository's password for this root CA. `key` is an ID.
records::Record<std::string> sealed_password(const std::string& app, const std::string& key,
                                             const pki::Certificate& root);

}  // namespace terrace::inline app
