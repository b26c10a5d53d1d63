// terrace apps logs: requests logs from the swarm leader. With -follow it polls.
#include "cli/commands/apps/apps_logs.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"

namespace terrace::cli {

namespace {

constexpr Duration kLogPollInterval = std::chrono::milliseconds(500);
constexpr Duration kResponseTimeout = std::chrono::minutes(2);
constexpr Duration kOverlap = std::chrono::seconds(5);

int show_logs(AppsAccess& access, const node::LogRequest& request, bool follows, bool json) {
  Context& context = access.context();
  const Signals signals(context);
  LogReader reader(access, request, signals);
  size_t width = 0;
  while (true) {
    const std::optional<node::LogResponse> response = reader.next();
    if (!response) return signals.interrupt.requested ? 0 : 1;
    for (const node::LogLine& line : response->lines) {
      width = std::max(width, line.task.size());
      context.print(json ? nlohmann::json{{"time", line.time}, {"task", line.task}, {"text", line.text}}.dump() + "\n"
                         : fmt::format("{:<{}} | {}\n", visible(line.task), width, visible(line.text)));
    }
    // A node that is down must not end the following of the others.
    if (!response->error.empty() && (!follows || width == 0))
      return context.fail(fmt::format("Not all logs of {} can be read", request.app), response->error + ".");
    if (!follows) return 0;
  }
}

}  // namespace

std::optional<node::LogResponse> LogReader::next() {
  std::optional<node::LogResponse> response = request_lines();
  if (!response) return response;
  // Equal lines of one response are all new.
  std::erase_if(response->lines, [&](const node::LogLine& each) {
    return returned_.contains({each.time, each.task, each.text});
  });
  for (const node::LogLine& each : response->lines) returned_.emplace(each.time, each.task, each.text);
  if (!returned_.empty()) continue_after(std::get<0>(*returned_.rbegin()));
  return response;
}

std::optional<node::LogResponse> LogReader::request_lines() {
  const std::string id = context_.random.uuid() + ".json";
  const std::string key = node::kLogRequests + id;
  const std::string response_key = node::kLogResponses + id;
  const Status<std::string> put = context_.loop.run(access_.store().put(key, to_text(request_)));
  if (!put.ok()) access_.fail("Requesting the logs", put.error());
  if (!put.ok() || !access_.notify_leader()) return std::nullopt;
  const Duration end = context_.clock.monotonic() + kResponseTimeout;
  while (context_.clock.monotonic() < end && !signals_.interrupt.requested) {
    context_.sleep(kLogPollInterval);
    const Result<std::optional<node::StoredObject>, std::string> object =
        context_.loop.run(access_.store().get(response_key));
    if (!object.ok()) {
      access_.fail("Reading the logs", object.error());
      return std::nullopt;
    }
    if (!*object) continue;
    (void)context_.loop.run(access_.store().erase(response_key));  // else the leader deletes it within an hour
    Result<node::LogResponse, std::string> response = node::parse_log_response((*object)->body);
    if (response.ok()) return std::move(*response);
    access_.fail("Reading the logs", response.error());
    return std::nullopt;
  }
  (void)context_.loop.run(access_.store().erase(key));
  if (signals_.interrupt.requested) return std::nullopt;
  if (const std::optional<node::AppsReport> report = access_.report()) access_.fail_unresponsive(*report, 1);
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
  int tail = 100;
  Duration since{0};
  bool follows = false;
  bool json = false;
  Flags flags("apps logs [options] NAME [SERVICE|RUN]", "Shows the logs of an application, or of one service or run.");
  flags.integer("tail", &tail, "N", "The number of lines for each task. Defaults to 100.");
  flags.duration("since", &since, "DURATION", "Only show lines newer than this, such as 10m.");
  flags.boolean("follow", &follows, "Keep showing new lines until Ctrl-C.");
  flags.boolean("json", &json, "Print each line as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.empty() || rest.size() > 2)
    return context.fail("Which application?", "Usage: terrace apps logs NAME [SERVICE].");
  if (tail < 1 || tail > kMaxLogLines)
    return context.fail(fmt::format("Invalid number of lines {}", tail),
                        fmt::format("-tail takes 1 to {}.", kMaxLogLines));
  AppsAccess access(context);
  if (!access.open(false)) return 1;
  const std::optional<node::AppReport> app = access.report_of(rest[0]);
  if (!app) return 1;
  node::LogRequest request{app->name, rest.size() == 2 ? rest[1] : "", static_cast<uint64_t>(tail), ""};
  const std::vector<node::Run> runs = app->runs.value_or(std::vector<node::Run>());
  const bool is_run = std::ranges::count(runs, request.service, &node::Run::id) > 0;
  if (is_run) request.service = "run_" + request.service;
  const bool exists = request.service.empty() || is_run ||
                      std::any_of(app->services.begin(), app->services.end(),
                                  [&](const node::ServiceView& each) { return each.name == request.service; });
  if (!exists)
    return context.fail(fmt::format("{} has no service {}", app->name, request.service),
                        fmt::format("\"terrace apps status {}\" lists them.", app->name));
  if (since > Duration{0}) request.since = rfc3339(context.clock.wall() - since);
  return show_logs(access, request, follows, json);
}

}  // namespace terrace::cli
