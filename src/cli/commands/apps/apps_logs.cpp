// terrace apps logs: shows the logs of an application. With -follow it polls.
#include "cli/commands/apps/apps_logs.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/json_fields.h"

namespace terrace::cli {

namespace {

constexpr Duration kLogPollInterval = std::chrono::milliseconds(500);
constexpr Duration kResponseTimeout = std::chrono::minutes(2);
constexpr Duration kOverlap = std::chrono::seconds(5);
constexpr Duration kGroupPollInterval = std::chrono::seconds(2);
constexpr Duration kLastLinesDelay = std::chrono::seconds(6);  // until CloudWatch shows what Docker sent at the end
constexpr Duration kClockTolerance = std::chrono::minutes(1);
constexpr Duration kTaskOutputAge = std::chrono::hours(1);

struct LogOptions {
  int tail = 100;
  Duration since{0};
  bool follows = false;
  bool from_nodes = false;
  bool json = false;
};

// Runs one `terrace apps logs`.
class LogsCommand {
 public:
  LogsCommand(AppsAccess& access, const LogOptions& options)
      : context_(access.context()), access_(access), options_(options), signals_(context_) {}

  // `name` is a service, the ID of a run, or empty.
  int run(const std::string& app, const std::string& name) {
    if (!find_app(app)) return 1;
    if (name.empty()) return show_all();
    if (const auto service = std::ranges::find(app_.services, name, &ServiceView::name); service != app_.services.end())
      return show(reader_of(name, sources_.is_in_group(name), {{name, service->desired}}));
    for (const Run& each : app_.runs.value_or(std::vector<Run>())) {
      if (each.id != name) continue;
      return show(reader_of("run_" + name, sources_.is_in_group(each.service), {{"run_" + name, 1}}));
    }
    return show_unreported(name);
  }

 private:
  // A listed application has logs also when the report does not have it.
  bool find_app(const std::string& app) {
    const std::optional<AppsReport> report = access_.report();
    if (!report) return false;
    const auto found = std::ranges::find(report->applications, app, &AppReport::name);
    if (found != report->applications.end()) app_ = *found;
    app_.name = app;
    if (!options_.from_nodes && !find_log_sources(access_, app, app_.version, &sources_)) return false;
    return found != report->applications.end() || !sources_.group.empty() || access_.refuse_unknown(app);
  }

  LogReader reader_of(const std::string& service, bool is_in_group, LogGroupReader::Services services) {
    LogRequest request{app_.name, service, static_cast<uint64_t>(options_.tail), ""};
    if (options_.since > Duration{0}) request.since = rfc3339(context_.clock.wall() - options_.since);
    LogReader reader(access_, std::move(request), signals_);
    if (is_in_group) reader.use_group(sources_.group, std::move(services));
    return reader;
  }

  // Each service is read by itself, so that a busy one does not hide the others.
  int show_all() {
    LogGroupReader::Services services;
    for (const ServiceView& each : app_.services) {
      if (sources_.is_in_group(each.name)) services[each.name] = each.desired;
    }
    const bool is_in_group = !sources_.group.empty() && (!services.empty() || app_.services.empty());
    services[""] = app_.desired() + 1;
    for (const std::string& each : is_in_group ? sources_.own_logging : std::set<std::string>())
      note(fmt::format("{} has its own logging. To read it, run \"terrace apps logs {} {}\".", each, app_.name, each));
    return show(reader_of("", is_in_group, std::move(services)));
  }

  // The log group also has services that were removed, and runs that the report has dropped.
  int show_unreported(const std::string& name) {
    static const RE2 kServiceName(R"([\w.-]+)");
    for (const std::string& service : {name, "run_" + name}) {
      if (sources_.group.empty() || !RE2::FullMatch(name, kServiceName)) break;
      LogReader reader = reader_of(service, true, {{service, 1}});
      std::optional<LogResponse> first = reader.next();
      if (!first || !first->lines.empty()) return show(reader, std::move(first));
    }
    return context_.fail(fmt::format("{} has no service {}", app_.name, name),
                         fmt::format("\"terrace apps status {}\" lists them.", app_.name));
  }

  int show(LogReader reader) {
    std::optional<LogResponse> first = reader.next();
    if (first && first->lines.empty() && reader.uses_group() && options_.since == Duration{0})
      note(
          fmt::format("{} has no matching lines. For tasks that ran before {} was added to applications in "
                      "cluster.tfvars, add -from-nodes.",
                      sources_.group, app_.name));
    return show(reader, std::move(first));
  }

  int show(LogReader& reader, std::optional<LogResponse> response) {
    size_t width = 0;
    for (; response; response = reader.next()) {
      for (const LogLine& line : response->lines) {
        width = std::max(width, line.task.size());
        context_.print(options_.json
                           ? json_text(nlohmann::json{{"time", line.time}, {"task", line.task}, {"text", line.text}}) +
                                 "\n"
                           : fmt::format("{:<{}} | {}\n", visible(line.task), width, visible(line.text)));
      }
      // A node that is down must not end the following of the others.
      if (!response->error.empty() && (!options_.follows || width == 0))
        return context_.fail(fmt::format("Not all logs of {} can be read", app_.name), response->error + ".");
      if (!options_.follows) return 0;
      if (reader.uses_group()) context_.sleep(kGroupPollInterval);
    }
    return signals_.interrupt.requested ? 0 : 1;
  }

  void note(const std::string& sentences) { context_.terminal.print_error(visible(sentences) + "\n"); }

  Context& context_;
  AppsAccess& access_;
  const LogOptions& options_;
  const Signals signals_;
  AppReport app_;
  LogSources sources_;
};

}  // namespace

bool find_log_sources(AppsAccess& access, const std::string& app, const std::string& version, LogSources* sources) {
  if (!access.read_settings()) return false;
  const ListedApp* listed = access.listed(app);
  if (listed == nullptr) return true;
  sources->group = listed->log_group;
  std::optional<node::StoredVersion> stored;
  if (!access.read_version(app, version, &stored)) return false;
  if (!stored) return true;
  const Result<node::Composition, AppProblem> composition =
      node::read_composition(app, stored->version.files, access.variables(app));
  if (!composition.ok()) return true;
  for (const auto& [name, service] : object_at(composition->document, "services").items()) {
    if (service.contains("logging")) sources->own_logging.insert(name);
  }
  return true;
}

LogReader run_output(AppsAccess& access, const LogSources& sources, const Run& run, uint64_t lines,
                     const Signals& signals) {
  LogRequest request{run.app, "run_" + run.id, lines, ""};
  if (!sources.is_in_group(run.service)) return {access, request, signals};
  request.since = rfc3339(std::chrono::seconds(run.started) - kClockTolerance);
  LogReader reader(access, request, signals);
  reader.use_group(sources.group, {{request.service, 1}});
  return reader;
}

LogReader task_output(AppsAccess& access, const LogSources& sources, const std::string& app, const std::string& task,
                      uint64_t lines, const Signals& signals) {
  const LogRequest request{app, service_of_task(task), lines, rfc3339(access.aws_time() - kTaskOutputAge), task};
  LogReader reader(access, request, signals);
  if (sources.is_in_group(request.service)) reader.use_group(sources.group, {{request.service, 1}});
  return reader;
}

void LogReader::use_group(const std::string& group, LogGroupReader::Services services) {
  const auto filter = [&access = access_, &signals = signals_, group](nlohmann::json params) -> aws::ApiResult {
    if (signals.interrupt.requested) return Failure{aws::ApiError()};
    params["logGroupName"] = group;
    return access.context().loop.run(
        access.cluster().aws().client().call("logs", "FilterLogEvents", std::move(params)));
  };
  group_.emplace(filter, request_, std::move(services));
}

std::optional<LogResponse> LogReader::last(int64_t ended) {
  const Duration left = std::chrono::seconds(ended) + kLastLinesDelay - access_.aws_time();
  if (group_) context_.sleep(std::clamp(left, Duration{0}, kLastLinesDelay));
  return read(true);
}

std::optional<LogResponse> LogReader::read(bool is_last) {
  if (!group_) return read_from_leader();
  Result<std::vector<LogLine>, aws::ApiError> lines = group_->next(access_.aws_time(), is_last);
  if (lines.ok()) {
    has_read_group_ = true;
    return LogResponse{std::move(*lines), ""};
  }
  if (signals_.interrupt.requested) return std::nullopt;
  // The policy of an operator may be older than the log group. A deploy role can't ask the swarm leader.
  if (!has_read_group_ && aws::code_of(lines.error()) == Error::kDenied &&
      access_.cluster().limits_of_caller().empty()) {
    group_.reset();
    return read_from_leader();
  }
  access_.cluster().fail("Reading the logs of " + request_.app, lines.error());
  return std::nullopt;
}

std::optional<LogResponse> LogReader::read_from_leader() {
  std::optional<LogResponse> response = request_lines();
  if (!response) return response;
  // Equal lines of one response are all new.
  std::erase_if(response->lines, [&](const LogLine& each) {
    return returned_.contains({each.time, each.task, each.text});
  });
  for (const LogLine& each : response->lines) returned_.emplace(each.time, each.task, each.text);
  if (!returned_.empty()) continue_after(std::get<0>(*returned_.rbegin()));
  return response;
}

std::optional<LogResponse> LogReader::request_lines() {
  const std::string id = context_.random.uuid();
  const Status<> put = context_.loop.run(kLogRequest.of(id).write(access_.store(), request_));
  if (!put.ok() && put.error().code == Error::kDenied)
    return LogResponse{{}, "These credentials are not allowed to request logs from the nodes"};
  if (!put.ok()) access_.fail("Requesting the logs", put.error());
  if (!put.ok() || !access_.notify_leader()) return std::nullopt;
  const Duration end = context_.clock.monotonic() + kResponseTimeout;
  while (context_.clock.monotonic() < end && !signals_.interrupt.requested) {
    context_.sleep(kLogPollInterval);
    const Record<LogResponse> record = kLogResponse.of(id);
    Result<Stored<LogResponse>> response = context_.loop.run(record.read(access_.store()));
    if (!response.ok()) {
      access_.fail("Reading the logs", response.error());
      return std::nullopt;
    }
    if (!response->value) continue;
    (void)context_.loop.run(access_.store().erase(record.key));  // else the leader deletes it within an hour
    return std::move(response->value);
  }
  (void)context_.loop.run(access_.store().erase(kLogRequest.of(id).key));
  if (signals_.interrupt.requested) return std::nullopt;
  if (const std::optional<AppsReport> report = access_.report()) access_.fail_unresponsive(*report, 1);
  return std::nullopt;
}

// Starts the next request shortly before `newest`, because lines of other nodes may arrive late.
void LogReader::continue_after(const std::string& newest) {
  const std::optional<Duration> time = aws::parse_timestamp(newest);
  if (!time) return;
  request_.tail = kMaxLogLines;
  request_.since = rfc3339(*time - kOverlap);
  while (!returned_.empty() && std::get<0>(*returned_.begin()) < request_.since) returned_.erase(returned_.begin());
}

int apps_logs_command(Context& context, const Arguments& arguments) {
  LogOptions options;
  Flags flags("apps logs [options] NAME [SERVICE|RUN]",
              "Shows the logs of an application, or of one service or run. If the application is listed in "
              "cluster.tfvars, its logs come from CloudWatch, even while its nodes are down.");
  flags.integer("tail", &options.tail, "N", "The number of lines for each task. Defaults to 100.");
  flags.duration("since", &options.since, "DURATION", "Only show lines newer than this, such as 10m.");
  flags.boolean("follow", &options.follows, "Keep showing new lines until Ctrl-C.");
  flags.boolean("from-nodes", &options.from_nodes,
                "Read the logs from the nodes, even if they are also in CloudWatch.");
  flags.boolean("json", &options.json, "Print each line as JSON.");
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.empty() || rest.size() > 2)
    return context.fail("Which application?", "Usage: terrace apps logs NAME [SERVICE].");
  if (options.tail < 1 || options.tail > kMaxLogLines)
    return context.fail(fmt::format("Invalid number of lines {}", options.tail),
                        fmt::format("-tail takes 1 to {}.", kMaxLogLines));
  if (!access.open(false)) return 1;
  return LogsCommand(access, options).run(rest[0], rest.size() == 2 ? rest[1] : "");
}

}  // namespace terrace::cli
