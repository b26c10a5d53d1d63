// terrace apps check: reads an application as a deploy does, without a cluster.
#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/apps/apps_cluster.h"
#include "cli/commands/apps/apps_folder.h"
#include "cli/run/cluster/cluster_access.h"
#include "node/apps/deploy/deployment.h"

namespace terrace::cli {

namespace {

// Returns the platform's variables. What is unknown without AWS, or outside a cluster directory, is a placeholder.
std::optional<Variables> variables_without_aws(Context& context, const std::string& cluster_name) {
  constexpr const char* kNoAccount = "000000000000";
  constexpr const char* kNoBucket = "bucket";
  if (!cluster_name.empty() && !check_cluster_flag(context, cluster_name)) return std::nullopt;
  if (!cluster_name.empty() || !context.files.exists(cluster::kValuesFile))
    return node::platform_variables(cluster_name.empty() ? "cluster" : cluster_name, kNoAccount, "region", kNoBucket);
  ClusterAccess access(context);
  if (!access.read()) return std::nullopt;
  const cluster::Values& values = access.values();
  return node::platform_variables(values.name,
                                  values.allowed_account_ids.size() == 1 ? values.allowed_account_ids[0] : kNoAccount,
                                  values.region, kNoBucket);
}

std::vector<std::string> stored_secrets(const LocalApp& app) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : app.secrets) keys.push_back(key);
  return keys;
}

nlohmann::json check_result(const Result<LocalApp, AppProblem>& app) {
  if (!app.ok())
    return {{"valid", false}, {"error", {{"summary", app.error().summary}, {"detail", app.error().detail}}}};
  return {{"valid", true},
          {"name", app->name},
          {"version", app->version},
          {"sources", app->package.sources},
          {"stored_secrets", stored_secrets(*app)},
          {"warnings", app->package.warnings},
          {"stack", describe_version(app->package.composition)}};
}

}  // namespace

int apps_check_command(Context& context, const Arguments& arguments) {
  AppFolderOptions folder;
  std::string cluster_name;
  bool json = false;
  Flags flags("apps check [options] [FOLDER]",
              "Reads the application in a folder as a deploy does, and prints what would be deployed, without the "
              "values of secrets. Exits with 1 if a deploy would refuse its files. It needs no cluster and no "
              "credentials, so the TERRACE_ variables may have placeholders, and the rules for listed applications "
              "are not checked.");
  folder.add_to(flags);
  flags.text("cluster", &cluster_name, "NAME", "The value of TERRACE_CLUSTER. The cluster directory is not read.");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1) return context.fail("Too many folders", "Check one folder at a time.");
  const std::optional<Variables> variables = variables_without_aws(context, cluster_name);
  if (!variables) return 1;
  const Result<LocalApp, AppProblem> app = AppFolder(context, rest.empty() ? "." : rest[0], folder).read(*variables);
  if (json) {
    context.print(json_text(check_result(app), 2) + "\n");
    return app.ok() ? 0 : 1;
  }
  if (!app.ok()) return context.fail(app.error().summary, app.error().detail);
  context.print(fmt::format("# {}, from {}\n", app->name, visible(joined(app->package.sources))));
  if (!app->secrets.empty())
    context.print(fmt::format("# A deploy stores these secrets: {}\n", joined(stored_secrets(*app))));
  context.print(description_text(describe_version(app->package.composition)));
  print_warnings(context, *app);
  return 0;
}

}  // namespace terrace::cli
