#include "node/apps/data/data_access.h"

#include <fmt/format.h>

#include "app/backups/backup_keys.h"
#include "app/parameters.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "compose/files.h"
#include "docker/labels.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/scratch_databases.h"
#include "node/apps/data/step_rules.h"
#include "node/database/database_url.h"
#include "node/database/postgres.h"

namespace terrace::node {

namespace {

// A request that AWS has denied would be denied again.
Failure<Error> access_error(Error error) {
  if (error.code == Error::kDenied) error.code = Error::kRefused;
  return {std::move(error)};
}

}  // namespace

Task<Result<RunAccess>> DataAccess::with_password(RunAccess access, std::string identity, std::string password) {
  access.secret_name = "terrace-data-" + short_hash(identity);
  std::string path = docker_path("/secrets", {{"label", {kDataRunLabel}}});
  const DockerEngine::Response existing = co_await docker_.get(path);
  if (!existing.ok()) co_return Failure{existing.error().message};
  for (const nlohmann::json& each : *existing) {
    if (text_at(object_at(each, "Spec"), "Name") == access.secret_name) access.secret_id = text_at(each, "ID");
  }
  if (!access.secret_id.empty()) co_return access;
  nlohmann::json body{
      {"Name", access.secret_name}, {"Labels", {{kDataRunLabel, "true"}}}, {"Data", base64_encode(password)}};
  path = "/secrets/create";
  const DockerEngine::Response created = co_await docker_.post(path, std::move(body));
  if (!created.ok()) co_return Failure{created.error().message};
  access.secret_id = text_at(*created, "ID");
  co_return access;
}

Task<Result<DatabaseLogin>> read_database_login(aws::Client& client, std::string cluster, std::string app) {
  const std::string parameter = secret_parameter(cluster, app, kDatabaseSecret);
  const Result<std::optional<SecretValue>> stored = co_await read_secret(client, parameter);
  if (!stored.ok()) co_return access_error(stored.error());
  const std::optional<SecretValue>& url = *stored;
  if (!url) co_return fail_with(Error::kRefused, "the database does not exist yet");
  Result<std::map<std::string, std::string>> variables = libpq_variables(url->value);
  if (!variables.ok()) co_return fail_with(Error::kRefused, variables.error().message);
  const std::string password = variables->extract("PGPASSWORD").mapped();
  co_return DatabaseLogin{*variables, password, parameter + " " + url->version};
}

// Neither the application's login nor that of a trial reaches another database.
Task<Result<RunAccess>> DataAccess::database_access(DataJob job) {
  Result<DatabaseLogin> login = co_await read_database_login(client_, settings_.cluster, job.request.app);
  if (!login.ok()) co_return Failure{login.error()};
  if (job.step().kind == DataStep::kTrial) {
    const Result<std::string> password = co_await scratch_password(client_, settings_.cluster, job);
    if (!password.ok()) co_return access_error(password.error());
    login->variables["PGUSER"] = login->variables["PGDATABASE"] = scratch_name(job.request.app);
    login->password = *password;
    login->identity = "trial " + job.id;
  }
  RunAccess access{settings_.psql_image, login->variables};
  const DataStep::Kind kind = job.step().kind;
  const std::string host = login->variables.at("PGHOST");
  const Result<std::optional<ServerFacts>> found = co_await find_server_facts(client_, settings_.cluster, host);
  if (!found.ok()) co_return access_error(found.error());
  const std::optional<ServerFacts>& server = *found;
  const bool is_for_dump = kind == DataStep::kDump || pulls_dump_image(job.step());
  if (access.image.empty()) access.image = server ? postgres_image(server->version, is_for_dump) : kDefaultPsqlImage;
  if (server && (kind == DataStep::kConnect || kind == DataStep::kLoad))
    access.environment["STORAGE_BYTES"] = std::to_string(server->storage_bytes);
  co_return co_await with_password(access, login->identity, login->password);
}

Task<Result<RunAccess>> DataAccess::repository_access(RunAccess access, BackupSettings backups, std::string app,
                                                      std::string key) {
  const Result<std::optional<std::string>> found = co_await find_backup_password(client_, settings_.cluster, app, key);
  if (!found.ok()) co_return access_error(found.error());
  const std::optional<std::string>& password = *found;
  if (!password) co_return fail_with(Error::kRefused, "Parameter Store does not have the repository's password");
  const std::string repository = restic_repository(client_, backups, app, key);
  access.environment = {{"RESTIC_REPOSITORY", repository},
                        {"RESTIC_PASSWORD_FILE", "/run/secrets/password"},
                        {"RESTIC_CACHE_DIR", "/tmp/cache"},
                        {"AWS_DEFAULT_REGION", backups.region},
                        {"GOMAXPROCS", "2"},
                        {"GOMEMLIMIT", "200MiB"}};
  co_return co_await with_password(access, repository, *password);
}

Task<Result<RunAccess>> DataAccess::access_for(DataJob job, std::optional<BackupSettings> backups, std::string key) {
  const StepRules& rules = rules_of(job.step());
  if (rules.needs == StepRules::kDatabase || pulls_dump_image(job.step())) co_return co_await database_access(job);
  const RunAccess access{backups && !backups->restic_image.empty() ? backups->restic_image : kDefaultResticImage};
  if (!rules.needs_repository()) co_return access;
  if (!backups) co_return fail_with(Error::kRefused, "the cluster has no backups");
  const std::optional<AppBackup>& source = job.request.source;
  if (source && (rules.needs == StepRules::kSource || opens_snapshot(job.step())))
    co_return co_await repository_access(access, *backups, source->app, source->key);
  co_return co_await repository_access(access, *backups, job.request.app, key);
}

Task<Status<>> DataAccess::remove_secrets() {
  std::string path = docker_path("/secrets", {{"label", {kDataRunLabel}}});
  const DockerEngine::Response existing = co_await docker_.get(path);
  if (!existing.ok()) co_return Failure{existing.error().message};
  for (const nlohmann::json& each : *existing) {
    path = "/secrets/" + text_at(each, "ID");
    const DockerEngine::Response removed = co_await docker_.erase(path);
    if (!removed.ok()) co_return Failure{removed.error().message};
  }
  co_return Status<>();
}

}  // namespace terrace::node
