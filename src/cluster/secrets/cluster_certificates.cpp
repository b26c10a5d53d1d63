#include "cluster/secrets/cluster_certificates.h"

#include <fmt/format.h>
#include "app/backups/backup_keys.h"
#include "aws/objects.h"
#include "base/age.h"
#include "cluster/data_requests.h"
#include "cluster/may_change.h"
#include "cluster/parameters.h"
#include "cluster/secrets/backup_passwords.h"

namespace terrace::cluster {

Status<> ClusterCertificates::take_folder() {
  TRY(on_disk("Cannot create the folder for certificates", make_certificate_folder(directory_.files)));
  auto lock = TRY(on_disk("Cannot lock the folder for certificates",
                          directory_.files.try_lock(std::string(kCertificateFolder) + "/.lock")));
  if (!lock)
    return refuse("The certificates are locked",
                  "Another terrace process is working on them and holds certs/.lock. Nothing was changed. Wait "
                  "for it to finish, then run the same command again.");
  folder_lock_ = std::move(*lock);
  return {};
}

Status<> ClusterCertificates::read_folder() {
  CertificateOwner owner = certificate_owner(directory_.values());
  owner.wants_site = owner.wants_site || with_site_;
  certificates_.emplace(directory_.files, directory_.loop.clock(), directory_.random, std::move(owner));
  if (const Status<std::string> read = certificates_->read(); !read)
    return refuse("Cannot read a certificate", read.error());
  local_ = TRY(on_disk("Cannot read a certificate", read_local_certificates(directory_.files)));
  return {};
}

Status<> ClusterCertificates::read_published() {
  TRY(read_folder());
  bundle_ = TRY(directory_.query("Reading the published etcd CA", read_parameter(directory_.aws(), parameter())));
  return {};
}

Status<> ClusterCertificates::read_stored() {
  if (!directory_.was_created("s3")) return shown_unless(directory_.can_read("s3"));
  stored_ =
      TRY(cluster().call("Reading the stored certificates", read_stored_certificates(directory_.aws(), bucket())));
  return {};
}

Status<> ClusterCertificates::read() {
  TRY(directory_.connect());
  TRY(read_published());
  return read_stored();
}

Status<> ClusterCertificates::check_stored() const {
  if (!stored_ ||
      TRY(cluster().call("Reading the stored certificates", has_stored_version(directory_.aws(), bucket(), *stored_))))
    return {};
  return Failure{lost_version(bucket(), *stored_)};
}

Status<> ClusterCertificates::begin_change(const std::string& command) {
  TRY(may_change(directory_));
  TRY(take_folder());
  if (lock_ == nullptr) {
    lock_ = &own_lock_.emplace(cluster(), directory_.reporter);
    TRY(lock_->acquire(command));
  }
  return read_published();
}

// Makes sure that a change starts from the certificates that the other operators have.
Status<> ClusterCertificates::catch_up() {
  TRY(read_stored());
  if (is_outdated(local_copy()))
    return refuse("The certificates of this machine are outdated",
                  "Nothing was changed. " + outdated_text(local_copy()));
  return stored_ && local_copy() == LocalCopy::kMissing ? download() : Status<>();
}

Status<> ClusterCertificates::write_files(const std::string& folder, const CertificateFiles& files) const {
  Status<FileError> written = directory_.files.make_directories(folder, 0755);
  for (const auto& [name, text] : files) {
    const bool is_secret = text.find("PRIVATE KEY") != std::string::npos;
    if (written) written = directory_.files.write_atomic(join_path(folder, name), text, is_secret ? 0600 : 0644);
  }
  return on_disk("Cannot write a certificate", written);
}

Status<> ClusterCertificates::record(const CertificateFiles& stored) const {
  return on_disk("Cannot write to certs/", write_certificate_base(directory_.files, stored));
}

Status<> ClusterCertificates::keep_replaced_files() const {
  const std::string backup = fmt::format("{}/replaced-{}", kCertificateFolder, directory_.random.uuid().substr(0, 8));
  TRY(write_files(backup, local_.files));
  directory_.reporter.say(fmt::format("Copied the previous files to {}/", backup));
  return {};
}

// Returns those that the present passphrase opens.
Result<std::vector<pki::PrivateKey>> ClusterCertificates::replaced_root_keys() {
  std::vector<pki::PrivateKey> keys;
  const std::vector<DirectoryEntry> entries =
      TRY(on_disk("Cannot read certs/", directory_.files.list(kCertificateFolder)));
  for (const DirectoryEntry& each : entries) {
    const auto pem = directory_.files.read(fmt::format("{}/{}/{}-key.pem", kCertificateFolder, each.name, kRootCa));
    if (!pem.ok()) continue;
    if (passphrase_.empty()) TRY(get_passphrase());
    if (auto key = pki::read_key(*pem, passphrase_); key.ok()) keys.push_back(std::move(*key));
  }
  return keys;
}

Status<> ClusterCertificates::reseal_backups() {
  const std::optional<pki::Certificate>& root = certificates_->report(kRootCa).certificate;
  const Status<> sealed =
      root ? reseal_passwords(directory_, *root, [this] { return replaced_root_keys(); }) : Status<>();
  if (sealed.ok()) return {};
  return fail_with(
      Error::kOther, "certs/ may not open the backups yet",
      sentences_of(sealed.error()) + " The certificates are in place. To finish, run \"terrace certs create\".");
}

Status<> ClusterCertificates::download() {
  const CertificateFiles files =
      TRY(cluster().call("Downloading the certificates", download_certificates(directory_.aws(), bucket(), *stored_)));
  if (local_copy() != LocalCopy::kMissing && local_copy() != LocalCopy::kSame) TRY(keep_replaced_files());
  TRY(write_files(kCertificateFolder, files));
  TRY(record(files));
  directory_.reporter.say(
      fmt::format("Downloaded {} from s3://{} into certs/", count_text(std::ssize(files), "file"), bucket()));
  return read_folder();
}

// Runs before the etcd CA is published: of two operators, only the one who stores first publishes.
Status<> ClusterCertificates::store() {
  if (!directory_.was_created("s3")) {
    directory_.reporter.say("\"terrace up\" stores the certificates once it has created the config bucket.");
    return {};
  }
  local_ = TRY(on_disk("Cannot read a certificate", read_local_certificates(directory_.files)));
  if (local_copy() == LocalCopy::kSame) return record(local_.files);
  if (!TRY(cluster().call("Storing the certificates",
                          store_certificates(directory_.aws(), bucket(), local_.files, stored_))))
    return refuse("Another operator changed the certificates at the same time",
                  "The cluster keeps theirs. To download them, run \"terrace certs fetch\".");
  directory_.reporter.say(fmt::format("Stored the certificates in s3://{} (encrypted with KMS)", bucket()));
  TRY(record(local_.files));
  return read_stored();
}

// Fails if what is published must not be replaced by what is here.
Status<> ClusterCertificates::may_publish() const {
  switch (published()) {
    case Published::kForeign:
      return refuse(
          "The cluster uses a different etcd CA",
          fmt::format(
              "The nodes of etcd trust the CA published as {}, and it is not the one in certs/ on this "
              "machine. Nothing was changed. Run \"terrace up s3\" on the machine that created it, which stores "
              "certs/, and then \"terrace certs fetch\" here. If that folder is lost, run \"terrace certs delete\" and "
              "create new certificates.",
              parameter()));
    case Published::kNewer:
      return refuse(
          "The cluster uses a newer etcd CA",
          fmt::format("Another operator renewed it: the CA published as {} is newer than certs/etcd-ca.pem on "
                      "this machine. Nothing was changed. That operator must run \"terrace up s3\", which stores it. "
                      "Then run \"terrace certs fetch\".",
                      parameter()));
    default:
      return {};
  }
}

Status<> ClusterCertificates::get_passphrase() {
  constexpr size_t kShortestPassphrase = 8;
  const bool is_new = !certificates_->has_key(kRootCa) && !certificates_->has_key(kEtcdCa);
  passphrase_ = TRY(ask_(is_new));
  if (is_new && passphrase_.size() < kShortestPassphrase)
    return refuse("The passphrase is too short",
                  fmt::format("It protects the CA keys and must have at least {} characters. Nothing was changed.",
                              kShortestPassphrase));
  for (const CertificateReport& report : certificates_->reports()) {
    if (!report.is_ca || report.state == CertificateState::kForeign || !certificates_->has_key(report.name)) continue;
    Status<std::string> opens = certificates_->check_passphrase(report.name, passphrase_);
    if (!opens) return refuse("Wrong passphrase", opens.error() + " Nothing was changed.");
  }
  return lock_->renew();
}

Status<> ClusterCertificates::publish() {
  Result<std::string, std::string> bundle = certificates_->etcd_ca_bundle(passphrase_, bundle_);
  if (!bundle) return refuse("Cannot publish the etcd CA", bundle.error());
  TRY(cluster().call("Publishing the etcd CA", write_parameter(directory_.aws(), parameter(), *bundle,
                                                               "The CA that the etcd nodes of this cluster sign with",
                                                               directory_.values().name, bundle_.has_value())));
  bundle_ = std::move(*bundle);
  directory_.reporter.say(fmt::format("Published the etcd CA for the nodes as {} (encrypted with KMS)", parameter()));
  return {};
}

// Makes everything that is due, and publishes the etcd CA where that changed.
Result<bool> ClusterCertificates::bring_up(bool replaces_root) {
  TRY(may_publish());
  const bool has_work = certificates_->is_due();
  if (has_work || published() != Published::kSame) TRY(get_passphrase());
  // Until all passwords are sealed again, the backups need the old key.
  const bool endangers_backups = replaces_root && has_backups(directory_).value_or(true);
  if (endangers_backups) TRY(keep_replaced_files());
  // What an interrupted run has not published goes first: after two new keys nothing would tell that it is ours.
  if (published() == Published::kOlder) {
    TRY(store());
    TRY(publish());
  }
  while (certificates_->is_due()) {
    TRY(directory_.reporter.check_interrupt());
    Result<std::string, std::string> name = certificates_->issue_next(passphrase_);
    if (!name) return refuse("Cannot create a certificate", name.error());
    const CertificateReport& made = certificates_->report(*name);
    directory_.reporter.say(fmt::format("Created {:<22} valid until {}", made.file,
                                        pki::moment_text(made.certificate->validity.not_after)));
  }
  TRY(store());
  if (published() != Published::kSame) TRY(publish());
  if (!endangers_backups && !directory_.was_created(kBackupsStack)) return has_work;
  // The backups' region may be down, which must not fail a renewal that keeps the root.
  const Status<> sealed = reseal_backups();
  if (endangers_backups) TRY(sealed);
  if (!sealed.ok()) directory_.reporter.warn(sealed.error().message, sealed.error().detail);
  return has_work;
}

Result<bool> ClusterCertificates::create(bool for_all_stacks) {
  TRY(directory_.connect());
  with_site_ = for_all_stacks && (!directory_.was_created("etcd") || directory_.was_created("elb-dockerhub"));
  TRY(begin_change("certs create"));
  TRY(catch_up());
  return bring_up();
}

Status<> ClusterCertificates::fetch() {
  TRY(directory_.connect());
  TRY(read_stored());
  if (!stored_)
    return refuse("The config bucket has no certificates",
                  "To store them, run \"terrace up s3\" on the machine that has certs/. If the cluster has none "
                  "yet, run \"terrace certs create\".");
  TRY(take_folder());
  TRY(read_folder());
  return download();
}

Result<bool> ClusterCertificates::renew(const std::vector<std::string>& names, Renewal how) {
  TRY(begin_change("certs renew"));
  TRY(catch_up());
  for (const std::string& name : names) {
    if (!certificates_->knows(name)) {
      std::string known;
      for (const CertificateReport& report : certificates_->reports())
        known += (known.empty() ? "" : ", ") + report.name;
      return refuse("Unknown certificate",
                    fmt::format("There is no certificate \"{}\". The certificates are: {}.", name, known));
    }
    certificates_->renew(name, how);
  }
  if (how == Renewal::kNewKey && names.size() != 1)
    return refuse("-new-key needs one certificate",
                  "Give the name of one certificate. Keys are changed one at a time, because the nodes must "
                  "receive each new CA key first.");
  if (names.empty()) certificates_->renew_expiring();
  return bring_up(how == Renewal::kNewKey && names.front() == kRootCa);
}

bool ClusterCertificates::needs_care() const {
  for (const CertificateReport& report : certificates_->reports()) {
    if (report.state == CertificateState::kMissing || report.state == CertificateState::kStale ||
        report.state == CertificateState::kExpired)
      return true;
  }
  return published() != Published::kSame || is_outdated(local_copy());
}

Status<> ClusterCertificates::remove(Consent consent) {
  TRY(begin_change("certs delete"));
  std::vector<std::string> files;
  for (const CertificateReport& report : certificates_->reports()) {
    if (report.state == CertificateState::kForeign) continue;
    for (const std::string& file : {report.file, report.key_file}) {
      if (directory_.files.exists(file)) files.push_back(file);
    }
  }
  std::vector<std::string> objects;
  if (directory_.was_created("s3"))
    objects =
        TRY(cluster().call("Reading the stored certificates", list_stored_certificates(directory_.aws(), bucket())));
  if (files.empty() && objects.empty() && !bundle_) {
    directory_.reporter.say("This cluster has no certificates.");
    return {};
  }
  Question question{
      "Deletion", "Do you really want to delete the cluster's certificates?",
      fmt::format("This deletes {} in certs/, including the CA keys, their copy in the config bucket, and the SSM "
                  "parameter {}. Running nodes keep their certificates for up to two days, then switch to another CA. "
                  "etcd is unavailable during the switch.",
                  count_text(std::ssize(files), "file"), parameter())};
  const bool may_lose = consent.auto_approve && consent.allow_data_loss;  // even if the bucket is unreachable
  if (!may_lose && TRY(has_backups(directory_))) {
    const std::string need = fmt::format(
        "The root CA's key opens the backups in {}. Without it, only the parameter {} does, if that still exists.",
        directory_.bucket("backups"), app::backup_key_parameter(directory_.values().name));
    TRY(consent.allow(directory_.values(), {"Deleting a key of the backups needs -allow-data-loss", need}));
    directory_.reporter.caution(need);
    question.cluster_name = directory_.values().name;
  }
  TRY(consent.ask(*lock_, question));
  TRY(cluster().call("Deleting the published etcd CA", remove_parameter(directory_.aws(), parameter())));
  for (const std::string& key : objects)
    TRY(cluster().call("Deleting the stored certificates", aws::remove_object(directory_.aws(), bucket(), key)));
  for (const std::string& file : files) TRY(on_disk("Cannot delete a file", directory_.files.remove(file)));
  directory_.reporter.say("Deleted the cluster's certificates: all files, the stored copy and the published etcd CA.");
  return {};
}

}  // namespace terrace::cluster
