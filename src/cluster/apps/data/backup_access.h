// Gets the password of a backup from Parameter Store, or with the key of a root CA. Nodes never have that key.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "cluster/apps/apps.h"
#include "pki/certificate.h"
#include "records/storage/bucket_store.h"

namespace terrace::cluster {

struct CertsFolder {
  std::string path = "certs";
  std::function<Result<std::string>()> ask_passphrase = {};
};

struct BackupPassword {
  std::string text;
  bool is_unsealed = false;  // Parameter Store does not have it
};

Result<BackupPassword> find_password(const Apps& apps, BucketStore& bucket, const AppBackup& backup,
                                     const CertsFolder& certs);

// Returns the root CA's key for a check. Without its file or a passphrase, it warns and returns nullopt.
Result<std::optional<pki::PrivateKey>> root_key_for_check(const Apps& apps, const CertsFolder& certs);
// Fails unless the key opens the right password for all backups that this cluster has taken of the application.
Status<> check_sealed_passwords(const Apps& apps, const std::string& app, const pki::PrivateKey& root);

}  // namespace terrace::cluster
