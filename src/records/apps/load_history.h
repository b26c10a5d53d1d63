// A week of each application's load. The swarm leader keeps one object for each day, and reuses it after eight days.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "records/storage/record.h"

namespace terrace::inline records {

inline constexpr int64_t kLoadSampleSeconds = 300;
inline constexpr int64_t kLoadDaySeconds = 86400;
inline constexpr int64_t kLoadDays = 7;

// The five minutes from `time` on. What was not measured is nullopt.
struct LoadSample {
  int64_t time = 0;                         // seconds since 1970
  std::optional<uint64_t> millicores = {};  // these two are the mean of the sum of its tasks
  std::optional<uint64_t> memory = {};      // these two are in bytes
  std::optional<uint64_t> volumes = {};
  std::optional<uint64_t> seconds = {};  // in which the proxies have counted the rest
  std::optional<uint64_t> requests = {};
  std::optional<uint64_t> errors = {};     // with a status of 500 or more
  std::optional<uint64_t> median_ms = {};  // these two are rounded up
  std::optional<uint64_t> p95_ms = {};
  bool operator==(const LoadSample&) const = default;

  std::optional<double> requests_per_minute() const;
  std::optional<double> error_percent() const;  // nullopt without a request
};

using LoadSamples = std::map<std::string, std::vector<LoadSample>>;  // by application, the oldest first

struct LoadDay {
  int64_t day = 0;  // since 1970, in UTC
  LoadSamples samples;
};

void describe(Fields& fields, LoadDay& day);

extern const Record<LoadDay> kLoadDay;
// Returns the record that has this day, or else one that is more than a week apart from it.
Record<LoadDay> load_record(int64_t day);

}  // namespace terrace::inline records
