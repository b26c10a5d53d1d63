#include "cluster/secrets/backup_passwords.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "app/backups/backup_keys.h"
#include "base/json_fields.h"
#include "pki/encryption.h"
#include "records/data/backups.h"

namespace terrace::cluster {

namespace {

using Repositories = std::set<std::pair<std::string, std::string>>;  // each is an application and the ID of a key

Result<Repositories> not_sealed_for(const Cluster& cluster, BucketStore& bucket, const pki::Certificate& root) {
  const std::vector<std::string> objects =
      TRY(in_step("Listing the sealed passwords", cluster.loop.run(bucket.list_keys(kSealedPassword.prefix()))));
  Repositories found;
  for (const std::string& object : objects) {
    const std::optional<std::vector<std::string>> names = kSealedPassword.names_in(object);
    if (names && std::ranges::count(objects, app::sealed_password(names->at(0), names->at(1), root).key) == 0)
      found.emplace(names->at(0), names->at(1));
  }
  return found;
}

}  // namespace

Result<bool> has_backups(Directory& directory) {
  TRY(directory.connect());
  // Delete markers count, too: the versions behind them may be on a later page.
  const nlohmann::json params{{"Bucket", directory.bucket("backups")}, {"MaxKeys", 1}};
  aws::ApiResult listed =
      TRY(directory.until_signal(directory.aws().client().call("s3", "ListObjectVersions", params)));
  if (!listed.ok() && listed.error().code == "NoSuchBucket") return false;
  const nlohmann::json page = TRY(as_step("Listing the backups", std::move(listed)));
  return !list_at(page, "Versions").empty() || !list_at(page, "DeleteMarkers").empty() || flag_at(page, "IsTruncated");
}

Result<std::optional<std::string>> unseal_password(const Cluster& cluster, BucketStore& bucket, const std::string& app,
                                                   const std::string& key, const pki::PrivateKey& root) {
  const std::string folder = kSealedPassword.of(app).of(key).prefix();
  const std::vector<std::string> objects =
      TRY(in_step("Listing the sealed passwords", cluster.loop.run(bucket.list_keys(folder))));
  for (const std::string& object : objects) {
    const std::optional<StoredObject> sealed =
        TRY(in_step("Reading " + object, cluster.loop.run(bucket.get(object, kSealedPassword.max_bytes))));
    const Result<std::string, std::string> opened = pki::unseal(sealed.value_or(StoredObject()).body, root);
    if (opened.ok()) return std::optional(*opened);
  }
  return std::optional<std::string>();
}

Status<> reseal_passwords(Directory& directory, const pki::Certificate& root,
                          const std::function<Result<std::vector<pki::PrivateKey>>()>& earlier) {
  if (!TRY(has_backups(directory))) return {};
  const Cluster& cluster = directory.cluster();
  BucketStore bucket(cluster.aws().client(), directory.bucket("backups"), advised);
  const Repositories repositories = TRY(not_sealed_for(cluster, bucket, root));
  if (repositories.empty()) return {};
  const std::vector<pki::PrivateKey> keys = TRY(earlier());
  for (const auto& [app, key] : repositories) {
    std::optional<std::string> password = TRY(
        in_step("Reading the key of the backups",
                cluster.loop.run(app::find_backup_password(cluster.aws().client(), cluster.values.name, app, key))));
    for (const pki::PrivateKey& each : keys) {
      if (!password) password = TRY(unseal_password(cluster, bucket, app, key, each));
    }
    if (!password) {
      directory.reporter.caution(fmt::format(
          "certs/ does not open the backups of {} with the key {}. Keep the root CA's key of their time.", app, key));
      continue;
    }
    const Result<std::string, std::string> sealed = pki::seal(*password, root);
    if (!sealed.ok()) return Failure{action_failed("Sealing the password of " + app, sealed.error())};
    const Record<std::string> record = app::sealed_password(app, key, root);
    TRY(in_step("Writing " + record.key, cluster.loop.run(record.write(bucket, *sealed))));
    directory.reporter.say(fmt::format("Sealed the password of the backups of {} for the root CA", app));
  }
  return {};
}

}  // namespace terrace::cluster
