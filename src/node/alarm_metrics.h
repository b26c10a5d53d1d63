// The metrics behind the stack alarms: a pure function of the facts that `terrace status` reads too.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/state/report.h"
#include "node/swarm/machines.h"

namespace terrace::node {

struct AlarmFacts {
  int64_t now = 0;                               // times are seconds since 1970
  std::optional<std::vector<Machine>> machines;  // nullopt if the linearizable read has failed
  int64_t newest_snapshot = 0;
  std::optional<int64_t> ca_expiry;
  std::optional<AppsReport> apps;
  UpdateReport updates = {};
};

struct AlarmSample {
  std::map<std::string, int64_t> metrics;  // without those that were not observed
  std::set<std::string> failures;          // the recent ones, new or not
};

// `sent` has the failures of the last sample that CloudWatch accepted. A new leader has none, so it may count a failure
// again, but misses none.
AlarmSample sample_for_alarms(const AlarmFacts& facts, const std::set<std::string>& sent);

}  // namespace terrace::node
