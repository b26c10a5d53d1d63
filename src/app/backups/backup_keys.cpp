#include "app/backups/backup_keys.h"

#include <array>

#include "app/parameters.h"
#include "aws/to_error.h"
#include "base/encoding.h"
#include "compose/files.h"
#include "records/data/backups.h"

namespace terrace::inline app {

namespace {

constexpr size_t kBackupKeyBytes = 32;

}  // namespace

std::string backup_key_parameter(const std::string& cluster) {
  return "/" + cluster + "/backups/key";
}

std::string imported_password_parameter(const std::string& cluster, const std::string& app, const std::string& key) {
  return "/" + cluster + "/backups/passwords/" + app + "/" + key;
}

std::string BackupKey::id() const {
  return short_hash(secret);
}

std::string BackupKey::password_of(const std::string& app) const {
  return hex_encode(hmac_sha256(secret, app));
}

Task<Result<BackupKey>> ensure_backup_key(aws::Client& client, Random& random, std::string cluster) {
  const std::string name = backup_key_parameter(cluster);
  const Result<std::optional<SecretValue>> stored = co_await read_secret(client, name);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (const std::optional<SecretValue>& known = *stored) co_return BackupKey{known->value};
  std::array<uint8_t, kBackupKeyBytes> bytes{};
  random.fill(bytes);
  const BackupKey key{hex_encode(std::string(bytes.begin(), bytes.end()))};
  nlohmann::json params{{"Name", name},
                        {"Type", "SecureString"},
                        {"Value", key.secret},
                        {"Description", "Key of the applications' backups"},
                        {"Overwrite", false}};
  const aws::ApiResult put = co_await client.call("ssm", "PutParameter", std::move(params));
  if (put.ok()) co_return key;
  // Another job may have been first.
  const Result<std::optional<SecretValue>> other = co_await read_secret(client, name);
  if (!other.ok() || !*other) co_return Failure{aws::to_error(put.error())};
  co_return BackupKey{other->value().value};
}

Task<Result<std::optional<std::string>>> find_backup_password(aws::Client& client, std::string cluster, std::string app,
                                                              std::string key) {
  Result<std::optional<SecretValue>> stored = co_await read_secret(client, backup_key_parameter(cluster));
  if (!stored.ok()) co_return Failure{stored.error()};
  const BackupKey own{stored->value_or(SecretValue()).value};
  if (own.id() == key) co_return std::optional(own.password_of(app));
  stored = co_await read_secret(client, imported_password_parameter(cluster, app, key));
  if (!stored.ok()) co_return Failure{stored.error()};
  const std::optional<SecretValue>& imported = *stored;
  co_return imported ? std::optional(imported->value) : std::nullopt;
}

records::Record<std::string> sealed_password(const std::string& app, const std::string& key,
                                             const pki::Certificate& root) {
  return kSealedPassword.of(app).of(key).of(short_hash(root.public_key.pem()));
}

}  // namespace terrace::inline app
