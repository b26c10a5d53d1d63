#include "cluster/transfer/credentials_endpoint.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::cluster {

namespace {

constexpr uint64_t kFirstEndpointPort = 49152;
constexpr uint64_t kEndpointPorts = 16384;
constexpr int kListenAttempts = 20;

Task<node::Page> credentials_page(Host host, aws::CredentialsProvider& credentials, bool is_allowed) {
  if (!is_allowed) co_return node::Page();
  const aws::CredentialsResult keys = co_await credentials.credentials();
  if (!keys.ok()) {
    host.reporter.note_once("The AWS credentials can't be renewed: " + keys.error().describe());
    co_return node::Page{503, "text/plain", ""};
  }
  const Duration end = keys->expires.value_or(host.loop.clock().wall() + std::chrono::hours(1));
  const nlohmann::json body{{"AccessKeyId", keys->access_key_id},
                            {"SecretAccessKey", keys->secret_access_key},
                            {"Token", keys->session_token},
                            {"Expiration", rfc3339(end)}};
  co_return node::Page{200, "application/json", json_text(body)};
}

}  // namespace

// Hashes are compared, so that the time of an answer does not reveal the path.
CredentialsEndpoint::CredentialsEndpoint(const Host& host, aws::CredentialsProvider& credentials)
    : random_(host.random),
      path_("/" + host.random.uuid()),
      server_(
          host.loop, host.readiness,
          node::HttpServer::SlowAnswer([host, &credentials, secret = sha256(path_)](const node::PageRequest& request) {
            return credentials_page(host, credentials, sha256(request.path) == secret);
          })) {}

Result<std::map<std::string, std::optional<std::string>>> CredentialsEndpoint::listen() {
  std::string address;
  Status<> listens;
  for (int attempt = 0; attempt < kListenAttempts && (attempt == 0 || !listens.ok()); ++attempt) {
    address = fmt::format("127.0.0.1:{}", kFirstEndpointPort + random_.next_u64() % kEndpointPorts);
    listens = server_.listen(address);
  }
  if (!listens.ok()) return Failure{action_failed("Listening on " + address, listens.error())};
  std::map<std::string, std::optional<std::string>> environment = {
      {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://" + address + path_},
      {"AWS_SHARED_CREDENTIALS_FILE", "/dev/null"},
      {"MINIO_SHARED_CREDENTIALS_FILE", "/dev/null"}};
  for (const char* name : {"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY",
                           "AWS_SESSION_TOKEN", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                           "AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
                           "MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD", "MINIO_ACCESS_KEY", "MINIO_SECRET_KEY"})
    environment[name] = std::nullopt;
  return environment;
}

}  // namespace terrace::cluster
