#include "node/database/postgres.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/to_error.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "node/runtime/image_sources.h"

namespace terrace::node {

namespace {

constexpr int kFirstDumpVersion = 17;  // terrace 0.2 dumped every server with it, and no older client reads that
constexpr size_t kMaxRootsBytes = size_t{128} << 10;
constexpr Duration kPsqlTimeout = std::chrono::minutes(5);  // includes a pull

// Docker prints its progress before the cause, and both programs print advice after it.
std::string psql_cause(const std::string& output, const std::string& ending) {
  for (const std::string& line : split(output, '\n')) {
    for (const std::string_view mark : {"ERROR: ", "psql: error: ", "\\connect: ", "docker: "}) {
      const size_t at = line.find(mark);
      if (at != std::string::npos) return std::string(trim(std::string_view(line).substr(at + mark.size())));
    }
  }
  return "psql did not finish: " + ending;
}

// "Using SSL/TLS to encrypt a connection to a DB instance" in the RDS guide. An emulator has its own.
std::string roots_url(const aws::ClientConfig& config) {
  const std::string& region = config.region;
  if (const std::string endpoint = aws::custom_endpoint(config, "rds", "rds"); !endpoint.empty())
    return endpoint + "/rds-roots";
  const char* host = region.starts_with("cn-")       ? "rds-truststore.s3.cn-north-1.amazonaws.com.cn"
                     : region.starts_with("us-gov-") ? "truststore.pki.us-gov-west-1.rds.amazonaws.com"
                                                     : "truststore.pki.rds.amazonaws.com";
  return fmt::format("https://{0}/{1}/{1}-bundle.pem", host, region);
}

// Returns an empty object if there is no such server.
Task<Result<nlohmann::json>> describe_server(aws::Client& client, std::string name) {
  nlohmann::json params{{"DBInstanceIdentifier", name}};
  const aws::ApiResult found = co_await client.call("rds", "DescribeDBInstances", std::move(params));
  if (!found.ok() && !found.error().code.starts_with("DBInstanceNotFound"))
    co_return Failure{aws::to_error(found.error())};
  if (!found.ok() || list_at(*found, "DBInstances").empty()) co_return nlohmann::json::object();
  co_return list_at(*found, "DBInstances").front();
}

}  // namespace

std::string postgres_image(int server_version, bool dumps) {
  return fmt::format("public.ecr.aws/docker/library/postgres:{}-alpine",
                     dumps ? server_version : std::max(server_version, kFirstDumpVersion));
}

Task<Result<std::optional<ServerFacts>>> find_server_facts(aws::Client& client, std::string cluster, std::string host) {
  const std::string name = cluster + "-postgres";
  const Result<nlohmann::json> server = co_await describe_server(client, name);
  if (!server.ok()) co_return Failure{server.error()};
  if (text_at(object_at(*server, "Endpoint"), "Address") != host) co_return std::optional<ServerFacts>();
  int major = 0;
  if (!RE2::PartialMatch(text_at(*server, "EngineVersion"), R"(^(\d+))", &major))
    co_return Failure{"RDS does not tell the version of " + name};
  co_return std::optional(ServerFacts{major, number_at(*server, "AllocatedStorage") << 30U});
}

Task<Result<std::string>> download_roots(Network& network, aws::Client& client) {
  HttpRequest request;
  request.url = roots_url(client.config());
  request.max_body_bytes = kMaxRootsBytes;
  const HttpResult response = co_await network.send(request);
  if (response.ok() && response->status == 200 && !response->truncated &&
      trim(response->body).ends_with("-----END CERTIFICATE-----"))
    co_return response->body;
  const std::string cause =
      response.ok() ? fmt::format("status {} without certificates", response->status) : response.error().message;
  co_return Failure{fmt::format("the root certificates of RDS can't be downloaded from {}: {}", request.url, cause)};
}

Task<Result<DatabaseServer>> find_postgres(aws::Client& client, std::string cluster) {
  const std::string name = cluster + "-postgres";
  const Result<nlohmann::json> found = co_await describe_server(client, name);
  if (!found.ok()) co_return Failure{found.error()};
  if (found->empty()) co_return Failure{fmt::format("RDS has no instance {}. Run \"terrace up rds\"", name)};
  const nlohmann::json& instance = *found;
  const nlohmann::json& endpoint = object_at(instance, "Endpoint");
  if (endpoint.empty()) co_return Failure{fmt::format("the RDS instance {} has no address yet", name)};
  const std::string arn = text_at(object_at(instance, "MasterUserSecret"), "SecretArn");
  if (arn.empty()) co_return Failure{fmt::format("Secrets Manager does not have the password of {}", name)};

  nlohmann::json params{{"SecretId", arn}};
  const aws::ApiResult secret = co_await client.call("secretsmanager", "GetSecretValue", std::move(params));
  if (!secret.ok()) co_return Failure{aws::to_error(secret.error())};
  co_return DatabaseServer{text_at(endpoint, "Address"), std::to_string(number_at(endpoint, "Port")),
                           text_at(instance, "MasterUsername"),
                           text_at(checked_json(text_at(*secret, "SecretString")), "password"),
                           number_at(instance, "AllocatedStorage") << 30U};
}

Command Psql::docker_command(std::vector<std::string> arguments) const {
  Command command{std::move(arguments), "", {{"DOCKER_HOST", "unix://" + docker_socket_}}};
  command.arguments.insert(command.arguments.begin(), "docker");
  command.timeout = kPsqlTimeout;
  return command;
}

// On Docker's own network, the container cannot get the node's AWS role.
Command Psql::psql_command(const DatabaseServer& server, const std::string& image) const {
  return docker_command({"run",
                         "--rm",
                         "--interactive",
                         fmt::format("--name={}", container_),
                         "--user=65534:65534",
                         "--cap-drop=ALL",
                         "--read-only",
                         "--log-driver=none",
                         "--env=PGSSLMODE=require",
                         "--env=PGREQUIREAUTH=!none",  // or else psql would take the password for a statement
                         "--env=PGCONNECT_TIMEOUT=20",
                         "--entrypoint=psql",
                         "--",
                         image,
                         "--host=" + server.host,
                         "--port=" + server.port,
                         "--username=" + server.user,
                         "--dbname=postgres",
                         "--no-psqlrc",
                         "--quiet",
                         "--output=/dev/null",
                         "--set=ON_ERROR_STOP=on",
                         "--set=VERBOSITY=terse"});
}

Task<Status<>> Psql::run(DatabaseServer server, std::string script) {
  const Status<> ran = co_await run_image(image_, server, script);
  const std::string second = second_source(image_);
  if (ran.ok()) co_return ran;
  if (ran.error().code != Error::kNotFound || second.empty()) co_return Failure{ran.error().message};
  const Status<> again = co_await run_image(second, std::move(server), std::move(script));
  if (again.ok() || again.error().code != Error::kNotFound) co_return again;
  co_return Failure{fmt::format("{}; {}", ran.error().message, again.error().message)};
}

Task<Status<>> Psql::run_image(std::string image, DatabaseServer server, std::string script) {
  Command command = psql_command(server, image);
  command.input = server.password + "\n" + script;  // without a terminal, psql reads its password here, once
  std::string output;
  const std::function<void(std::string_view)> append = [&output](std::string_view bytes) { output += bytes; };
  const Status<> ran = co_await processes_.run(std::move(command), append);
  if (ran.ok()) co_return ran;
  const std::string cause = psql_cause(output, ran.error().message);
  // A container outlives a timeout, and an agent that was killed.
  command = docker_command({"rm", "--force", "--volumes", container_});
  (void)co_await processes_.run(std::move(command), append);
  // Docker ends a pull with a line of status.
  if (output.find("Unable to find image") != std::string::npos && output.find("\nStatus: ") == std::string::npos)
    co_return fail_with(Error::kNotFound, cause);
  co_return Failure{cause};
}

}  // namespace terrace::node
