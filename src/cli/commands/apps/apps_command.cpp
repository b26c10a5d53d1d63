// terrace apps: lists the cluster's applications from the swarm leader's report.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cli/commands/apps/apps_access.h"
#include "cli/commands/apps/apps_folder.h"
#include "cli/commands/commands.h"
#include "cli/views/table.h"
#include "records/runs.h"

namespace terrace::cli {

namespace {

std::string tasks_of(uint64_t running, uint64_t desired) {
  return fmt::format("{}/{}", running, desired);
}

int list_apps(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("apps [list] [options]", "Lists the cluster's applications, and the nodes that are down.");
  flags.boolean("json", &json, "Print the list as JSON.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!access.open(false)) return 1;
  const std::optional<AppsReport> report = access.report();
  if (!report) return 1;
  if (json) context.print(to_text(*report));
  if (!json && !report->applications.empty()) {
    std::vector<std::vector<std::string>> rows = {{"NAME", "VERSION", "STATE", "TASKS", "FROM", "SINCE"}};
    for (const AppReport& each : report->applications)
      rows.push_back({each.name, each.version, each.state, tasks_of(each.running(), each.desired()), each.who,
                      age_text(each.since, access.now())});
    context.print(table_text(rows, context.terminal.color()));
  }
  if (!access.is_recent(*report)) return access.fail_unresponsive(*report, 1);
  if (json) return 0;
  if (report->applications.empty())
    context.print(
        "No applications yet. To deploy one, run \"terrace apps deploy FOLDER\". The folder apps/ has examples.\n");
  std::vector<std::string> problems = report->problems;
  for (const AppReport& app : report->applications) {
    for (const ServiceView& service : app.services) {
      for (const auto& [code, warning] : service.warnings) problems.push_back(app.name + ": " + warning);
    }
  }
  if (!problems.empty()) context.print("\n");
  for (const std::string& each : problems) context.print(visible(each) + "\n");
  return 0;
}

void print_runs(AppsAccess& access, const std::vector<Run>& runs) {
  constexpr size_t kMaxRows = 15;
  std::vector<std::vector<std::string>> rows = {{"RUN", "SERVICE", "KIND", "STATE", "STARTED", "NOTE"}};
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
    if (rows.size() <= kMaxRows || run->is_active())
      rows.push_back({run->id, run->service, to_string(run->kind), to_string(run->state),
                      age_text(run->started, access.now()) + " ago", visible(run->why)});
  }
  if (!runs.empty()) access.context().print("\n" + table_text(rows, access.context().terminal.color()));
}

void print_status(AppsAccess& access, const AppReport& app, const std::vector<AppsAccess::Version>& versions) {
  Context& context = access.context();
  const bool color = context.terminal.color();
  context.print(fmt::format("{} is {}, version {} from {}, since {}\n", app.name, app.state, app.version,
                            visible(app.who), age_text(app.since, access.now())));
  if (!app.failed.empty()) context.print(fmt::format("Version {} failed: {}\n", app.failed, visible(app.why)));
  std::vector<std::vector<std::string>> rows = {{"SERVICE", "STATE", "TASKS", "IMAGE", "PORTS"}};
  std::vector<std::string> errors;
  for (const ServiceView& each : app.services) {
    rows.push_back({each.name, to_string(each.phase), tasks_of(each.running, each.desired), each.image,
                    fmt::format("{}", fmt::join(each.ports, ", "))});
    errors.insert(errors.end(), each.errors.begin(), each.errors.end());
  }
  if (!app.services.empty()) context.print("\n" + table_text(rows, color));
  for (const ServiceView& each : app.services) {
    for (const std::string& host : each.hosts)
      context.print(visible(fmt::format("{}: https://{}/\n", each.name, host)));
    if (!each.why.empty()) context.print(visible(fmt::format("{}: {}\n", each.name, each.why)));
    if (!each.volume_loss.empty()) context.print(visible(each.volume_loss) + "\n");
    for (const auto& [code, warning] : each.warnings) context.print(visible(warning) + "\n");
    if (each.running > 1 && each.containers.size() == 1 && !each.warnings.contains(warning_code::kOneNode))
      context.print(visible(fmt::format("{}: all tasks are on {}\n", each.name, each.containers.begin()->first)));
  }
  for (const std::string& sentence : overrides_of(app)) context.print(visible(sentence) + "\n");
  if (!errors.empty()) context.print("\nTasks that failed\n");
  for (const std::string& each : errors) context.print("  " + visible(each) + "\n");
  print_runs(access, app.runs.value_or(std::vector<Run>()));
  rows = {{"VERSION", "STORED", "IS"}};
  for (const AppsAccess::Version& each : versions) {
    const std::optional<Duration> stored = aws::parse_timestamp(each.time);
    const int64_t when = stored ? whole_seconds(*stored) : 0;
    rows.push_back({each.name, age_text(when, access.now()) + " ago",
                    each.name == app.version  ? "in use"
                    : each.name == app.failed ? "failed"
                    : each.has_run == false   ? "never ran"
                                              : ""});
  }
  if (!versions.empty()) context.print("\n" + table_text(rows, color));
}

int status(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags(
      "apps status [options] NAME",
      "Shows an application: its services, its failed tasks with Docker's errors, its last runs, and its versions.");
  flags.boolean("json", &json, "Print it as JSON.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which application?", "For example: terrace apps status registry");
  if (!access.open(false)) return 1;
  const std::optional<AppsReport> report = access.report();
  const std::optional<AppReport> app = report ? access.report_of(rest[0]) : std::nullopt;
  if (!app) return 1;
  const std::optional<std::vector<AppsAccess::Version>> versions = access.versions(app->name);
  if (!versions) return 1;
  if (json) {
    nlohmann::json document = json_of(*app);
    for (const AppsAccess::Version& each : *versions) {
      document["versions"].push_back({{"version", each.name}, {"stored", each.time}});
      if (each.has_run) document["versions"].back()["has_run"] = *each.has_run;
    }
    context.print(json_text(document, 2) + "\n");
  } else {
    print_status(access, *app, *versions);
  }
  return access.is_recent(*report) ? 0 : access.fail_unresponsive(*report, 1);
}

constexpr Command kAppsSubcommands[] = {
    {"list", "List the applications (the default)", list_apps},
    {"status", "Show one: services, failed tasks, versions", status},
    {"check", "Show what a folder would deploy, without a cluster", apps_check_command},
    {"deploy", "Deploy the application in a folder", apps_deploy_command},
    {"rollback", "Roll back to an earlier version", apps_rollback_command},
    {"scale", "Set the number of tasks of services", apps_scale_command},
    {"remove", "Remove an application", apps_remove_command},
    {"logs", "Show the logs of an application", apps_logs_command},
    {"run", "Run a one-off task of a service", apps_run_command},
    {"exec", "Open a shell in a running task", apps_exec_command},
    {"secret", "Set, list, rotate or remove secrets", apps_secret_command},
    {"login", "Store the password of a private registry", apps_login_command},
    {"logout", "Remove the password of a private registry", apps_logout_command},
};

}  // namespace

int apps_command(Context& context, const Arguments& arguments) {
  const bool wants_help =
      !arguments.empty() && (arguments[0] == "-help" || arguments[0] == "--help" || arguments[0] == "-h");
  if (arguments.empty() || (arguments[0].starts_with('-') && !wants_help)) return list_apps(context, arguments);
  return run_subcommand(context, "apps", "The cluster's applications: folders with a Compose file.", kAppsSubcommands,
                        arguments);
}

}  // namespace terrace::cli
