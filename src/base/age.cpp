#include "base/age.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace {

std::string age_text(int64_t then_s, int64_t now_s) {
  if (then_s <= 0) return "-";
  const int64_t seconds = std::max<int64_t>(now_s - then_s, 0);
  if (seconds < 60) return count_text(seconds, "second");
  if (seconds < 3600) return count_text(seconds / 60, "minute");
  if (seconds < 2 * 86400) return count_text(seconds / 3600, "hour");
  return count_text(seconds / 86400, "day");
}

std::string elapsed_text(Duration elapsed) {
  const auto seconds = whole_seconds(elapsed);
  if (seconds < 60) return fmt::format("{}s", seconds);
  return fmt::format("{}m{:02}s", seconds / 60, seconds % 60);
}

}  // namespace terrace
