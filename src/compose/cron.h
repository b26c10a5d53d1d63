// A cron line: minute, hour, day of the month, month and day of the week, in UTC.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace terrace::compose {

// Labels under `deploy`. Users write the first two; translate_services() adds the others.
inline constexpr const char* kScheduleLabel = "terrace.schedule";
inline constexpr const char* kTimeoutLabel = "terrace.timeout";
inline constexpr const char* kMigrationLabel = "terrace.migration";  // how many migrations it depends on
inline constexpr const char* kNeedsLabel = "terrace.needs";          // the other services that it depends on: "a,b"

class CronLine {
 public:
  // Reads the syntax of crontab(5), without @reboot. The error is a sentence without its period.
  static Result<CronLine, std::string> parse(const std::string& text);
  // Returns the last time that is due, up to and including `time`. Times are seconds since 1970.
  std::optional<int64_t> last_due(int64_t time) const;

 private:
  using Field = std::bitset<60>;
  bool has_day(int64_t day) const;

  Field minutes_, hours_, days_, months_, weekdays_;
  bool needs_both_days_ = false;  // one of the two fields begins with "*"
};

}  // namespace terrace::compose
