#include "node/apps/node_databases.h"

#include <algorithm>

#include "app/parameters.h"
#include "app/stack_settings.h"
#include "aws/to_error.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/database/database_url.h"
#include "node/database/login_sql.h"
#include "records/apps/apps.h"

namespace terrace::node {

namespace {

constexpr size_t kPasswordBytes = 24;
constexpr size_t kSaltBytes = 16;

}  // namespace

NodeDatabases::NodeDatabases(Parts parts)
    : parts_(std::move(parts)), psql_(parts_.processes, parts_.docker_socket, parts_.settings.psql_image) {}

std::string NodeDatabases::parameter_of(const std::string& app) const {
  return secret_parameter(parts_.settings.cluster, app, kDatabaseSecret);
}

std::string NodeDatabases::random_bytes(size_t count) {
  std::vector<uint8_t> bytes(count);
  parts_.random.fill(bytes);
  return {bytes.begin(), bytes.end()};
}

std::string NodeDatabases::new_password() {
  return hex_encode(random_bytes(kPasswordBytes));
}

Task<Result<std::map<std::string, RotationRequest>>> NodeDatabases::read_requests(std::set<std::string> apps) {
  const std::string prefix = kRotationRequest.prefix();
  const Result<std::vector<ListedObject>> listed = co_await parts_.store.list(prefix);
  if (!listed.ok()) co_return Failure{listed.error()};
  std::map<std::string, RotationRequest> requests;
  for (const std::string& app : apps) {
    const auto record = kRotationRequest.of(app);
    const auto entry = std::ranges::find(*listed, record.key, &ListedObject::key);
    if (entry == listed->end()) continue;
    if (requests_[app].object.etag != entry->etag) {
      // A damaged request asks for nothing, and must not keep the other applications waiting.
      Result<Stored<RotationRequest>> stored = co_await record.read(parts_.store, IfDamaged::kNoValue);
      if (!stored.ok()) co_return Failure{stored.error()};
      requests_[app] = std::move(*stored);
    }
    if (requests_[app].value) requests[app] = *requests_[app].value;
  }
  co_return requests;
}

Task<Result<std::map<std::string, StoredUrl>>> NodeDatabases::read_urls(std::set<std::string> apps) {
  std::set<std::string> names;
  for (const std::string& app : apps) names.insert(parameter_of(app));
  const Result<SecretVersions> versions = co_await read_parameter_versions(parts_.client, std::move(names));
  if (!versions.ok()) co_return Failure{versions.error()};
  std::map<std::string, StoredUrl> urls;
  for (const std::string& app : apps) {
    const std::string parameter = parameter_of(app);
    if (!versions->contains(parameter)) continue;
    if (urls_[app].version != versions->at(parameter)) {
      const Result<std::optional<SecretValue>> secret = co_await read_secret(parts_.client, parameter);
      if (!secret.ok()) co_return Failure{secret.error()};
      if (!*secret) continue;
      urls_[app] = describe_url(app, (*secret)->version, (*secret)->value);
    }
    urls[app] = urls_[app];
  }
  co_return urls;
}

Task<Status<UrlWriteError>> NodeDatabases::write_url(std::string app, std::string url, bool overwrite) {
  nlohmann::json params{{"Name", parameter_of(app)},
                        {"Type", "SecureString"},
                        {"Value", std::move(url)},
                        {"Description", "Database of the application " + app},
                        {"Overwrite", overwrite}};
  // AWS accepts tags only with a new parameter.
  if (!overwrite) params["Tags"][0] = {{"Key", "Cluster"}, {"Value", parts_.settings.cluster}};
  aws::CallOptions once;
  once.max_attempts = 1;
  const aws::ApiResult put = co_await parts_.client.call("ssm", "PutParameter", std::move(params), std::move(once));
  if (!put.ok() && !put.error().maybe_done) co_return Failure{UrlWriteError{aws::to_error(put.error()).message, false}};
  parts_.activity.note();
  const Notification notification{parts_.random.uuid()};  // without it, DesiredState finds the secret within minutes
  (void)co_await kAppsNotification.write(parts_.store, notification);
  if (!put.ok()) co_return Failure{UrlWriteError{aws::to_error(put.error()).message}};
  co_return Status<UrlWriteError>();
}

Task<Result<DatabaseServer>> NodeDatabases::find_server() {
  return find_postgres(parts_.client, parts_.settings.cluster);
}

// The stored ones do while AWS's page is out of reach.
Task<Status<>> NodeDatabases::store_roots() {
  const Result<std::string> pem = co_await download_roots(parts_.network, parts_.client);
  if (pem.ok()) {
    const DatabaseRoots roots{*pem};
    co_return co_await kDatabaseRoots.write(parts_.store, roots);
  }
  const Result<Stored<DatabaseRoots>> stored = co_await kDatabaseRoots.read(parts_.store);
  if (stored.ok() && stored->value) co_return Status<>();
  co_return Failure{pem.error()};
}

Task<Status<>> NodeDatabases::change_login(DatabaseServer server, LoginChange change) {
  return psql_.run(std::move(server), login_script(change, random_bytes(kSaltBytes)));
}

}  // namespace terrace::node
