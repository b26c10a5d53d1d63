#include "cluster/apps/logs.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <algorithm>
#include "app/compat/compose.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/apps/match_context.h"
#include "cluster/wait.h"

namespace terrace::cluster {

namespace {

constexpr Duration kOverlap = std::chrono::seconds(5);
constexpr Duration kGroupPollInterval = std::chrono::seconds(2);
constexpr Duration kLastLinesDelay = std::chrono::seconds(6);  // until CloudWatch shows what Docker sent at the end
constexpr Duration kClockTolerance = std::chrono::minutes(1);

class LogListing {
 public:
  LogListing(Apps& apps, const LogOptions& options) : apps_(apps), options_(options) {
    if (options.context) context_.emplace(options.pattern, options.context->before, options.context->after);
  }

  Status<> run(const std::string& app, const std::string& name) {
    if (options_.requests) return show_requests(app, name);
    TRY(open(app));
    if (name.empty()) return show_all();
    if (const auto service = std::ranges::find(app_.services, name, &ServiceView::name); service != app_.services.end())
      return show(reader_of(name, sources_.is_in_group(name), {{name, service->desired}}));
    for (const Run& each : app_.runs.value_or(std::vector<Run>())) {
      if (each.id != name) continue;
      const bool is_in_group =
          each.kind != RunKind::kData && !each.delivers_output && sources_.is_in_group(each.service);
      return show(reader_of("run_" + name, is_in_group, {{"run_" + name, 1}}));
    }
    return show_unreported(name);
  }

 private:
  // A listed application has logs also when the report does not have it.
  Status<> open(const std::string& app) {
    const AppsReport report = TRY(apps_.report());
    const AppReport* found = find_app(report, app);
    if (found != nullptr) app_ = *found;
    app_.name = app;
    if (!options_.from_nodes) sources_ = TRY(find_log_sources(apps_, app, app_.version));
    return found != nullptr || !sources_.group.empty() ? Status<>() : unknown_app(app);
  }

  Status<> show_requests(const std::string& app, const std::string& service) {
    const AppsReport report = TRY(apps_.report());
    app_ = TRY(apps_.report_of(report, app));
    if (!service.empty()) TRY(find_service(app_, service));
    LogReader reader(apps_, request_for(service));
    LogResponse first = TRY(reader.next());
    if (first.lines.empty() && first.error.empty())
      apps_.reporter.note(fmt::format("The proxies have no matching request to {}.", app));
    return show(reader, std::move(first));
  }

  LogRequest selection(int tail) const {
    return {app_.name, "", static_cast<uint64_t>(tail), options_.since, "", options_.until, options_.pattern};
  }

  // CloudWatch does not search, so show() does. A context needs the lines that don't match, too.
  LogRequest request_for(const std::string& service) const {
    const bool needs_all = context_ || (app::is_search(selection(0)) && !options_.requests);
    LogRequest request = selection(needs_all ? kMaxLogLines : std::max(options_.tail, 1));
    request.service = service;
    request.requests = options_.requests;
    if (context_) request.pattern.clear();
    return request;
  }

  LogReader reader_of(const std::string& service, bool is_in_group, LogGroupReader::Services services) {
    LogReader reader(apps_, request_for(service));
    if (is_in_group) reader.use_group(sources_.group, std::move(services));
    return reader;
  }

  // Each service is read by itself, so that a busy one does not hide the others.
  Status<> show_all() {
    LogGroupReader::Services services;
    uint64_t tasks = 0;
    for (const ServiceView& each : app_.services) {
      if (sources_.is_in_group(each.name)) services[each.name] = each.desired;
      tasks += each.desired;
    }
    const bool is_in_group = !sources_.group.empty() && (!services.empty() || app_.services.empty());
    services[""] = tasks + 1;
    for (const std::string& each : is_in_group ? sources_.own_logging : std::set<std::string>())
      apps_.reporter.note(
          fmt::format("{} has its own logging. To read it, run \"terrace apps logs {} {}\".", each, app_.name, each));
    return show(reader_of("", is_in_group, std::move(services)));
  }

  // The log group also has services that were removed, and runs that the report has dropped.
  Status<> show_unreported(const std::string& name) {
    static const RE2 kServiceName(R"([\w.-]+)");
    for (const std::string& service : {name, "run_" + name}) {
      if (sources_.group.empty() || !RE2::FullMatch(name, kServiceName)) break;
      LogReader reader = reader_of(service, true, {{service, 1}});
      LogResponse first = TRY(reader.next());
      if (!first.lines.empty()) return show(reader, std::move(first));
    }
    return unknown_service(app_.name, name);
  }

  Status<> show(LogReader reader) {
    LogResponse first = TRY(reader.next());
    if (first.lines.empty() && reader.uses_group() && options_.since.empty() && !app::is_search(selection(0)))
      apps_.reporter.note(
          fmt::format("{} has no matching lines. For tasks that ran before {} was added to applications in "
                      "cluster.tfvars, add -from-nodes.",
                      sources_.group, app_.name));
    return show(reader, std::move(first));
  }

  Status<> show(LogReader& reader, LogResponse response) {
    if (context_ && response.is_cut && !reader.uses_group()) TRY(add_earlier_lines(reader.service(), response));
    bool has_lines = false;
    for (int tail = options_.tail;; tail = kMaxLogLines) {
      has_lines |= !response.lines.empty();
      const bool has_filled_tail =
          context_ ? show_context(std::move(response.lines), tail) : show_tail(std::move(response.lines), tail);
      if (response.is_cut) {
        apps_.reporter.note_once(
            fmt::format("Lines may be left out: one read takes the last {} of a task, and 1 MiB from the nodes. "
                        "To see more of a service, name it.",
                        count_text(kMaxLogLines, "line")));
      } else if (tail == LogOptions().tail && (reader.has_filled_group_tail() || has_filled_tail)) {
        apps_.reporter.note(
            fmt::format("Lines before the last {} are left out. To see more, add -tail={}.", tail, kMaxLogLines));
      }
      // A node that is down must not end the following of the others.
      if (!response.error.empty() && (!options_.follows || !has_lines))
        return fail_with(Error::kOther, fmt::format("Not all logs of {} can be read", app_.name), response.error + ".");
      if (!options_.follows) return {};
      if (!response.error.empty()) apps_.reporter.note_once("Lines may be left out: " + response.error + ".");
      if (reader.uses_group()) pause(apps_.cluster.loop, apps_.reporter, kGroupPollInterval);
      response = TRY(reader.next());
    }
  }

  // The nodes send only the newest MiB, but search more. So this reads backwards, as far as the matches need it.
  Status<> add_earlier_lines(const std::string& service, LogResponse& response) {
    LogRequest search = request_for(service);
    search.pattern = options_.pattern;
    search.tail = options_.tail;
    const LogResponse found = TRY(LogReader(apps_, search).next());
    std::vector<LogLine>& lines = response.lines;
    if (!found.error.empty()) response.error = found.error;
    while (!lines.empty() && context_->needs_earlier_lines(lines, found.lines)) {
      // The limit may have cut between lines of the same time.
      const auto kept = std::ranges::upper_bound(lines, lines.front().time, {}, &LogLine::time);
      if (kept == lines.end()) break;
      LogRequest request = request_for(service);
      request.until = kept->time;
      const LogResponse earlier = TRY(LogReader(apps_, request).next());
      if (!earlier.error.empty()) response.error = earlier.error;
      if (earlier.lines.empty() || earlier.lines.front().time >= lines.front().time) break;
      lines.insert(lines.erase(lines.begin(), kept), earlier.lines.begin(), earlier.lines.end());
    }
    const bool lacks_match = !found.lines.empty() && (lines.empty() || found.lines.front().time < lines.front().time);
    response.is_cut = found.is_cut || lacks_match;
    return {};
  }

  // These two return whether `tail` may have left out lines.
  bool show_tail(std::vector<LogLine> lines, int tail) {
    if (app::is_search(selection(tail)) || tail == 0) app::select_lines(selection(tail), &lines);
    align_requests(lines);
    for (const LogLine& line : lines) show_line(line, std::nullopt);
    return app::fills_tail(lines, tail);
  }

  bool show_context(std::vector<LogLine> lines, int tail) {
    LogRequest times = request_for("");
    times.tail = lines.size();
    app::select_lines(times, &lines);
    align_requests(lines);
    for (const MatchContext::Line& each : context_->select(std::move(lines), tail)) {
      if (std::exchange(has_group_, true) && each.begins_group) apps_.reporter.say("--");
      show_line(each.line, each.is_match);
    }
    return context_->has_skipped();
  }

  // The columns of requests are aligned at once.
  void align_requests(const std::vector<LogLine>& lines) {
    for (const LogLine& line : lines) {
      if (line.request) width_ = std::max(width_, line.task.size());
    }
  }

  void show_line(const LogLine& line, std::optional<bool> is_match) {
    constexpr size_t kToMilliseconds = 23;
    nlohmann::ordered_json json{{"task", line.task}, {"text", line.text}, {"time", line.time}};
    if (line.request) json["request"] = json_of(*line.request);
    if (is_match) json["match"] = *is_match;
    width_ = std::max(width_, line.task.size());
    const std::string time = options_.shows_times || line.request ? line.time.substr(0, kToMilliseconds) + "Z " : "";
    apps_.reporter.event(json, fmt::format("{}{:<{}} | {}", time, line.task, width_, line.text));
  }

  Apps& apps_;
  const LogOptions& options_;
  AppReport app_;
  LogSources sources_;
  std::optional<MatchContext> context_;
  size_t width_ = 0;        // of the tasks' names
  bool has_group_ = false;  // a match was shown with its context
};

}  // namespace

Status<> show_logs(Apps& apps, const std::string& app, const std::string& name, const LogOptions& options) {
  return LogListing(apps, options).run(app, name);
}

Result<LogSources> find_log_sources(Apps& apps, const std::string& app, const std::string& version) {
  TRY(apps.read_settings());
  LogSources sources;
  const ListedApp* listed = apps.listed(app);
  if (listed == nullptr) return sources;
  sources.group = listed->log_group;
  const std::optional<app::StoredVersion> stored = TRY(apps.read_version(app, version));
  if (!stored) return sources;
  const Result<app::Composition, AppProblem> composition =
      app::read_composition(app, stored->version.files, apps.variables(app));
  if (!composition.ok()) return sources;
  for (const auto& [name, service] : app::read_services(*composition)) {
    if (service.has_logging) sources.own_logging.insert(name);
  }
  return sources;
}

LogReader run_output(Apps& apps, const LogSources& sources, const Run& run, uint64_t lines) {
  LogRequest request{run.app, "run_" + run.id, lines, ""};
  if (!sources.is_in_group(run.service)) return {apps, request};
  request.since = rfc3339(std::chrono::seconds(run.started) - kClockTolerance);
  LogReader reader(apps, request);
  reader.use_group(sources.group, {{request.service, 1}});
  return reader;
}

LogReader task_output(Apps& apps, const LogSources& sources, const std::string& app, const std::string& task,
                      uint64_t lines) {
  const LogRequest request{app, service_of_task(task), lines, rfc3339(apps.cluster.aws_time() - kTaskOutputAge),
                           task == service_of_task(task) ? "" : task};
  LogReader reader(apps, request);
  if (sources.is_in_group(request.service)) reader.use_group(sources.group, {{request.service, 1}});
  return reader;
}

void LogReader::use_group(const std::string& group, LogGroupReader::Services services) {
  const auto filter = [&apps = apps_, group](nlohmann::json params) -> aws::ApiResult {
    if (!apps.reporter.check_interrupt().ok()) return Failure{aws::ApiError()};
    params["logGroupName"] = group;
    return apps.cluster.loop.run(apps.cluster.aws().client().call("logs", "FilterLogEvents", std::move(params)));
  };
  group_.emplace(filter, request_, std::move(services));
}

Result<LogResponse> LogReader::last(int64_t ended) {
  const Duration left = std::chrono::seconds(ended) + kLastLinesDelay - apps_.cluster.aws_time();
  if (group_) pause(apps_.cluster.loop, apps_.reporter, std::min(left, kLastLinesDelay));
  return read(true);
}

Result<LogResponse> LogReader::read(bool is_last) {
  if (!group_) return read_from_leader();
  Result<std::vector<LogLine>, aws::ApiError> lines = group_->next(
      std::min(apps_.cluster.aws_time(), aws::parse_timestamp(request_.until).value_or(Duration::max())), is_last);
  if (lines.ok()) {
    const bool is_first = !std::exchange(has_read_group_, true);
    return LogResponse{std::move(*lines), "", is_first && request_.tail == kMaxLogLines && group_->has_filled_tail()};
  }
  TRY(apps_.reporter.check_interrupt());
  // The policy of an operator may be older than the log group. A deploy role can't ask the swarm leader.
  if (has_read_group_ || aws::code_of(lines.error()) != Error::kDenied || !apps_.limits_of_caller().empty())
    return apps_.failed("Reading the logs of " + request_.app, lines.error());
  group_.reset();
  return read_from_leader();
}

Result<LogResponse> LogReader::read_from_leader() {
  Result<LogResponse> answer = ask_leader(apps_, asking_, kLogRequest, request_, kLogResponse);
  if (!answer.ok() && answer.error().code == Error::kDenied)
    return LogResponse{{}, "These credentials are not allowed to request logs from the nodes"};
  LogResponse response = TRY(std::move(answer));
  response.is_cut |= app::fills_tail(response.lines, kMaxLogLines);
  // Equal lines of one response are all new.
  std::erase_if(response.lines, [&](const LogLine& each) {
    return each.time < floors_[app::stream_of(each)] || returned_.contains({each.time, each.task, each.text});
  });
  // The overlap of the next requests must not bring back what -tail has left out. Only requests can arrive late.
  if (!std::exchange(has_read_leader_, true)) {
    request_.tail = kMaxLogLines;
    for (const LogLine& each : response.lines)
      floors_[app::stream_of(each)] = each.request ? response.lines.front().time : each.time;
  }
  for (const LogLine& each : response.lines) returned_.emplace(each.time, each.task, each.text);
  if (!returned_.empty()) continue_after(std::get<0>(*returned_.rbegin()));
  return response;
}

// Starts the next request shortly before `newest`, because lines of other nodes may arrive late.
void LogReader::continue_after(const std::string& newest) {
  const std::optional<Duration> time = aws::parse_timestamp(newest);
  if (!time) return;
  request_.since = rfc3339(*time - kOverlap);
  while (!returned_.empty() && std::get<0>(*returned_.begin()) < request_.since) returned_.erase(returned_.begin());
}

}  // namespace terrace::cluster
