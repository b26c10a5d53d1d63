// The operations on a cluster's certificates. They lie in certs/ of the cluster directory, keys with mode 0600 and
// those of CAs encrypted by a passphrase that only the operator has. The etcd CA is published in SSM's Parameter Store,
// where etcd nodes alone may read it, for they sign certificates for themselves. Other operators get certs/ from the
// config bucket.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>
#include "cluster/cluster_directory.h"
#include "cluster/cluster_lock.h"
#include "cluster/consent.h"
#include "cluster/secrets/certificates.h"
#include "cluster/secrets/stored_certificates.h"

namespace terrace::cluster {

class ClusterCertificates {
 public:
  // Asks for the passphrase of the CA keys. A new one is entered twice.
  using AskPassphrase = std::function<Result<std::string>(bool is_new)>;

  // Without `lock`, each change takes the cluster's lock itself.
  explicit ClusterCertificates(Directory& directory, AskPassphrase ask = {}, ClusterLock* lock = nullptr)
      : directory_(directory), ask_(std::move(ask)), lock_(lock) {}

  // Reads certs/, the stored copy and the published CA.
  Status<> read();
  // Fails if the version that the stored index names is gone.
  Status<> check_stored() const;
  // These two return whether they have issued a certificate. Without names, renew() takes those that expire soon.
  // With `for_all_stacks`, create() makes the site's certificate wherever `up all` may need it.
  Result<bool> create(bool for_all_stacks);
  Result<bool> renew(const std::vector<std::string>& names, Renewal how);
  Status<> fetch();
  Status<> remove(Consent consent);

  // What the last operation has found.
  const Certificates& certificates() const { return *certificates_; }
  const LocalCertificates& local() const { return local_; }
  const std::optional<StoredCertificates>& stored() const { return stored_; }
  std::string parameter() const { return etcd_ca_parameter(directory_.values().name); }
  Published published() const { return compare_bundle(*certificates_, bundle_); }
  LocalCopy local_copy() const { return compare_certificates(local_, stored_); }
  bool needs_care() const;

 private:
  const Cluster& cluster() const { return directory_.cluster(); }
  std::string bucket() const { return directory_.bucket("config"); }
  Status<> begin_change(const std::string& command);
  Status<> take_folder();
  Status<> read_folder();
  Status<> read_published();
  Status<> read_stored();
  Status<> catch_up();
  Status<> write_files(const std::string& folder, const CertificateFiles& files) const;
  Status<> record(const CertificateFiles& stored) const;
  Status<> download();
  Status<> store();
  Status<> may_publish() const;
  Status<> get_passphrase();
  Status<> publish();
  Status<> keep_replaced_files() const;
  Result<std::vector<pki::PrivateKey>> replaced_root_keys();
  Status<> reseal_backups();
  Result<bool> bring_up(bool replaces_root = false);

  Directory& directory_;
  AskPassphrase ask_;
  std::unique_ptr<FileLock> folder_lock_;
  std::optional<ClusterLock> own_lock_;
  ClusterLock* lock_;
  std::optional<Certificates> certificates_;
  LocalCertificates local_;
  std::optional<StoredCertificates> stored_;
  std::optional<std::string> bundle_;
  std::string passphrase_;
  bool with_site_ = false;
};

}  // namespace terrace::cluster
