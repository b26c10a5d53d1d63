#include "node/worker/traffic_counter.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "node/apps/tasks/logs.h"
#include "node/proxy/proxy.h"
#include "node/proxy/request_log.h"

namespace terrace::node {

Task<Result<std::vector<LogLine>>> read_proxy_lines(DockerEngine& docker, size_t count, int64_t since) {
  constexpr size_t kLineBytes = 1024;  // HAProxy cuts a line at 600 bytes
  const std::string path = fmt::format("/containers/{}/logs?stdout=1&timestamps=1&details=1&tail={}&since={}",
                                       kProxyContainer, count, since);
  const Result<std::string, DockerError> output = co_await docker.read(path, count * kLineBytes);
  if (!output.ok()) co_return Failure{output.error().message};
  co_return log_lines(*output, "", {}).lines;
}

Task<Status<>> TrafficCounter::update(Reader read, Duration now) {
  // Docker decodes as many lines as it is asked for, however old they are.
  static constexpr std::array<size_t, 3> kCounts = {500, 4000, 32000};
  counted_ = std::min(counted_, now);  // the clock may have been set back
  const auto is_new = [this](const LogLine& line) { return aws::parse_timestamp(line.time) > counted_; };
  std::vector<LogLine> lines;
  bool is_whole = false;
  for (size_t index = 0; index < kCounts.size() && !is_whole; ++index) {
    Result<std::vector<LogLine>> newest = co_await read(kCounts.at(index), whole_seconds(counted_));
    if (!newest.ok()) co_return Failure{newest.error()};
    lines = std::move(*newest);
    is_whole = lines.size() < kCounts.at(index) || !is_new(lines.front());
  }
  if (!is_whole) ++traffic_.overflows;
  for (const LogLine& line : lines) {
    if (const std::optional<LoggedRequest> logged = is_new(line) ? logged_request(line.text) : std::nullopt)
      traffic_.apps[logged->app].count(logged->request.status, logged->request.milliseconds);
  }
  if (!lines.empty()) counted_ = std::max(counted_, aws::parse_timestamp(lines.back().time).value_or(counted_));
  co_return Status<>();
}

}  // namespace terrace::node
