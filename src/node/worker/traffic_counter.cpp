#include "node/worker/traffic_counter.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "node/apps/tasks/logs.h"
#include "node/proxy/proxy.h"
#include "node/proxy/request_log.h"

namespace terrace::node {

Task<Status<>> TrafficCounter::update(DockerEngine& docker, Duration now) {
  constexpr size_t kMaxBytes = kCountedProxyLines * 1024;               // HAProxy cuts a line at 600 bytes
  counted_ = std::clamp(counted_, now - std::chrono::minutes(2), now);  // after errors, or a change of the clock
  const std::string path = fmt::format("/containers/{}/logs?stdout=1&timestamps=1&details=1&tail={}&since={}",
                                       kProxyContainer, kCountedProxyLines, whole_seconds(counted_));
  const Result<std::string, DockerError> output = co_await docker.read(path, kMaxBytes);
  if (!output.ok()) co_return Failure{output.error().message};
  add(log_lines(*output, "", {}).lines);
  co_return Status<>();
}

void TrafficCounter::add(const std::vector<LogLine>& lines) {
  if (lines.empty()) return;
  const auto time_of = [](const LogLine& line) { return aws::parse_timestamp(line.time).value_or(Duration{0}); };
  const Duration first = time_of(lines.front()), last = time_of(lines.back());
  const bool is_cut = lines.size() >= kCountedProxyLines && first > counted_ && last > first;
  // The time before the first line counts as if it had the same rate.
  const double weight = is_cut ? std::chrono::duration<double>(last - counted_) / (last - first) : 1;
  double owed = 0;
  for (const LogLine& line : lines) {
    const std::optional<LoggedRequest> logged = time_of(line) > counted_ ? logged_request(line.text) : std::nullopt;
    if (!logged) continue;
    owed += weight;
    const double whole = std::floor(owed);
    owed -= whole;
    traffic_.apps[logged->app].count(logged->request.status, logged->request.milliseconds,
                                     static_cast<uint64_t>(whole));
  }
  counted_ = std::max(counted_, last);
}

}  // namespace terrace::node
