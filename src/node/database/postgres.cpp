#include "node/database/postgres.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "node/runtime/api_error.h"

namespace terrace::node {

namespace {

constexpr const char* kPsqlContainer = "terrace-psql";
constexpr Duration kPsqlTimeout = std::chrono::minutes(5);  // includes a pull
constexpr Duration kPsqlRemoveTimeout = std::chrono::minutes(1);

// Returns a password file of libpq.
std::string password_file(const std::string& password) {
  std::string line = "*:*:*:*:";
  for (const char c : password) line += c == ':' || c == '\\' ? std::string{'\\', c} : std::string{c};
  return line + "\n";
}

// Docker prints its progress before the cause, and both programs print advice after it.
std::string psql_cause(const DockerError& error) {
  for (const std::string& line : split(error.message, '\n')) {
    for (const std::string_view mark : {"ERROR: ", "psql: error: ", "docker: "}) {
      const size_t at = line.find(mark);
      if (at != std::string::npos) return std::string(trim(std::string_view(line).substr(at + mark.size())));
    }
  }
  return error.last_line();
}

}  // namespace

Task<Result<DatabaseServer, std::string>> find_postgres(aws::Client& client, std::string cluster) {
  const std::string name = cluster + "-postgres";
  std::string service = "rds";
  std::string operation = "DescribeDBInstances";
  nlohmann::json params{{"DBInstanceIdentifier", name}};
  const aws::ApiResult found = co_await client.call(service, operation, std::move(params));
  if (!found.ok() && !found.error().code.starts_with("DBInstanceNotFound"))
    co_return Failure{error_message(found.error())};
  if (!found.ok() || list_at(*found, "DBInstances").empty())
    co_return Failure{fmt::format("RDS has no instance {}. Run \"terrace up rds\"", name)};
  const nlohmann::json& instance = list_at(*found, "DBInstances").front();
  const nlohmann::json& endpoint = object_at(instance, "Endpoint");
  if (endpoint.empty()) co_return Failure{fmt::format("the RDS instance {} has no address yet", name)};
  const std::string arn = text_at(object_at(instance, "MasterUserSecret"), "SecretArn");
  if (arn.empty()) co_return Failure{fmt::format("Secrets Manager does not have the password of {}", name)};

  service = "secretsmanager";
  operation = "GetSecretValue";
  params = {{"SecretId", arn}};
  const aws::ApiResult secret = co_await client.call(service, operation, std::move(params));
  if (!secret.ok()) co_return Failure{error_message(secret.error())};
  co_return DatabaseServer{text_at(endpoint, "Address"), std::to_string(number_at(endpoint, "Port")),
                           text_at(instance, "MasterUsername"),
                           text_at(checked_json(text_at(*secret, "SecretString")), "password")};
}

// On Docker's own network, the container cannot get the node's AWS role.
std::vector<std::string> Psql::arguments_for(const DatabaseServer& server) const {
  return {"run",
          "--rm",
          fmt::format("--name={}", kPsqlContainer),
          "--cap-drop=ALL",
          "--read-only",
          "--log-driver=none",
          "--volume=" + folder_ + ":/etc/terrace:ro,z",
          "--env=PGPASSFILE=/etc/terrace/password",
          "--env=PGSSLMODE=require",
          "--env=PGCONNECT_TIMEOUT=20",
          "--entrypoint=psql",
          "--",
          image_,
          "--host=" + server.host,
          "--port=" + server.port,
          "--username=" + server.user,
          "--dbname=postgres",
          "--no-password",
          "--no-psqlrc",
          "--quiet",
          "--output=/dev/null",
          "--set=ON_ERROR_STOP=on",
          "--set=VERBOSITY=terse",
          "--file=/etc/terrace/script.sql"};
}

Task<Status<std::string>> Psql::run(DatabaseServer server, std::string script) {
  Status<FileError> written = files_.make_directories(folder_, 0700);
  if (written.ok()) written = files_.write_atomic(join_path(folder_, "password"), password_file(server.password), 0600);
  if (written.ok()) written = files_.write_atomic(join_path(folder_, "script.sql"), script, 0600);
  Result<std::string, DockerError> ran = std::string();
  std::vector<std::string> arguments = arguments_for(server);
  if (written.ok()) ran = co_await docker_.run(std::move(arguments), kPsqlTimeout);
  std::error_code error;
  std::filesystem::remove_all(folder_, error);
  if (!written.ok()) co_return Failure{written.error().message};
  if (ran.ok()) co_return Status<std::string>();
  // A container outlives a timeout, and an agent that was killed.
  arguments = {"rm", "--force", "--volumes", kPsqlContainer};
  (void)co_await docker_.run(std::move(arguments), kPsqlRemoveTimeout);
  co_return Failure{psql_cause(ran.error())};
}

}  // namespace terrace::node
