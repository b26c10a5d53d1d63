#include "records/data/backups.h"

#include <algorithm>
#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kBackupKinds = {"scheduled", "manual", "before-restore"};
constexpr const char* kBackupRemedy = "Restore its previous version in S3, or use another backup.";

}  // namespace

const Record<AppBackup> kAppBackup{{"backups/{APP}/{ID}.json", 1U << 20U, RecordKind::kLasting, "", kBackupRemedy}};
const Record<std::string> kBackedUpApp{
    {"applications/{APP}/{ID}.enc", 32U << 20U, RecordKind::kLasting, "", kBackupRemedy}};
const Record<std::string> kSealedPassword{
    {"passwords/{APP}/{KEY}/{ROOT}.pem", 1U << 16U, RecordKind::kLasting, "", "Restore its previous version in S3."}};

std::string restic_folder(const std::string& app, const std::string& key) {
  return "restic/" + app + "/" + key;
}

std::string to_string(BackupKind kind) {
  return kBackupKinds.at(static_cast<size_t>(kind));
}

std::set<std::string> AppBackup::volumes() const {
  std::set<std::string> all;
  for (const BackupPart& part : parts) all.insert(part.volumes.begin(), part.volumes.end());
  return all;
}

uint64_t AppBackup::bytes() const {
  uint64_t sum = database ? database->bytes : 0;
  for (const BackupPart& part : parts) sum += part.bytes;
  return sum;
}

uint64_t AppBackup::pause() const {
  return parts.empty() ? 0 : std::ranges::max(parts, {}, &BackupPart::pause).pause;
}

void describe(Fields& fields, SavedCopy& copy) {
  fields.required("id", copy.id);
  fields.always("number", copy.number);
  fields.always("services", copy.services);
}

void describe(Fields& fields, BackupPart& part) {
  fields.required("snapshot", part.snapshot);
  fields.always("bytes", part.bytes);
  fields.optional("instance", part.instance);
  fields.optional("volumes", part.volumes);
  fields.optional("pause", part.pause);
  fields.optional("copies", part.copies);
  fields.optional("identity", part.identity);
  fields.optional("disk_snapshots", part.has_snapshots);
}

void describe(Fields& fields, AppBackup& backup) {
  fields.layout = Layout::kIndented;
  fields.required("id", backup.id);
  fields.required("app", backup.app);
  fields.always("cluster", backup.cluster);
  fields.always("kind", AsWord<BackupKind>{backup.kind, kBackupKinds, BackupKind::kManual});
  fields.required("time", AsTime{backup.time});
  fields.required("key", backup.key);
  fields.always("version", backup.version);
  fields.optional("images", backup.images);
  fields.optional("replaced", backup.replaced);
  fields.optional("gaps", backup.gaps);
  fields.always("application_sha256", backup.application_sha256);
  fields.always("sealed", backup.is_sealed);
  fields.required("parts", backup.parts);
  fields.optional("database", backup.database);
  fields.optional("missing", backup.missing);
  fields.optional("warnings", backup.warnings);
}

void describe(Fields& fields, BackedUpApp& app) {
  fields.layout = Layout::kIndented;
  fields.required("version", app.version);
  fields.always("scales", app.scales);
  fields.always("secrets", app.secrets);
  fields.optional("missing_secrets", app.missing_secrets);
}

}  // namespace terrace::inline records
