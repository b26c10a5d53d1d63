// Formats ages and counts for output.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace terrace {

inline int64_t whole_seconds(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

// Returns "1 node" or "3 nodes".
std::string count_text(std::integral auto number, std::string_view unit) {
  return std::to_string(number).append(" ").append(unit).append(number == 1 ? "" : "s");
}

// Returns the time from `then_s` to `now_s` (Unix seconds), such as "3 days" or "8 seconds"; "-" if `then_s` is unset.
std::string age_text(int64_t then_s, int64_t now_s);

// Formats a duration as "42s" or "3m07s".
std::string elapsed_text(Duration elapsed);

}  // namespace terrace
