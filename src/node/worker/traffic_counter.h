// Counts the requests in the log of this worker's proxy. HAProxy's own counters have no times of responses, and start
// again with each new route.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/apps/tasks/traffic.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/logs.h"

namespace terrace::node {

Task<Result<std::vector<LogLine>>> read_proxy_lines(DockerEngine& docker, size_t count, int64_t since);

class TrafficCounter {
 public:
  // `now` is wall time.
  explicit TrafficCounter(Duration now) : counted_(now), traffic_{rfc3339_nano(now)} {}

  // Returns the newest `count` lines, without those that are older than the second `since`.
  using Reader = std::function<Task<Result<std::vector<LogLine>>>(size_t count, int64_t since)>;
  Task<Status<>> update(Reader read, Duration now);
  const ProxyTraffic& traffic() const { return traffic_; }

 private:
  Duration counted_;  // the time of the last line
  ProxyTraffic traffic_;
};

}  // namespace terrace::node
