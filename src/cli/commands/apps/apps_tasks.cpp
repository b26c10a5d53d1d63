// terrace apps logs, run and exec.
#include <fmt/format.h>
#include <re2/re2.h>
#include <filesystem>
#include "app/pending_requests.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/task_input.h"
#include "cli/run/task_output.h"
#include "cluster/apps/input_delivery.h"
#include "cluster/apps/logs.h"
#include "cluster/apps/run.h"
#include "compose/secret_references.h"
#include "compose/syntax.h"
#include "docker/task_input.h"

namespace terrace::cli {

namespace {

// `rest` are the application, the service and the command.
Result<RunRequest> run_request(const Arguments& rest, const std::optional<std::string>& entrypoint) {
  constexpr size_t kMaxCommandBytes = 64U << 10U;
  RunRequest request{rest[1], {rest.begin() + 2, rest.end()}};
  const std::string line = entrypoint.value_or("") + joined(request.command, " ");
  if (line.size() > kMaxCommandBytes || to_utf8(line) != line)
    return cluster::refuse("Invalid command",
                           fmt::format("It must be UTF-8 text of up to {} bytes.", kMaxCommandBytes));
  if (entrypoint) {
    const std::optional<compose::CommandLine> parsed = compose::parse_command_line(*entrypoint);
    if (!parsed || parsed->is_cut)
      return cluster::refuse("Invalid value for -entrypoint",
                             "No shell runs it. Close its quotes, and put ; & | < > and parentheses in quotes.");
    // A swarm can't clear an image's entrypoint, but can replace it.
    request.entrypoint = parsed->words.empty() ? std::exchange(request.command, {}) : parsed->words;
    if (request.entrypoint.empty())
      return cluster::refuse("An empty -entrypoint needs a command", "Add the command after --.");
  }
  if (std::ranges::any_of(request.command, compose::is_reference) ||
      std::ranges::any_of(request.entrypoint, compose::is_reference))
    return cluster::refuse("A command can't have a secret:// reference",
                           "Only a service's variables are filled in. Let the command read one, or /run/secrets/KEY.");
  return request;
}

constexpr const char* kInputAdvice = "To pass it to the command, add -stdin. To ignore it, add </dev/null.";

// Returns the size of the input, if it is a file.
Result<std::optional<uint64_t>> checked_input(bool detaches) {
  if (detaches)
    return cluster::refuse("-stdin can't be used with -detach",
                           "The command sends the input, and checks that it was read. Omit -detach.");
  const Result<std::optional<uint64_t>> size = input_size();
  if (!size.ok())
    return cluster::refuse("Standard input can't be read", size.error().message + ". Give it a file or a pipe.");
  TRY(cluster::check_input_size(size->value_or(0)));
  return size;
}

// Returns the exit code. `input` may be null.
int await_run_result(Context& context, const AppsCommand& command, Apps& apps, const Run& requested,
                     cluster::InputDelivery* input) {
  const Signals signals(context);
  if (input != nullptr) {
    if (context.terminal.input_is_terminal()) apps.reporter.note("The command starts when Ctrl-D ends the input.");
    if (const Status<> sent = input->deliver(requested); !sent.ok()) return command.end_wait(sent.error());
  }
  cluster::OutputDelivery output(apps,
                                 [&](const OutputPiece& piece) { return print_task_output(context.terminal, piece); });
  const Result<Run> run = cluster::await_run(apps, requested, command.json ? nullptr : &output);
  if (!run.ok()) return command.end_wait(run.error());
  const bool has_output = context.check(output.verdict(*run));
  const bool had_input = input == nullptr || context.check(input->conclude(*run));
  if (command.json) context.print(json_text(json_of(*run), 2) + "\n");
  if (!command.json && run->exit_code.value_or(0) != 0)
    apps.reporter.note(fmt::format("The run of {} failed: {}", run->service, run->why));
  if (run->exit_code) return *run->exit_code == 0 && !(has_output && had_input) ? 1 : *run->exit_code;
  return context.fail(
      fmt::format("The run of {} {}", run->service, run->state == RunState::kLost ? "is lost" : "failed"),
      run->why + ". It is not repeated.");
}

int report_detached_run(Context& context, const AppsCommand& command, Apps& apps, const Run& run) {
  if (command.json) context.print_json({{"id", run.id}, {"name", run.app}});
  apps.reporter.say(fmt::format("Requested the run {}. To see its result, run \"terrace apps status {}\". {}", run.id,
                                run.app, app::cancel_advice(run.app, run.id)));
  return 0;
}

// The flags of `apps logs` that count lines, as they were given.
struct LineCounts {
  std::optional<std::string> tail, after, before, context;

  void add_flags(Flags& flags) {
    const auto add = [&](const char* name, const char* letter, std::optional<std::string>* value, const char* help) {
      const auto set = [value](std::string given) { *value = std::move(given); };
      flags.call(name, set, "N", help).call(letter, set, "N", fmt::format("Short for -{}.", name));
    };
    add("tail", "n", &tail, "The number of lines for each task, or \"all\". With -grep, of matches. Defaults to 100.");
    add("after-context", "A", &after, "With -grep, also show N lines of the same task after each match.");
    add("before-context", "B", &before, "With -grep, also show N lines before each match.");
    add("context", "C", &context, "With -grep, also show N lines before and after each match.");
  }

  static Result<int> count_of(const char* flag, const std::optional<std::string>& given, int usual) {
    int count = usual;
    if (!given || (RE2::FullMatch(*given, R"((\d+))", &count) && count <= cluster::kMaxLogLines)) return count;
    return cluster::refuse(fmt::format("Invalid number of lines \"{}\"", *given),
                           fmt::format("-{} takes 0 to {}.", flag, cluster::kMaxLogLines));
  }

  Status<> apply_to(cluster::LogOptions& options) const {
    options.tail = tail == "all" ? cluster::kMaxLogLines : TRY(count_of("tail", tail, options.tail));
    if (!after && !before && !context) return {};
    if (options.pattern.empty())
      return cluster::refuse("-A, -B and -C need -grep", "They show the lines around a match. Add -grep=PATTERN.");
    const int both = TRY(count_of("context", context, 0));
    const int earlier = TRY(count_of("before-context", before, both));
    const int later = TRY(count_of("after-context", after, both));
    options.context = cluster::LogContext{earlier, later};
    return {};
  }
};

}  // namespace

int apps_logs_command(Context& context, const Arguments& arguments) {
  constexpr size_t kMaxPatternBytes = 1000;
  cluster::LogOptions options;
  std::string since, until;
  Flags flags("apps logs [options] NAME [SERVICE|RUN]",
              "Shows the logs of an application, or of one service or run. If the application is listed in "
              "cluster.tfvars, its logs come from CloudWatch, even while its nodes are down.");
  AppsCommand command(context, flags);
  LineCounts counts;
  counts.add_flags(flags);
  flags.boolean("requests", &options.requests,
                "Show the public requests instead, with status, duration, task, and the proxy's reason for an error. "
                "-tail then counts all of them together.");
  flags.text("since", &since, "TIME", "Only show lines newer than this: an age such as 10m, or 2026-12-30T03:00:00Z.");
  flags.text("until", &until, "TIME", "Only show lines older than this.");
  flags.text("grep", &options.pattern, "PATTERN", "Only show lines that match this regular expression (RE2).");
  flags.boolean("timestamps", &options.shows_times, "Show the time of each line, in UTC.");
  flags.boolean("follow", &options.follows, "Keep showing new lines until Ctrl-C.");
  flags.boolean("f", &options.follows, "Short for -follow.");
  flags.boolean("from-nodes", &options.from_nodes,
                "Read the logs from the nodes, even if they are also in CloudWatch.");
  flags.boolean("json", &command.json, "Print each line as JSON.");
  if (auto code = command.parse(arguments)) return *code;
  if (!context.check(counts.apply_to(options))) return 1;
  if (const RE2 pattern(options.pattern, RE2::Quiet); !pattern.ok() || options.pattern.size() > kMaxPatternBytes)
    return context.fail("Invalid value for -grep",
                        pattern.ok() ? fmt::format("A pattern can have up to {} bytes.", kMaxPatternBytes)
                                     : pattern.error() + ". To match a special character, put \\ before it.");
  if (options.follows && !until.empty()) return context.fail("-follow has no end", "Omit either -follow or -until.");
  const Result<std::string> first = parse_moment(context, "since", since), last = parse_moment(context, "until", until);
  if (!context.check(first) || !context.check(last)) return 1;
  options.since = *first;
  options.until = *last;
  return command.run(false, [&](Apps& apps) {
    const Signals signals(context);
    const Status<> shown =
        cluster::show_logs(apps, command.rest[0], command.rest.size() == 2 ? command.rest[1] : "", options);
    return signals.interrupt.requested ? Status<>() : shown;
  });
}

int apps_run_command(Context& context, const Arguments& arguments) {
  std::optional<std::string> entrypoint;
  bool passes_input = false;
  Flags flags("apps run [options] NAME SERVICE [-- COMMAND...]",
              "Runs a one-off task of a service, with its image, variables, secrets, volumes and networks, and without "
              "its ports. Passes on standard output and standard error byte for byte, up to 1 GB. Exits with the "
              "task's exit code, or with 1 if that is 0 and output may be missing, or the input was not read. Ctrl-C "
              "stops waiting, but a command that has started keeps running until \"terrace apps cancel\".");
  AppsCommand command(context, flags);
  flags.boolean("detach", &command.detach, "Don't wait for the result.");
  flags
      .call(
          "entrypoint", [&](std::string value) { entrypoint = std::move(value); }, "COMMAND",
          "Run this instead of the entrypoint and the command of the service. If it is empty, only COMMAND runs.")
      .may_be_empty();
  flags.boolean("json", &command.json, "Print the result as JSON, instead of the output.");
  flags.boolean("stdin", &passes_input,
                "Pass on standard input byte for byte, up to 1 GB. The command starts when all of it has arrived. "
                "Without this, the task has no input, and an unread file or a pipe with data is refused.");
  if (auto code = command.parse(arguments)) return *code;
  Result<RunRequest> request = run_request(command.rest, entrypoint);
  if (!context.check(request)) return 1;
  const Result<std::optional<uint64_t>> size = passes_input ? checked_input(command.detach) : std::optional<uint64_t>();
  if (!context.check(size)) return 1;
  if (passes_input) request->entrypoint = with_input_wait(request->entrypoint);
  context.terminal.set_for_result(true);
  return command.run(true, [&](Apps& apps) -> Result<int> {
    // By now, the program before a pipe has had time to write.
    if (!passes_input && has_waiting_input())
      return cluster::refuse("Standard input has data that the command would not get",
                             fmt::format("Nothing was run. {}", kInputAdvice));
    const Run requested = TRY(cluster::request_run(apps, command.rest[0], *request, !command.detach && !command.json));
    cluster::InputDelivery input(apps, read_task_input, *size);
    const int code = command.detach
                         ? report_detached_run(context, command, apps, requested)
                         : await_run_result(context, command, apps, requested, passes_input ? &input : nullptr);
    if (!passes_input && has_waiting_input())
      apps.reporter.caution(fmt::format("The command did not get the data on standard input. {}", kInputAdvice));
    return code;
  });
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
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (!cluster_name.empty())
    return context.fail("\"terrace apps exec\" needs the cluster directory",
                        "It connects with the directory's ssh settings. Run it there without -cluster, or use "
                        "\"terrace apps run\".");
  return run_query(context, false, [&](cluster::Directory& directory) -> Result<int> {
    TRY(directory.read());
    Apps apps = TRY(Apps::open(directory, std::nullopt, false));
    const auto [node, container] = TRY(cluster::find_task(apps, rest[0], rest[1], instance));
    const bool has_terminal = context.terminal.input_is_terminal();
    std::string line =
        std::string("sudo docker exec ") + (has_terminal ? "-it -- " : "-i -- ") + shell_argument(container);
    const Arguments command(rest.begin() + (rest.size() > 2 && rest[2] == "--" ? 3 : 2), rest.end());
    for (const std::string& word : command.empty() ? Arguments{"sh"} : command) line += " " + shell_argument(word);
    Arguments ssh = {"--", node, line};
    if (has_terminal) ssh.insert(ssh.begin(), "-tty");
    if (!identity.empty()) ssh.insert(ssh.begin(), "-identity=" + std::filesystem::absolute(identity).string());
    return ssh_command(context, ssh);
  });
}

}  // namespace terrace::cli
