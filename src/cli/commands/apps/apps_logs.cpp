// terrace apps logs: requests logs from the swarm leader. With -follow it polls.
#include <algorithm>
#include <set>
#include <tuple>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "cli/commands/apps/apps_access.h"
#include "cli/run/signals.h"
#include "node/apps/logs.h"

namespace terrace::cli {

namespace {

constexpr Duration kLogPollInterval = std::chrono::milliseconds(500);
constexpr Duration kResponseTimeout = std::chrono::minutes(2);
constexpr int kMaxLines = 10000;
constexpr Duration kOverlap = std::chrono::seconds(5);

class Logs {
 public:
  Logs(Context& context, AppsAccess& access, node::LogRequest request, bool json)
      : context_(context), access_(access), request_(std::move(request)), json_(json), signals_(context) {}

  int run(bool follows) {
    while (true) {
      const std::optional<node::LogResponse> response = request_lines();
      if (!response) return signals_.interrupt.requested ? 0 : 1;
      for (const node::LogLine& each : response->lines) {
        if (shown_.emplace(each.time, each.task, each.text).second) show(each);
      }
      if (!response->error.empty() && (!follows || response->lines.empty()))
        return context_.fail(fmt::format("Not all logs of {} can be read", request_.app), response->error + ".");
      if (!follows) return 0;
      if (!shown_.empty()) continue_after(std::get<0>(*shown_.rbegin()));
    }
  }

 private:
  // Requests one batch of lines. Returns nullopt after Ctrl-C, or after printing an error.
  std::optional<node::LogResponse> request_lines() {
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
  void continue_after(const std::string& newest) {
    const std::optional<Duration> time = aws::parse_timestamp(newest);
    if (!time) return;
    request_.tail = kMaxLines;
    request_.since = rfc3339(*time - kOverlap);
    while (!shown_.empty() && std::get<0>(*shown_.begin()) < request_.since) shown_.erase(shown_.begin());
  }

  void show(const node::LogLine& line) {
    if (json_) {
      const nlohmann::json document = {{"time", line.time}, {"task", line.task}, {"text", line.text}};
      context_.print(document.dump() + "\n");
      return;
    }
    width_ = std::max(width_, line.task.size());
    context_.print(fmt::format("{:<{}} | {}\n", visible(line.task), width_, visible(line.text)));
  }

  Context& context_;
  AppsAccess& access_;
  node::LogRequest request_;
  bool json_;
  Signals signals_;
  std::set<std::tuple<std::string, std::string, std::string>> shown_;  // recent lines: time, task, text
  size_t width_ = 0;
};

}  // namespace

int apps_logs_command(Context& context, const Arguments& arguments) {
  int tail = 100;
  Duration since{0};
  bool follows = false;
  bool json = false;
  Flags flags("apps logs [options] NAME [SERVICE]", "Shows the logs of an application, or of one service.");
  flags.integer("tail", &tail, "N", "The number of lines for each task. Defaults to 100.");
  flags.duration("since", &since, "DURATION", "Only show lines newer than this, such as 10m.");
  flags.boolean("follow", &follows, "Keep showing new lines until Ctrl-C.");
  flags.boolean("json", &json, "Print each line as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.empty() || rest.size() > 2)
    return context.fail("Which application?", "Usage: terrace apps logs NAME [SERVICE].");
  if (tail < 1 || tail > kMaxLines)
    return context.fail(fmt::format("Invalid number of lines {}", tail),
                        fmt::format("-tail takes 1 to {}.", kMaxLines));
  AppsAccess access(context);
  if (!access.open(false)) return 1;
  const std::optional<node::AppReport> app = access.report_of(rest[0]);
  if (!app) return 1;
  node::LogRequest request{app->name, rest.size() == 2 ? rest[1] : "", static_cast<uint64_t>(tail), ""};
  const bool exists = request.service.empty() ||
                      std::any_of(app->services.begin(), app->services.end(),
                                  [&](const node::ServiceView& each) { return each.name == request.service; });
  if (!exists)
    return context.fail(fmt::format("{} has no service {}", app->name, request.service),
                        fmt::format("\"terrace apps status {}\" lists them.", app->name));
  if (since > Duration{0}) request.since = rfc3339(context.clock.wall() - since);
  return Logs(context, access, std::move(request), json).run(follows);
}

}  // namespace terrace::cli
