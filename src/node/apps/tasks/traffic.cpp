#include "node/apps/tasks/traffic.h"

#include <algorithm>
#include <numeric>

#include "records/storage/fields.h"

namespace terrace::node {

void Traffic::count(uint64_t status, uint64_t milliseconds) {
  constexpr uint64_t kSwitchingProtocols = 101, kFirstServerError = 500;
  ++requests;
  if (status >= kFirstServerError) ++errors;
  if (status == 0 || status == kSwitchingProtocols) return;  // a WebSocket's time is that of its whole life
  const auto* const bound = std::lower_bound(kResponseTimeBounds.begin(), kResponseTimeBounds.end() - 1, milliseconds);
  const auto index = static_cast<size_t>(bound - kResponseTimeBounds.begin());
  times.resize(std::max(times.size(), index + 1));
  ++times[index];
}

void Traffic::add_gain(const Traffic& before, const Traffic& now) {
  const auto gain = [](uint64_t from, uint64_t to) { return to - std::min(from, to); };
  requests += gain(before.requests, now.requests);
  errors += gain(before.errors, now.errors);
  const size_t classes = std::min(now.times.size(), kResponseTimeBounds.size());
  times.resize(std::max(times.size(), classes));
  for (size_t index = 0; index < classes; ++index)
    times[index] += gain(index < before.times.size() ? before.times[index] : 0, now.times[index]);
}

std::optional<uint64_t> Traffic::milliseconds_of(uint64_t percent) const {
  const uint64_t all = std::accumulate(times.begin(), times.end(), uint64_t{0});
  uint64_t within = 0;
  for (size_t index = 0; index < times.size() && all > 0; ++index) {
    within += times[index];
    if (100 * within >= percent * all) return kResponseTimeBounds.at(index);
  }
  return std::nullopt;
}

void describe(Fields& fields, Traffic& traffic) {
  fields.required("requests", traffic.requests);
  fields.optional("errors", traffic.errors);
  fields.optional("times", traffic.times);
}

void describe(Fields& fields, ProxyTraffic& traffic) {
  fields.required("run", traffic.run);
  fields.optional("apps", traffic.apps);
  fields.optional("overflows", traffic.overflows);
}

}  // namespace terrace::node
