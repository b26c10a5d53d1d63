#include "app/backups/backup_bucket.h"

#include <algorithm>

#include "app/compat/compose.h"
#include "app/parameters.h"
#include "app/versions/versions.h"
#include "base/encoding.h"
#include "base/try.h"
#include "pki/encryption.h"

namespace terrace::inline app {

AppBackups BackupListing::by_app() const {
  AppBackups found;
  for (const auto& [key, object] : objects) found[object.second.app].push_back(object.second);
  for (auto& [app, backups] : found) std::ranges::stable_sort(backups, {}, &AppBackup::time);
  return found;
}

Task<Result<BackupListing>> list_backups(BucketStore& bucket, std::string app, BackupListing known) {
  const std::string prefix = app.empty() ? kAppBackup.prefix() : kAppBackup.of(app).prefix();
  const Result<std::vector<ListedObject>> listed = co_await bucket.list(prefix);
  if (!listed.ok()) co_return Failure{listed.error()};
  BackupListing listing;
  for (const ListedObject& each : *listed) {
    const std::optional<std::vector<std::string>> names = kAppBackup.names_in(each.key);
    if (!names) continue;
    if (const auto same = known.objects.find(each.key);
        same != known.objects.end() && same->second.first == each.etag) {
      listing.objects.insert(*same);
      continue;
    }
    const auto record = kAppBackup.of(names->front()).of(names->back());
    const Result<Stored<AppBackup>> stored = co_await record.read(bucket);
    if (!stored.ok() && stored.error().code != Error::kDamaged) co_return Failure{stored.error()};
    if (!stored.ok()) {
      listing.damaged.push_back(stored.error());
    } else if (const std::optional<AppBackup>& backup = stored->value) {
      if (backup->app == names->front() && backup->id == names->back()) {
        listing.objects[each.key] = {stored->object.etag, *backup};
      } else {
        listing.damaged.push_back(record.damaged("it describes another backup"));
      }
    }
  }
  co_return listing;
}

Task<Result<BackedUpApp>> read_deployed_app(aws::Client& client, DurableStore& store, std::string cluster,
                                            std::string app, std::string version, AppRecord record,
                                            Variables variables) {
  const Result<std::optional<StoredVersion>> read = co_await read_version(store, app, version);
  if (!read.ok()) co_return Failure{read.error()};
  const std::optional<StoredVersion>& stored = *read;
  if (!stored) co_return Failure{"version " + version + " is missing or damaged in the bucket"};
  const Result<Composition, AppProblem> composition = read_composition(app, stored->version.files, variables);
  if (!composition.ok()) co_return Failure{composition.error().summary};
  BackedUpApp found{stored->version, record.target.scales, {}};
  SecretVersions used = stored->version.secrets;
  used.merge(record.secrets_in_use());
  for (const auto& [name, secret] : composition->secrets) {
    const std::string parameter = secret_parameter(cluster, app, secret.parameter);
    const Result<std::optional<SecretValue>> value = co_await read_secret(client, parameter, used[secret.parameter]);
    if (!value.ok()) co_return Failure{value.error()};
    if (const std::optional<SecretValue>& known = *value) found.secrets[secret.parameter] = known->value;
    if (!*value) found.missing_secrets.insert(secret.parameter);
  }
  co_return found;
}

Task<Status<>> record_backup(DurableStore& bucket, Random& random, AppBackup backup, BackedUpApp app,
                             std::string password) {
  const Result<std::string, std::string> encrypted = pki::encrypt(to_text(std::move(app)), password, random);
  if (!encrypted.ok()) co_return Failure{encrypted.error()};
  const auto application = kBackedUpApp.of(backup.app).of(backup.id);
  CO_TRY(co_await application.write(bucket, *encrypted));
  backup.application_sha256 = hex_encode(sha256(*encrypted));
  const auto record = kAppBackup.of(backup.app).of(backup.id);
  co_return co_await record.write(bucket, backup);
}

Task<Result<BackedUpApp>> read_backed_up_app(DurableStore& bucket, AppBackup backup, std::string password) {
  const auto record = kBackedUpApp.of(backup.app).of(backup.id);
  const Result<Stored<std::string>> stored = co_await record.read(bucket);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!stored->value) co_return Failure{record.lost()};
  const std::string& bytes = stored->object.body;
  if (hex_encode(sha256(bytes)) != backup.application_sha256)
    co_return Failure{record.damaged("its checksum is wrong")};
  const Result<std::string, std::string> text = pki::decrypt(bytes, password);
  if (!text.ok()) co_return Failure{record.damaged(text.error())};
  co_return from_text<BackedUpApp>(*text);
}

Task<Result<std::vector<std::string>>> check_backup_objects(BucketStore& bucket, std::string app, BackupKey key) {
  const BackupListing nothing;
  const Result<BackupListing> listing = co_await list_backups(bucket, app, nothing);
  if (!listing.ok()) co_return Failure{listing.error()};
  if (!listing->damaged.empty()) co_return Failure{listing->damaged.front()};
  const std::string password = key.password_of(app);
  const std::vector<AppBackup> backups = listing->by_app()[app];
  std::vector<std::string> unread;
  for (const AppBackup& backup : backups) {
    if (backup.key != key.id()) {
      unread.push_back(backup.id);
      continue;
    }
    const Result<BackedUpApp> read = co_await read_backed_up_app(bucket, backup, password);
    if (!read.ok()) co_return Failure{read.error()};
  }
  co_return unread;
}

Task<Status<>> delete_backups(ErasingStore& bucket, std::string app, std::set<std::string> ids) {
  for (const std::string& id : ids) {
    const std::string backup = kAppBackup.of(app).of(id).key;
    const std::string application = kBackedUpApp.of(app).of(id).key;
    CO_TRY(co_await bucket.erase(backup));
    CO_TRY(co_await bucket.erase(application));
  }
  co_return Status<>();
}

}  // namespace terrace::inline app
