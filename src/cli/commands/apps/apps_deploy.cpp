// terrace apps check, deploy, rollback, scale, restart and maintenance.
#include <fmt/format.h>
#include <charconv>
#include "app/render/description.h"
#include "app/render/masking.h"
#include "app/versions/defaults.h"
#include "app/volumes/digests.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/views/line_diff.h"
#include "cli/views/yaml_text.h"
#include "cluster/apps/deploy_summary.h"
#include "cluster/apps/maintenance.h"
#include "cluster/apps/new_digests.h"
#include "cluster/apps/project_check.h"
#include "cluster/apps/project_deploy.h"
#include "modules/git.h"

namespace terrace::cli {

namespace {

using cluster::LocalApp;

// The flags that say how a folder is read.
struct FolderFlags {
  cluster::FolderOptions options;
  bool takes_shell = false;
  bool ignores_shell = false;

  void add_to(Flags& flags) {
    flags.text("name", &options.name, "NAME",
               "The application's name. Defaults to the project's name, or else the folder's. If those may mean "
               "another project's application, a deploy stops.");
    flags.list("f", &options.files, "COMPOSE_FILE", "Read this Compose file, and no override file. Can be repeated.");
    flags.advise_on_surplus("To read several Compose files, write -f before each.");
    flags.list("env-file", &options.env_files, "ENV_FILE",
               "Read the variables from this file, in place of .env. Can be repeated.");
    flags.list(
        "set", &options.assignments, "NAME=VALUE",
        "Set a variable of the Compose file, or override one of .env. The value is plain text, and not for secrets. "
        "Can be repeated.");
    flags.boolean("shell-env", &takes_shell,
                  "Use the shell's variables, as docker compose does, except for AWS_*. Without this or -no-shell-env, "
                  "the command stops if they would change the project.");
    flags.boolean("no-shell-env", &ignores_shell, "Ignore the shell's variables.");
    flags.list("upload", &options.uploads, "MOUNTED",
               "Ship this mounted path, even if git ignores it, it is outside of the project, or it was a volume. Its "
               "files are not encrypted. Can be repeated.");
  }

  static std::string path_in(const Arguments& rest) {
    return clean_path(Flags::placed_path(rest.empty() ? "." : rest[0]));
  }
  Result<cluster::AppFolder, AppProblem> open(const cluster::Host& host, Processes& processes, const Arguments& rest) {
    if (takes_shell && ignores_shell)
      return Failure{AppProblem{"-shell-env and -no-shell-env exclude each other", "Remove one of them."}};
    if (takes_shell || ignores_shell)
      options.shell = takes_shell ? cluster::ShellUse::kTaken : cluster::ShellUse::kIgnored;
    options.path = path_in(rest);
    options.origin = path_in({});
    return cluster::AppFolder::open(host, processes, options);
  }
};

Result<std::set<std::string>> parse_platforms(const std::vector<std::string>& values) {
  std::set<std::string> platforms;
  for (const std::string& each : values.empty() ? values : split(joined(values, ","), ',')) {
    if (each != "linux/amd64" && each != "linux/arm64")
      return cluster::refuse(fmt::format("Invalid platform \"{}\"", each), "Nodes run linux/amd64 or linux/arm64.");
    platforms.insert(each);
  }
  return platforms;
}

// Returns the git commit of a folder or a file, or else that of the CI job. May be empty.
std::string commit_of(Context& context, const std::string& path) {
  constexpr size_t kCommitLength = 12;
  terrace::Command git{
      {"git", "describe", "--always", "--dirty", "--exclude=*", fmt::format("--abbrev={}", kCommitLength)},
      context.files.exists(path + "/.") ? path : directory_of(path),
      {}};
  git.timeout = std::chrono::seconds(5);
  SystemProcesses processes(context.network);
  const Result<std::string, std::string> described = context.loop.run(modules::output_of(processes, std::move(git)));
  if (described.ok()) return one_line(trim(*described));
  for (const char* name : {"GITHUB_SHA", "CI_COMMIT_SHA", "GIT_COMMIT"}) {
    if (!context.environment.get(name).empty()) return one_line(context.environment.get(name).substr(0, kCommitLength));
  }
  return {};
}

// Returns null with -cluster, or outside a cluster directory.
Result<const cluster::Values*> values_without_aws(cluster::Directory& directory, const std::string& cluster_name) {
  if (!cluster_name.empty()) TRY(cluster::check_cluster_name(cluster_name));
  const cluster::Values* none = nullptr;
  if (!cluster_name.empty() || !directory.files.exists(cluster::kValuesFile)) return none;
  TRY(directory.read());
  return &directory.values();
}

// Returns the platform's variables. What is unknown without AWS, or without the values, is a placeholder.
Variables variables_without_aws(const cluster::Values* values, const std::string& cluster_name) {
  constexpr const char* kNoAccount = "000000000000";
  constexpr const char* kNoBucket = "bucket";
  if (values == nullptr)
    return app::platform_variables(cluster_name.empty() ? "cluster" : cluster_name, kNoAccount, "region", kNoBucket);
  return app::platform_variables(values->name,
                                 values->allowed_account_ids.size() == 1 ? values->allowed_account_ids[0] : kNoAccount,
                                 values->region, kNoBucket);
}

// Returns the stack, and the definitions of the builds.
std::pair<nlohmann::json, nlohmann::json> masked_project(const LocalApp& app) {
  nlohmann::json stack = app::describe_version(app::with_shown_defaults(app.name, app.package.composition));
  nlohmann::json builds{{"builds", nlohmann::json::object()}};
  for (const auto& [service, build] : app.package.builds.services) {
    if (!build.problem) builds["builds"][service] = build.definition;
  }
  app::mask_passwords({&stack, &builds}, app.package.passwords);
  return {std::move(stack), std::move(builds["builds"])};
}

std::vector<std::string> stored_secrets(const LocalApp& app) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : app.secrets) keys.push_back(key);
  return keys;
}

nlohmann::json check_result(const Result<LocalApp, AppProblem>& app) {
  if (!app.ok()) {
    nlohmann::json errors = nlohmann::json::array({{{"summary", app.error().summary}, {"detail", app.error().detail}}});
    for (const auto& each : app.error().more) errors.push_back({{"summary", each.summary}, {"detail", each.detail}});
    return {{"valid", false}, {"error", errors[0]}, {"errors", errors}};
  }
  const auto [stack, builds] = masked_project(*app);
  return {{"valid", true},
          {"name", app->name},
          {"version", app->version},
          {"sources", app->package.sources},
          {"stored_secrets", stored_secrets(*app)},
          {"warnings", app->package.warnings},
          {"harmless", app->package.harmless},
          {"translations", app->package.translations},
          {"builds", builds},
          {"pull_policies", app::pull_policies(app->package.files)},
          {"stack", stack}};
}

// A program that reads standard output always gets the stack. On a terminal, it would bury the verdict.
int print_check(Context& context, cluster::Reporter& reporter, const Result<LocalApp, AppProblem>& app,
                bool wants_yaml) {
  if (!app.ok()) {
    reporter.note(fmt::format("The project can't be deployed: {}.", count_text(app.error().more.size() + 1, "error")));
    context.fail(app.error().summary, app.error().detail);
    for (const auto& each : app.error().more) context.fail(each.summary, each.detail);
    return 1;
  }
  const app::AppPackage& package = app->package;
  const auto needs_look = [&](const std::string& each) { return !package.harmless.contains(each); };
  const auto warnings = static_cast<size_t>(std::ranges::count_if(package.warnings, needs_look));
  reporter.note(fmt::format("{} can be deployed{}.", app->name,
                            warnings == 0 ? "" : ", with " + count_text(warnings, "warning")));
  cluster::report_remarks(reporter, package);
  if (!wants_yaml && context.terminal.is_live()) {
    reporter.note("To see what would be deployed, add -yaml.");
    return 0;
  }
  context.print(fmt::format("# {}, from {}\n", app->name, visible(joined(package.sources))));
  if (!app->secrets.empty())
    context.print(fmt::format("# A deploy stores these secrets: {}\n", joined(stored_secrets(*app))));
  context.print(yaml_text(masked_project(*app).first));
  return 0;
}

// Prints what differs from the running version.
Status<> print_differences(Context& context, const cluster::DeployPlan& plan, bool json) {
  if (!plan.running_name.empty() && !plan.running)
    return Failure{action_failed("Reading version " + plan.running_name, "it is missing or damaged in the bucket")};
  nlohmann::json before = plan.running ? app::describe_version(plan.running->composition) : nlohmann::json();
  nlohmann::json next = app::describe_version(plan.app.package.composition);
  const bool has_changes =
      before != next || !plan.changed_secrets.empty() || !plan.builds.empty() || !plan.new_digests.empty();
  std::set<std::string> passwords = plan.app.package.passwords;
  if (plan.running) passwords.merge(app::stored_passwords(plan.running->stored.version));
  app::mask_passwords({&before, &next}, passwords);
  if (json) {
    const nlohmann::json result{
        {"name", plan.app.name},
        {"version", plan.app.version},
        {"running", plan.running_name.empty() ? nlohmann::json() : nlohmann::json(plan.running_name)},
        {"changes", has_changes},
        {"before", before},
        {"after", next},
        {"changed_secrets", plan.changed_secrets},
        {"builds", plan.builds},
        {"new_digests", plan.new_digests},
        {"held_digests", plan.held_digests},
        {"unknown_digests", plan.unknown_digests},
        {"warnings", plan.app.package.warnings}};
    context.print(json_text(result) + "\n");
    return {};
  }
  const auto label = [](const std::string& version, const std::vector<std::string>& sources) {
    return fmt::format("version {}{}{}", version, sources.empty() ? "" : ", from ", visible(joined(sources)));
  };
  const bool is_new = plan.running_name.empty();
  context.print(unified_diff(is_new ? "no version" : label(plan.running_name, plan.running->stored.version.sources),
                             label(plan.app.version, plan.app.package.sources), is_new ? "" : yaml_text(before),
                             yaml_text(next), context.terminal.color()));
  for (const std::string& key : plan.changed_secrets)
    context.print(fmt::format("The secret {} would {}.\n", key,
                              plan.stored_secrets.contains(key) ? "get a new value" : "be stored"));
  for (const auto& [service, image] : plan.new_digests)
    context.print(fmt::format("{} would get another image: {}.\n", service, cluster::new_digest_text(image)));
  for (const std::string& service : plan.builds)
    context.print(fmt::format("{} would be built. Only the build tells whether its image changes.\n", service));
  context.print(has_changes
                    ? "Dry run: nothing was changed.\n"
                    : fmt::format("No changes: version {} of {} is the same.\n", plan.running_name, plan.app.name));
  if (plan.has_old_leader() && plan.running && !plan.running->stored.version.images.value_or(PinnedImages()).empty())
    context.print("A deploy also looks up the tags of the images again.\n");
  return {};
}

Result<cluster::ScaleChanges> parse_scales(const Arguments& rest) {
  cluster::ScaleChanges changes;
  for (size_t i = 1; i < rest.size(); ++i) {
    const size_t equals = std::min(rest[i].find('='), rest[i].size());
    const std::string value = rest[i].substr(std::min(equals + 1, rest[i].size()));
    uint64_t count = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), count);
    const bool is_number =
        error == std::errc() && end == value.data() + value.size() && !value.empty() && count <= 10000;
    if (!is_number && value != "file")
      return cluster::refuse(fmt::format("Invalid size \"{}\"", rest[i]),
                             "Write SERVICE=N, such as web=3, or SERVICE=file.");
    const std::string service = rest[i].substr(0, equals);
    if (!changes.emplace(service, is_number ? std::optional<uint64_t>(count) : std::nullopt).second)
      return cluster::refuse(service + " is named twice", "Give each service one size.");
  }
  return changes;
}

}  // namespace

int apps_check_command(Context& context, const Arguments& arguments) {
  FolderFlags folder;
  std::string cluster_name;
  bool json = false, yaml = false;
  Flags flags("apps check [options] [FOLDER]",
              "Reads the application in a folder as a deploy does, and says whether it can be deployed. Lists all "
              "errors and warnings, and exits with 1 if a deploy would refuse its files. It needs no cluster and no "
              "credentials, so the TERRACE_ variables may have placeholders. Outside the cluster directory, a rule "
              "that depends on cluster.tfvars is only a warning.");
  folder.add_to(flags);
  flags.text("cluster", &cluster_name, "NAME", "The value of TERRACE_CLUSTER. The cluster directory is not read.");
  flags.boolean("yaml", &yaml,
                "Also print what would be deployed, without the values of secrets and passwords. That is the default "
                "if standard output is a file or a pipe.");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return run_query(context, json, [&](cluster::Directory& directory) -> Result<int> {
    const cluster::Values* values = TRY(values_without_aws(directory, cluster_name));
    const Variables variables = variables_without_aws(values, cluster_name);
    SystemProcesses processes(context.network);
    const Result<cluster::AppFolder, AppProblem> opened = folder.open(directory, processes, rest);
    const Result<LocalApp, AppProblem> read =
        opened.ok() ? cluster::check_project(*opened, variables, values) : Failure{opened.error()};
    if (!json) return print_check(context, directory.reporter, read, yaml);
    context.print(json_text(check_result(read), 2) + "\n");
    return read.ok() ? 0 : 1;
  });
}

int apps_deploy_command(Context& context, const Arguments& arguments) {
  FolderFlags folder_flags;
  cluster::Consent consent;
  cluster::DeployOptions options;
  std::vector<std::string> platforms;
  Flags flags("apps deploy [options] [FOLDER]",
              "Deploys the application in a folder with a compose.yaml, by default the working directory, and waits "
              "until it runs. It first builds the services that have \"build\", with docker buildx. If a new version "
              "does not run, the last good one is deployed again. A Compose file in place of the folder is read "
              "without its override file.");
  AppsCommand command(context, flags);
  folder_flags.add_to(flags);
  flags.boolean("build", &options.building.builds_all, "Also build the services whose image can be pulled.");
  flags.text(
      "pull", &options.pull, "POLICY",
      "Override each service's pull_policy. With always, every service gets the digest that its tag has now, also a "
      "database. With missing or never, each keeps its digest until its image changes.");
  flags.list("platform", &platforms, "PLATFORMS",
             "Build for linux/amd64, linux/arm64 or both, with a comma. Defaults to the workers' platform.");
  consent.add_auto_approve(flags,
                           "If the application must be listed, add it to cluster.tfvars and apply that without asking. "
                           "Other changes stop the deploy.");
  flags.boolean("dry-run", &options.is_dry_run,
                "Show what differs from the running version. Build and change nothing.");
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  return run_query(context, command.json, [&](cluster::Directory& directory) -> Result<int> {
    SystemProcesses processes(context.network);
    folder_flags.options.chdir = context.chdir;
    folder_flags.options.arguments = arguments;
    const cluster::AppFolder folder = TRY(cluster::checked(folder_flags.open(directory, processes, command.rest)));
    if (!options.pull.empty() && !has_word("always missing never", options.pull))
      return cluster::refuse(fmt::format("Invalid -pull \"{}\"", options.pull), "Write always, missing or never.");
    options.building.platforms = TRY(parse_platforms(platforms));
    options.repeats_remarks = command.json || options.is_dry_run;
    if (!options.is_dry_run) options.commit = commit_of(context, FolderFlags::path_in(command.rest));
    if (!command.json && !command.cluster_name) {
      options.list = [&](const cluster::MissingListing& missing) {
        return offer_listing(context, directory, missing, consent);
      };
    }
    options.with_signals = [&](const cluster::DeployOptions::Step& step) {
      const Signals signals(context);
      return step();
    };
    Apps apps = TRY(Apps::open(directory, command.cluster_name, !options.is_dry_run));
    const Result<cluster::ProjectDeploy> done = cluster::deploy_project(directory, processes, apps, folder, options);
    if (!done.ok()) return request_exit_code(context, Failure{done.error()});
    if (!done->request) return context.exit_code(print_differences(context, done->plan, command.json));
    const int code = TRY(command.await(apps, *done->request));
    if (code == 0 && !command.detach) apps.reporter.say("Next: " + done->next_step);
    return code;
  });
}

int apps_rollback_command(Context& context, const Arguments& arguments) {
  Flags flags("apps rollback [options] NAME [VERSION|ENTRY]",
              "Deploys the last earlier version that has run, the given one, or that of an entry such as v12. To list "
              "them, run \"terrace apps history NAME\".");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const auto version = command.rest.size() == 2 ? std::optional(command.rest[1]) : std::nullopt;
  return command.run(true, [&](Apps& apps) -> Result<int> {
    return command.await(apps, TRY(cluster::roll_back(apps, command.rest[0], version)));
  });
}

int apps_scale_command(Context& context, const Arguments& arguments) {
  Flags flags("apps scale [options] NAME SERVICE=N...",
              "Sets the number of tasks of services, also for later versions. SERVICE=file uses the number in the "
              "Compose file again. On a terminal, it asks before a new task may get an empty copy of a volume.");
  AppsCommand command(context, flags);
  cluster::Consent consent;
  consent.add_auto_approve(flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const Result<cluster::ScaleChanges> changes = parse_scales(command.rest);
  if (!context.check(changes)) return 1;
  if (command.json || !context.terminal.input_is_terminal()) consent.auto_approve = true;
  return command.run(true, [&](Apps& apps) -> Result<int> {
    return command.await(apps, TRY(cluster::scale(apps, command.rest[0], *changes, consent)));
  });
}

int apps_restart_command(Context& context, const Arguments& arguments) {
  Flags flags("apps restart [options] NAME [SERVICE]",
              "Replaces the tasks of an application as a deploy does, with the same version and without migrations. A "
              "service with a local volume must stop before it starts, so it is restarted only if it is named. The "
              "same holds for a service that is done.");
  AppsCommand command(context, flags);
  command.add_wait_flags();
  if (auto code = command.parse(arguments)) return *code;
  const auto service = command.rest.size() == 2 ? std::optional(command.rest[1]) : std::nullopt;
  return command.run(true, [&](Apps& apps) -> Result<int> {
    return command.await(apps, TRY(cluster::restart(apps, command.rest[0], service)));
  });
}

int apps_maintenance_command(Context& context, const Arguments& arguments) {
  std::string path;
  Flags flags("apps maintenance [options] NAME on|off",
              "Makes the proxies answer the public requests of an application with 503 and a maintenance page, or ends "
              "that. Its tasks, schedules and deploys go on.");
  AppsCommand command(context, flags);
  flags.text("page", &path, "FILE", "The application's own page: HTML in UTF-8, of up to 16 KiB.");
  command.add_wait_flags(std::chrono::minutes(2));
  if (auto code = command.parse(arguments)) return *code;
  const std::string& app = command.rest[0];
  const bool is_on = command.rest[1] == "on";
  if (!is_on && command.rest[1] != "off")
    return context.fail(fmt::format("Invalid argument \"{}\"", command.rest[1]), "Write on or off after the name.");
  if (!is_on && !path.empty()) return context.fail("-page has no effect with off", "Omit it.");
  const Result<std::string> page = path.empty() ? std::string() : cluster::read_maintenance_page(context.files, path);
  if (!context.check(page)) return 1;
  return command.run(true, [&](Apps& apps) -> Result<int> {
    const std::string id = TRY(cluster::set_maintenance(apps, app, is_on, *page));
    const Signals signals(context);
    const Status<> done = command.detach ? Status<>() : cluster::await_maintenance(apps, app, id, command.timeout);
    if (!done.ok()) return command.end_wait(done.error());
    apps.reporter.event({{"name", app}, {"maintenance", is_on}, {"request", id}},
                        command.detach
                            ? fmt::format("Requested. To see the state, run \"terrace apps status {}\".", app)
                        : is_on ? fmt::format("{0} is in maintenance: its requests get 503. To end that, run \"terrace "
                                              "apps maintenance {0} off\".",
                                              app)
                                : app + " gets its requests again.");
    return 0;
  });
}

}  // namespace terrace::cli
