#include "node/worker/request_log_server.h"

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "node/apps/tasks/logs.h"
#include "node/apps/tasks/tickets.h"
#include "node/proxy/proxy.h"
#include "node/proxy/request_log.h"

namespace terrace::node {

namespace {

constexpr size_t kProxyLinesSearched = 20000;
constexpr size_t kMaxProxyLogBytes = 16U << 20U;  // HAProxy cuts a line at 600 bytes

}  // namespace

Task<Page> serve_request_logs(DockerEngine& docker, EtcdClient& etcd, std::vector<std::string> endpoints,
                              std::string instance, PageRequest asked) {
  const std::string key = kLogTickets + asked.query["ticket"];
  const Result<std::optional<KeyValue>> stored = co_await etcd.get_from_any(endpoints, key);
  if (!stored.ok()) co_return Page{503, "text/plain", "it cannot reach etcd"};
  const Result<LogRequest> request = from_text<LogRequest>(*stored ? (*stored)->value : "");
  if (!request.ok()) co_return Page{403, "text/plain", "it does not know the ticket"};
  const std::string path =
      fmt::format("/containers/{}/logs?stdout=1&timestamps=1&details=1&tail={}", kProxyContainer, kProxyLinesSearched);
  const Result<std::string, DockerError> output = co_await docker.read(path, kMaxProxyLogBytes);
  if (!output.ok()) co_return Page{503, "text/plain", output.error().message};
  LogResponse response;
  const std::vector<LogLine> searched = log_lines(*output, "", {}).lines;
  for (const LogLine& logged : searched) {
    if (auto line = request_line(logged, request->app, request->service, instance))
      response.lines.push_back(std::move(*line));
  }
  select_lines(*request, &response.lines);
  response.is_cut = searched.size() >= kProxyLinesSearched && response.lines.size() < request->tail &&
                    aws::parse_timestamp(searched.front().time) > aws::parse_timestamp(request->since);
  response.is_cut |= sort_and_truncate(&response.lines);
  co_return Page{200, "application/json", to_text(std::move(response))};
}

}  // namespace terrace::node
