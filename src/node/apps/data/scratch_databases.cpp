#include "node/apps/data/scratch_databases.h"

#include <fmt/format.h>

#include "app/backups/backup_keys.h"
#include "base/encoding.h"
#include "compose/files.h"
#include "node/apps/data/data_access.h"
#include "node/database/login_sql.h"

namespace terrace::node {

std::string scratch_name(const std::string& app) {
  return "terrace_trial_" + short_hash(app);
}

Task<Result<std::string>> scratch_password(aws::Client& client, std::string cluster, DataJob job) {
  const std::string key = job.request.source.value().key;
  const Result<std::optional<std::string>> found = co_await find_backup_password(client, cluster, job.request.app, key);
  if (!found.ok()) co_return Failure{found.error()};
  const std::optional<std::string>& password = *found;
  if (!password) co_return fail_with(Error::kRefused, "the cluster's key has changed during the check");
  co_return hex_encode(hmac_sha256(*password, "trial " + job.id));
}

Task<Result<StepResult>> ScratchDatabases::run_script(DatabaseServer server, std::string app, std::string verifier,
                                                      uint64_t dump_bytes) {
  // None of the values can have a quote or a backslash.
  std::string script = fmt::format(
      "\\set app '{}'\n\\set scratch '{}'\n\\set verifier '{}'\n\\set dump_bytes {}\n\\set storage_bytes {}\n", app,
      scratch_name(app), verifier, dump_bytes, server.storage_bytes);
  script += data_script("trial.sql");
  Psql psql(processes_, docker_socket_, settings_.psql_image, scratch_name(app));
  const Status<> ran = co_await psql.run(std::move(server), std::move(script));
  if (!ran.ok()) co_return Failure{ran.error()};
  co_return StepResult();
}

Task<Result<StepResult>> ScratchDatabases::create(DataJob job) {
  const std::string& app = job.request.app;
  const Result<DatabaseLogin> login = co_await read_database_login(client_, settings_.cluster, app);
  if (!login.ok()) co_return Failure{login.error()};
  const Result<DatabaseServer> server = co_await find_postgres(client_, settings_.cluster);
  if (!server.ok()) co_return Failure{server.error()};
  if (login->variables.at("PGHOST") != server->host)
    co_return Failure{std::string("the database is not on the cluster's server")};
  const Result<std::string> password = co_await scratch_password(client_, settings_.cluster, job);
  if (!password.ok()) co_return Failure{password.error()};
  const std::string verifier = scram_verifier(*password, random_.uuid());
  co_return co_await run_script(*server, app, verifier, job.request.source.value().database.value().bytes);
}

Task<Result<StepResult>> ScratchDatabases::drop(std::string app) {
  const Result<DatabaseServer> server = co_await find_postgres(client_, settings_.cluster);
  if (!server.ok()) co_return Failure{server.error()};
  co_return co_await run_script(*server, app, "", 0);
}

}  // namespace terrace::node
