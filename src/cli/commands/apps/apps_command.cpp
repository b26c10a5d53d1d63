// terrace apps: its subcommands, and those that show the swarm leader's report.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "app/pending_requests.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/duration.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cli/views/table.h"
#include "cluster/apps/request_wait.h"
#include "records/apps/runs.h"

namespace terrace::cli {

namespace {

std::string tasks_of(uint64_t running, uint64_t desired) {
  return fmt::format("{}/{}", running, desired);
}

std::string tasks_of(const AppReport& app) {
  return tasks_of(app.running(), app.desired()) + (app.done() == 0 ? "" : fmt::format(", {} done", app.done()));
}

// A restore or a move takes the replicas of a service away, and so it lacks none.
bool is_stopped(const ServiceView& service) {
  return service.desired == 0 && service.warnings.contains(warning_code::kStopped);
}

std::string state_of(const AppReport& app) {
  const bool has_stopped = app.desired() == 0 && std::ranges::any_of(app.services, is_stopped);
  if (app.state != AppState::kRunning) return to_string(app.state);
  return has_stopped ? "stopped" : app.desired() == 0 && app.done() > 0 ? "done" : "running";
}

Status<> print_apps(Context& context, const Apps& apps, bool json) {
  const AppsReport report = TRY(apps.report());
  if (json) context.print(to_text(report));
  if (!json && !report.applications.empty()) {
    std::vector<std::vector<std::string>> rows = {{"NAME", "VERSION", "STATE", "TASKS", "FROM", "SINCE"}};
    for (const AppReport& each : report.applications)
      rows.push_back({each.name, each.version, state_of(each), tasks_of(each), each.who,
                      age_text(each.since, whole_seconds(context.clock.wall()))});
    context.print(table_text(rows, context.terminal.color()));
  }
  if (!json) print_requests(context, report, "");
  TRY(apps.require_recent(report));
  if (json) return {};
  TRY(warn_of_unreported_requests(apps, report, ""));
  if (report.applications.empty() && report.requests.empty())
    context.print(
        "No applications yet. To deploy one, run \"terrace apps deploy FOLDER\". The folder apps/ has examples.\n");
  std::vector<std::string> problems;
  std::ranges::transform(report.problems, std::back_inserter(problems), &SwarmProblem::message);
  for (const AppReport& app : report.applications) {
    for (const ServiceView& service : app.services) {
      for (const auto& [code, warning] : service.warnings) {
        if (std::ranges::count(problems, app.name + ": " + warning) == 0) problems.push_back(app.name + ": " + warning);
      }
    }
  }
  if (!problems.empty()) context.print("\n");
  for (const std::string& each : problems) context.print(visible(each) + "\n");
  return {};
}

int list_apps(Context& context, const Arguments& arguments) {
  Flags flags("apps [list] [options]",
              "Lists the cluster's applications, the operations that wait or run, and the nodes that are down.");
  AppsCommand command(context, flags);
  flags.boolean("json", &command.json, "Print the list as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  return command.run(false, [&](Apps& apps) { return print_apps(context, apps, command.json); });
}

void print_runs(Context& context, const std::vector<Run>& runs) {
  constexpr size_t kMaxRows = 15;
  std::vector<std::vector<std::string>> rows = {{"RUN", "SERVICE", "KIND", "STATE", "STARTED", "NOTE"}};
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
    if (rows.size() <= kMaxRows || run->is_active())
      rows.push_back({run->id, run->service, to_string(run->kind), to_string(run->state),
                      age_text(run->started, whole_seconds(context.clock.wall())) + " ago", visible(run->why)});
  }
  if (!runs.empty()) context.print("\n" + table_text(rows, context.terminal.color()));
}

void print_status(Context& context, const AppReport& app, const std::vector<Apps::Version>& versions) {
  const bool color = context.terminal.color();
  context.print(fmt::format("{} is {}, version {} from {}, since {}\n", app.name, state_of(app), app.version,
                            visible(app.who), age_text(app.since, whole_seconds(context.clock.wall()))));
  if (!app.failed.empty()) context.print(fmt::format("Version {} failed: {}\n", app.failed, visible(app.why)));
  if (app.maintenance)
    context.print(fmt::format("It is in maintenance, from {}, since {}\n", visible(app.maintenance->origin.who),
                              age_text(app.maintenance->time, whole_seconds(context.clock.wall()))));
  std::vector<std::vector<std::string>> rows = {{"SERVICE", "STATE", "TASKS", "IMAGE", "PORTS"}};
  std::vector<std::string> errors;
  for (const ServiceView& each : app.services) {
    rows.push_back({each.name, is_stopped(each) ? "stopped" : to_string(each.phase),
                    tasks_of(each.running, each.desired), each.image, fmt::format("{}", fmt::join(each.ports, ", "))});
    errors.insert(errors.end(), each.errors.begin(), each.errors.end());
  }
  if (!app.services.empty()) context.print("\n" + table_text(rows, color));
  std::set<std::string> warned;
  for (const ServiceView& each : app.services) {
    for (const std::string& host : each.hosts)
      context.print(visible(fmt::format("{}: https://{}/\n", each.name, host)));
    if (!each.why.empty()) context.print(visible(fmt::format("{}: {}\n", each.name, each.why)));
    if (!each.awaits.empty()) context.print(visible(fmt::format("{}: {}\n", each.name, each.awaits)));
    if (!each.volume_loss.empty()) context.print(visible(each.volume_loss) + "\n");
    for (const auto& [code, warning] : each.warnings) {
      if (warned.insert(warning).second) context.print(visible(warning) + "\n");
    }
    if (each.running > 1 && each.containers.size() == 1 && !each.warnings.contains(warning_code::kOneNode))
      context.print(visible(fmt::format("{}: all tasks are on {}\n", each.name, each.containers.begin()->first)));
  }
  for (const StoppingTask& task : app.stopping) context.print(visible("Waiting for " + task.text()) + "\n");
  for (const std::string& sentence : cluster::overrides_of(app)) context.print(visible(sentence) + "\n");
  if (!errors.empty()) context.print("\nTasks that failed\n");
  for (const std::string& each : errors) context.print("  " + visible(each) + "\n");
  print_runs(context, app.runs.value_or(std::vector<Run>()));
  rows = {{"VERSION", "STORED", "IS"}};
  for (const Apps::Version& each : versions) {
    const std::optional<Duration> stored = aws::parse_timestamp(each.time);
    const int64_t when = stored ? whole_seconds(*stored) : 0;
    rows.push_back({each.name, age_text(when, whole_seconds(context.clock.wall())) + " ago",
                    each.name == app.version  ? "in use"
                    : each.name == app.failed ? "failed"
                    : each.has_run == false   ? "never ran"
                                              : ""});
  }
  if (!versions.empty()) context.print("\n" + table_text(rows, color));
}

int status(Context& context, const Arguments& arguments) {
  Flags flags(
      "apps status [options] NAME",
      "Shows an application: its services, its failed tasks with Docker's errors, its last runs, its "
      "versions, and the operations that wait or run. After a failure, it also shows the last lines of the task.");
  AppsCommand command(context, flags);
  flags.boolean("json", &command.json, "Print it as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  return command.run(false, [&](Apps& apps) -> Status<> {
    const AppsReport report = TRY(apps.report());
    const AppReport app = TRY(apps.report_of(report, command.rest[0]));
    const std::vector<Apps::Version> versions = TRY(apps.versions(app.name, true));
    nlohmann::json document = json_of(app);
    for (const Apps::Version& each : versions) {
      document["versions"].push_back({{"version", each.name}, {"stored", each.time}});
      if (each.has_run) document["versions"].back()["has_run"] = *each.has_run;
    }
    for (const PendingRequest& each : report.requests) {
      if (each.app == app.name) document["requests"].push_back(json_of(each));
    }
    command.json ? context.print_json(document) : print_status(context, app, versions);
    if (!command.json) print_requests(context, report, app.name);
    TRY(apps.require_recent(report));
    if (command.json) return {};
    cluster::report_last_failure(apps, app);
    return warn_of_unreported_requests(apps, report, app.name);
  });
}

constexpr Command kAppsSubcommands[] = {
    {"list", "List the applications (the default)", list_apps},
    {"status", "Show one: services, failed tasks, versions", status},
    {"top", "Show the CPU and memory of tasks and nodes", apps_top_command},
    {"history", "Show who changed an application, and when", apps_history_command},
    {"check", "Show what a folder would deploy, without a cluster", apps_check_command},
    {"deploy", "Deploy the application in a folder", apps_deploy_command},
    {"rollback", "Roll back to an earlier version", apps_rollback_command},
    {"scale", "Set the number of tasks of services", apps_scale_command},
    {"restart", "Replace the tasks of an application", apps_restart_command},
    {"stop", "Stop an application or some of its services", apps_stop_command},
    {"start", "Start them again", apps_start_command},
    {"maintenance", "Answer public requests with a maintenance page", apps_maintenance_command},
    {"remove", "Remove an application", apps_remove_command},
    {"cancel", "Cancel an operation that waits or runs", apps_cancel_command},
    {"logs", "Show the logs of an application", apps_logs_command},
    {"run", "Run a one-off task of a service", apps_run_command},
    {"exec", "Open a shell in a running task", apps_exec_command},
    {"forward", "Open a local port to a database or a service", apps_forward_command},
    {"secret", "Set, list, rotate or remove secrets", apps_secret_command},
    {"backup", "Back up an application now, or check its backups", apps_backup_command},
    {"backups", "List the backups of an application", apps_backups_command},
    {"restore", "Replace an application's data by a backup", apps_restore_command},
    {"import", "Load a dump into an application's database", apps_import_command},
    {"copy", "Copy a folder into a volume, or out of it", apps_copy_command},
    {"volumes", "List all local volumes, or delete one", apps_volumes_command},
    {"login", "Store the password of a private registry", apps_login_command},
    {"logout", "Remove the password of a private registry", apps_logout_command},
};

}  // namespace

void AppsCommand::add_wait_flags(Duration usual) {
  const int64_t minutes = whole_seconds(usual) / 60;
  timeout = usual;
  flags_.boolean("detach", &detach, "Don't wait for the result.");
  flags_.boolean("json", &json, "Print the result as JSON.");
  flags_.duration("timeout", &timeout, "DURATION",
                  fmt::format("How long to wait. The change continues in the cluster after that. Defaults to {}.",
                              minutes < 60 ? fmt::format("{}m", minutes) : fmt::format("{}h", minutes / 60)));
}

std::optional<int> AppsCommand::parse(const Arguments& arguments) {
  flags_.call(
      "cluster", [this](std::string name) { cluster_name = std::move(name); }, "NAME",
      "Work on this cluster without its directory. The region and the credentials are found as the AWS CLI finds "
      "them.");
  return context_.parse_by_usage(flags_, arguments, &rest);
}

int AppsCommand::end_wait(const Error& error) const {
  return request_exit_code(context_, Failure{error}, true);
}

Result<int> AppsCommand::await(Apps& apps, const cluster::AppRequest& request) const {
  const Signals signals(context_);  // before anything is printed that a person may answer with Ctrl-C
  apps.reporter.say(request.heading);
  if (detach) {
    if (json) context_.print_json({{"name", request.app}, {"request", request.id}});
    apps.reporter.say(fmt::format("Requested. To see the progress, run \"terrace apps status {}\".", request.app));
    return 0;
  }
  const Result<std::optional<AppReport>> ended = cluster::await_request(apps, request, timeout, !json);
  if (!ended.ok()) return end_wait(ended.error());
  if (!*ended) {
    if (json) context_.print_json({{"name", request.app}, {"state", "removed"}});
    apps.reporter.say(request.app + " is removed. Its volumes stay on the nodes.");
    return 0;
  }
  if (json) context_.print(to_text(**ended));
  return context_.exit_code(cluster::report_outcome(apps, request, **ended, !json));
}

int AppsCommand::await_job(Apps& apps, const cluster::JobName& name, const cluster::JobWatcher& conclude,
                           const cluster::JobWatcher& watch) const {
  if (detach) {
    if (json) context_.print_json({{"id", name.id}});
    apps.reporter.say("Requested. To see the progress, run \"terrace apps volumes\". " +
                      app::cancel_advice(name.app, name.id));
    return 0;
  }
  const Signals signals(context_);
  const Result<DataJobReport> job = cluster::await_data_job(apps, name, timeout, watch);
  if (!job.ok()) return end_wait(job.error());
  if (json) context_.print(json_text(json_of(*job), 2) + "\n");
  for (const std::string& warning : job->warnings) apps.reporter.caution(warning);
  if (!job->cancelled_by.empty())
    return context_.fail("The operation was cancelled by " + job->cancelled_by,
                         fmt::format("The data of {} is as it was.", job->app));
  const Status<> concluded = conclude(*job);
  return concluded.ok() ? 0 : end_wait(concluded.error());
}

Result<std::string> parse_moment(const Context& context, const std::string& flag, const std::string& value) {
  int days = 0;
  std::string rest;
  const bool has_days = RE2::FullMatch(value, R"((\d{1,5})d(.*))", &days, &rest);
  const Result<Duration, std::string> age = parse_duration(has_days ? fmt::format("{}h{}", days * 24, rest) : value);
  if (value.empty() || (age.ok() && *age == Duration{0})) return std::string();
  const Duration now = context.clock.wall();
  if (age.ok() && *age > Duration{0}) return rfc3339(now - std::min(*age, now));
  const std::optional<Duration> time =
      value.find(':') == std::string::npos ? std::nullopt : aws::parse_timestamp(value);
  if (time) return rfc3339_nano(*time);
  return cluster::refuse(fmt::format("Invalid value \"{}\" for -{}", value, flag),
                         "Give an age, such as 10m, or a time, such as 2026-12-30T03:00:00Z.");
}

bool has_no_subcommand(const Arguments& arguments) {
  const bool wants_help =
      !arguments.empty() && (arguments[0] == "-help" || arguments[0] == "--help" || arguments[0] == "-h");
  return arguments.empty() || (arguments[0].starts_with('-') && !wants_help);
}

int apps_command(Context& context, const Arguments& arguments) {
  if (has_no_subcommand(arguments)) return list_apps(context, arguments);
  return run_subcommand(context, "apps", "The cluster's applications: folders with a Compose file.", kAppsSubcommands,
                        arguments);
}

}  // namespace terrace::cli
