// terrace apps run: a one-off task of a service. terrace apps exec: a command in a task that runs.
#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/commands/apps/apps_logs.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/cluster_directory.h"
#include "records/runs.h"

namespace terrace::cli {

namespace {

constexpr Duration kRunPollInterval = std::chrono::seconds(1);
constexpr size_t kMaxCommandBytes = 64U << 10U;

// Prints the error and returns null if the application has no such service.
const ServiceView* find_service(Context& context, const AppReport& app, const std::string& name) {
  const auto found = std::ranges::find(app.services, name, &ServiceView::name);
  if (found != app.services.end()) return &*found;
  context.fail(fmt::format("{} has no service {}", app.name, name),
               fmt::format("\"terrace apps status {}\" lists them.", app.name));
  return nullptr;
}

// Returns what follows NAME and SERVICE.
Arguments command_in(const Arguments& rest) {
  return {rest.begin() + (rest.size() > 2 && rest[2] == "--" ? 3 : 2), rest.end()};
}

class RunWait {
 public:
  RunWait(AppsAccess& access, Run run, bool json)
      : access_(access), context_(access.context()), run_(std::move(run)), json_(json), signals_(context_) {}

  int wait(const LogSources& sources) {
    LogReader logs = run_output(access_, sources, run_, kMaxLogLines, signals_);
    while (!signals_.interrupt.requested) {
      if (const std::optional<int> code = refresh()) return *code;
      if (!run_.instance.empty() && !json_) {
        const std::optional<LogResponse> output = run_.is_active() ? logs.next() : logs.last(run_.ended);
        if (!output) break;
        for (const LogLine& line : output->lines) context_.print(visible(line.text) + "\n");
        if (!output->error.empty() && run_.exit_code)
          context_.terminal.print_error(visible("Cannot read all of the run's output: " + output->error) + "\n");
      }
      if (!run_.is_active()) return ended();
      context_.sleep(kRunPollInterval);
    }
    context_.terminal.print_error(
        fmt::format("The run {} continues in the cluster. To see its result, run \"terrace apps status {}\".\n",
                    run_.id, run_.app));
    return 2;
  }

 private:
  // Returns the exit code if waiting is pointless.
  std::optional<int> refresh() {
    const std::optional<AppsReport> report = access_.report();
    if (!report) return 2;
    if (!access_.is_recent(*report)) return access_.fail_unresponsive(*report, 2);
    const auto app = std::ranges::find(report->applications, run_.app, &AppReport::name);
    if (app == report->applications.end())
      return context_.fail(fmt::format("{} was removed", run_.app), "Removing an application stops its runs.");
    for (const Run& each : app->runs.value_or(std::vector<Run>())) {
      if (each.id == run_.id) run_ = each;
    }
    if (!app->is_ended && run_.version.empty() && !std::exchange(has_explained_, true))
      context_.terminal.print_error("The run waits for the deploy that is in progress.\n");
    return std::nullopt;
  }

  int ended() {
    if (json_) context_.print(json_text(json_of(run_), 2) + "\n");
    if (!json_ && run_.exit_code.value_or(0) != 0)
      context_.terminal.print_error(visible(fmt::format("The run of {} failed: {}", run_.service, run_.why)) + "\n");
    if (run_.exit_code) return *run_.exit_code;
    return context_.fail(
        fmt::format("The run of {} {}", run_.service, run_.state == RunState::kLost ? "is lost" : "failed"),
        visible(run_.why) + ". It is not repeated.");
  }

  AppsAccess& access_;
  Context& context_;
  Run run_;
  bool json_;
  Signals signals_;
  bool has_explained_ = false;
};

}  // namespace

int apps_run_command(Context& context, const Arguments& arguments) {
  bool detach = false;
  bool json = false;
  Flags flags("apps run [options] NAME SERVICE [-- COMMAND...]",
              "Runs a one-off task of a service, with its image, variables, secrets, volumes and networks, and without "
              "its ports. Shows the output, and exits with the task's exit code. The task has no input. Ctrl-C stops "
              "waiting, but the task keeps running.");
  flags.boolean("detach", &detach, "Don't wait for the result.");
  flags.boolean("json", &json, "Print the result as JSON, instead of the output.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() < 2) return context.fail("Which service?", "Usage: terrace apps run NAME SERVICE [-- COMMAND].");
  Run run{rest[0], context.random.uuid().substr(0, 8), rest[1]};
  run.command.assign(rest.begin() + 2, rest.end());
  const std::string line = joined(run.command, " ");
  if (line.size() > kMaxCommandBytes || to_utf8(line) != line)
    return context.fail("Invalid command", fmt::format("It must be UTF-8 text of up to {} bytes.", kMaxCommandBytes));
  if (!access.open(true)) return 1;
  const std::optional<AppsReport> report = access.report();
  const std::optional<AppReport> app = report ? access.report_of(run.app) : std::nullopt;
  if (!app || find_service(context, *app, run.service) == nullptr) return 1;
  if (!access.is_recent(*report)) return access.fail_unresponsive(*report, 1);
  if (!app->runs && !access.refuse_old_agent("\"terrace apps run\"")) return 1;
  LogSources sources;
  if (!detach && !json && !find_log_sources(access, app->name, app->version, &sources)) return 1;
  run.started = whole_seconds(access.aws_time());
  const Status<> put = context.loop.run(
      kRunRequest.of(run.app).of(run.id).write(access.store(), {run.service, run.command, run.started}));
  if (!put.ok()) return access.fail("Sending the request", put.error());
  if (!access.notify_leader()) return 1;
  if (!detach) return RunWait(access, std::move(run), json).wait(sources);
  context.print(json ? json_text({{"name", run.app}, {"id", run.id}}, 2) + "\n"
                     : fmt::format("Requested the run {}. To see its result, run \"terrace apps status {}\".\n", run.id,
                                   run.app));
  return 0;
}

int apps_exec_command(Context& context, const Arguments& arguments) {
  std::string instance;
  std::string identity;
  Flags flags("apps exec [options] NAME SERVICE [-- COMMAND...]",
              "Opens a shell in a running task of a service, or runs a command there, and exits with its exit code. It "
              "connects to the task's node as \"terrace ssh\" does.");
  flags.passes_on();
  flags.text("node", &instance, "ID", "The instance whose task is used. Defaults to that of the first task.");
  with_identity(flags, &identity);
  std::string cluster_name;
  flags.text("cluster", &cluster_name, "NAME", "");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() < 2) return context.fail("Which service?", "Usage: terrace apps exec NAME SERVICE [-- COMMAND].");
  if (!cluster_name.empty())
    return context.fail("\"terrace apps exec\" needs the cluster directory",
                        "It connects with the directory's ssh settings. Run it there without -cluster, or use "
                        "\"terrace apps run\".");
  if (!is_cluster_directory(context)) return not_a_cluster(context);
  AppsAccess access(context);
  if (!access.open(false)) return 1;
  const std::optional<AppsReport> report = access.report();
  const std::optional<AppReport> app = report ? access.report_of(rest[0]) : std::nullopt;
  const ServiceView* service = app ? find_service(context, *app, rest[1]) : nullptr;
  if (service == nullptr) return 1;
  if (!app->runs && !access.refuse_old_agent("\"terrace apps exec\"")) return 1;
  const auto task = instance.empty() ? service->containers.begin() : service->containers.find(instance);
  if (task == service->containers.end())
    return context.fail(
        fmt::format("No task of {} is running{}", service->name, instance.empty() ? "" : " on " + instance),
        fmt::format("To see why, run \"terrace apps status {}\".", app->name));
  if (!access.is_recent(*report))
    context.terminal.print_error(
        context.style("[yellow]Warning:[reset] ") +
        visible(fmt::format("The last report is from {}. The task may have moved.\n", report->time)));
  const bool has_terminal = context.terminal.input_is_terminal();
  std::string line =
      std::string("sudo docker exec ") + (has_terminal ? "-it -- " : "-i -- ") + shell_argument(task->second);
  const Arguments command = command_in(rest);
  for (const std::string& word : command.empty() ? Arguments{"sh"} : command) line += " " + shell_argument(word);
  Arguments ssh = {"--", task->first, line};
  if (has_terminal) ssh.insert(ssh.begin(), "-tty");
  if (!identity.empty()) ssh.insert(ssh.begin(), "-identity=" + std::filesystem::absolute(identity).string());
  return ssh_command(context, ssh);
}

}  // namespace terrace::cli
