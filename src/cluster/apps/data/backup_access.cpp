#include "cluster/apps/data/backup_access.h"

#include <set>

#include <fmt/format.h>

#include "app/backups/backup_keys.h"
#include "cluster/apps/data/backups.h"
#include "cluster/secrets/backup_passwords.h"

namespace terrace::cluster {

namespace {

std::string root_key_path(const CertsFolder& certs) {
  return join_path(certs.path, "rootCA-key.pem");
}

Result<pki::PrivateKey> open_root_key(const CertsFolder& certs, const std::string& pem, const std::string& passphrase) {
  Result<pki::PrivateKey, std::string> key = pki::read_key(pem, passphrase);
  if (!key.ok())
    return refuse("Wrong passphrase", fmt::format("It does not open {}. Nothing was changed.", root_key_path(certs)));
  return std::move(*key);
}

Result<std::optional<std::string>> stored_password(const Apps& apps, const AppBackup& backup) {
  const Cluster& cluster = apps.cluster;
  return apps.run("Reading the key of the backups",
                  app::find_backup_password(cluster.aws().client(), cluster.values.name, backup.app, backup.key));
}

}  // namespace

Result<BackupPassword> find_password(const Apps& apps, BucketStore& bucket, const AppBackup& backup,
                                     const CertsFolder& certs) {
  if (const std::optional<std::string> known = TRY(stored_password(apps, backup))) return BackupPassword{*known};
  const std::string folder = kSealedPassword.of(backup.app).of(backup.key).prefix();
  if (TRY(apps.run("Listing the sealed passwords", bucket.list_keys(folder))).empty())
    return refuse("The backup's password is not in its bucket",
                  fmt::format("The cluster {} had no root CA. Only its parameter {} opens the backup.", backup.cluster,
                              app::backup_key_parameter(backup.cluster)));
  const Result<std::string, FileError> pem = apps.cluster.files.read(root_key_path(certs));
  if (!pem.ok())
    return refuse("This cluster does not have the backup's password",
                  fmt::format("The root CA of the cluster {} opens it, but its key can't be read: {}. Name the folder "
                              "with -certs=DIR.",
                              backup.cluster, pem.error().message));
  const std::string passphrase = TRY(certs.ask_passphrase());
  const pki::PrivateKey root = TRY(open_root_key(certs, *pem, passphrase));
  if (const auto opened = TRY(unseal_password(apps.cluster, bucket, backup.app, backup.key, root)))
    return BackupPassword{*opened, true};
  return refuse(
      fmt::format("The root CA in {} does not open the backup", certs.path),
      fmt::format("Name the folder certs/ of the cluster {} with -certs=DIR. Nothing was changed.", backup.cluster));
}

Result<std::optional<pki::PrivateKey>> root_key_for_check(const Apps& apps, const CertsFolder& certs) {
  const auto do_without = [&](const std::string& why) {
    apps.reporter.caution("This check does not try whether certs/ opens the backups. " + why);
    return std::optional<pki::PrivateKey>();
  };
  const Result<std::string, FileError> pem = apps.cluster.files.read(root_key_path(certs));
  if (!pem.ok()) return do_without("The root CA's key can't be read: " + pem.error().message + ".");
  const Result<std::string> passphrase = certs.ask_passphrase();
  if (!passphrase.ok()) return do_without("It needs the passphrase, on a terminal or in TERRACE_CA_PASSPHRASE.");
  return std::optional(TRY(open_root_key(certs, *pem, *passphrase)));
}

Status<> check_sealed_passwords(const Apps& apps, const std::string& app, const pki::PrivateKey& root) {
  BucketStore bucket(apps.cluster.aws().client(), backup_bucket(apps), advised);
  const std::vector<AppBackup> backups = TRY(list_backups(apps, bucket.bucket(), app));
  std::set<std::string> keys;
  for (const AppBackup& backup : backups) {
    if (backup.cluster != apps.cluster.values.name || !keys.insert(backup.key).second) continue;
    const std::optional<std::string> opened = TRY(unseal_password(apps.cluster, bucket, app, backup.key, root));
    const std::optional<std::string> stored = TRY(stored_password(apps, backup));
    if (!opened || (stored && stored != opened))
      return fail_with(Error::kOther, fmt::format("certs/ does not open the backup {} of {}", backup.id, app),
                       "Its password is not sealed for this root CA, so it would be lost with the cluster's region. To "
                       "see whether certs/ is that of the cluster, run \"terrace certs show\".");
  }
  return {};
}

}  // namespace terrace::cluster
