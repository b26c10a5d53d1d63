// Counts the requests in the log of this worker's proxy. HAProxy's own counters have no times of responses, and start
// again with each new route.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "node/apps/tasks/traffic.h"
#include "node/swarm/docker_engine.h"
#include "records/logs.h"

namespace terrace::node {

// Of more requests than these between two reads, the last ones stand for all.
inline constexpr size_t kCountedProxyLines = 5000;

class TrafficCounter {
 public:
  // `now` is wall time.
  explicit TrafficCounter(Duration now) : counted_(now), traffic_{rfc3339_nano(now)} {}

  Task<Status<>> update(DockerEngine& docker, Duration now);
  // Takes the newest lines since the last call.
  void add(const std::vector<LogLine>& lines);
  const ProxyTraffic& traffic() const { return traffic_; }

 private:
  Duration counted_;  // the time of the last line
  ProxyTraffic traffic_;
};

}  // namespace terrace::node
