// While backups exist, their keys are data. Opens their sealed passwords, and seals them for a new root CA.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "pki/certificate.h"
#include "records/storage/bucket_store.h"

namespace terrace::cluster {

// Returns whether the cluster's backup bucket has anything, also if it is deleted and can still be brought back.
Result<bool> has_backups(Directory& directory);

// Returns the password of a repository, or nullopt if none of its sealed copies is for `root`. `key` is an ID.
Result<std::optional<std::string>> unseal_password(const Cluster& cluster, BucketStore& bucket, const std::string& app,
                                                   const std::string& key, const pki::PrivateKey& root);

// Seals each password for `root` that is sealed only for other roots. It takes them from Parameter Store, or opens them
// with the `earlier` keys. Warns of those that it can't get. Can be repeated.
Status<> reseal_passwords(Directory& directory, const pki::Certificate& root,
                          const std::function<Result<std::vector<pki::PrivateKey>>()>& earlier);

}  // namespace terrace::cluster
