#include "node/proxy/request_log.h"
#include "node/proxy/haproxy_config.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <re2/re2.h>

namespace terrace::node {

namespace {

// `state` is HAProxy's "stream state at disconnection": who has ended the request, and in which phase.
std::string reason_of(const std::string& state, int64_t status, bool has_task) {
  static const std::map<std::string, const char*> kReasons = {
      {"SC", "the task refused the connection"},
      {"sC", "the task did not accept the connection in time"},
      {"SH", "the task closed the connection without a response"},
      {"sH", "the task did not respond in time"},
      {"SD", "the task broke off its response"},
      {"sD", "the task was silent for too long"},
      {"PH", "the task's response is not valid HTTP"},
      {"PR", "the request is not valid HTTP"}};
  if (state == "--" || (state == "LR" && status != 503)) return "";
  if (state == "LR") return "maintenance";
  if (state == "PR" && status == 503) return "too many requests were waiting for a new task";
  if (state == "SC" && !has_task) return "the service has no healthy task";
  if (kReasons.contains(state)) return kReasons.at(state);
  if (state[0] == 'C') return "the client or the load balancer closed the connection";
  if (state[0] == 'c') return "the client was silent for too long";
  return "HAProxy ended it in the state " + state;
}

}  // namespace

std::optional<LoggedRequest> logged_request(const std::string& line) {
  // A long path is cut, and then lacks its closing quote.
  static const RE2 kLine(
      R"re(request (\S+) host\.([^\s:]+)\S* (\S+) (\S+) (-?\d+) \+?(-?\d+) (\S\S) (\S+) "(.*?)"?)re");
  LoggedRequest logged;
  PublicRequest& request = logged.request;
  std::string server, address, state;
  int64_t status = 0, milliseconds = 0;
  if (!RE2::FullMatch(line, kLine, &logged.app, &request.host, &server, &address, &status, &milliseconds, &state,
                      &request.method, &request.path))
    return std::nullopt;
  if (request.host.starts_with('_')) request.host[0] = '*';  // see proxy_host()
  const bool has_task = server != "<NOSRV>" && server != kHoldServer;
  if (has_task) std::tie(logged.service, logged.address) = std::pair(server.substr(0, server.rfind('.')), address);
  request.status = static_cast<uint64_t>(std::max<int64_t>(status, 0));
  request.milliseconds = static_cast<uint64_t>(std::max<int64_t>(milliseconds, 0));
  request.reason = reason_of(state, status, has_task);
  return logged;
}

std::optional<LogLine> request_line(const LogLine& line, const std::string& app, const std::string& service,
                                    const std::string& proxy) {
  std::optional<LoggedRequest> logged = logged_request(line.text);
  if (!logged || logged->app != app) return std::nullopt;
  const bool has_task = !logged->service.empty();
  // A request without a task may have been for any service.
  if (has_task && !service.empty() && logged->service != service) return std::nullopt;
  PublicRequest& request = logged->request;
  request.proxy = proxy;
  std::string text = fmt::format("{} {} ms {} {}{}", request.status == 0 ? "---" : std::to_string(request.status),
                                 request.milliseconds, request.method, request.host, request.path);
  if (!request.reason.empty()) text += " (" + request.reason + ")";
  return LogLine{line.time, has_task ? logged->service + "@" + logged->address : "-", std::move(text),
                 std::move(request)};
}

}  // namespace terrace::node
