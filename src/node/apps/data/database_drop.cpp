#include "node/apps/data/database_drop.h"

#include "app/parameters.h"
#include "app/stack_settings.h"
#include "aws/to_error.h"
#include "base/try.h"
#include "node/database/login_sql.h"
#include "node/database/postgres.h"

namespace terrace::node {

Task<Result<StepResult>> drop_app_database(aws::Client& client, Processes& processes, const Settings& settings,
                                           std::string docker_socket, std::string app) {
  const Result<DatabaseServer> server = co_await find_postgres(client, settings.cluster);
  if (!server.ok()) co_return Failure{server.error()};
  Psql psql(processes, std::move(docker_socket), settings.psql_image, "terrace-drop-" + app);
  CO_TRY(co_await psql.run(*server, drop_script(app)));
  nlohmann::json params{{"Name", secret_parameter(settings.cluster, app, kDatabaseSecret)}};
  const aws::ApiResult deleted = co_await client.call("ssm", "DeleteParameter", std::move(params));
  if (!deleted.ok() && deleted.error().code != "ParameterNotFound") co_return Failure{aws::to_error(deleted.error())};
  co_return StepResult();
}

}  // namespace terrace::node
