// Ages and counts as people read them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace terrace {

inline int64_t whole_seconds(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

// "1 node", "3 nodes".
std::string count_text(int64_t number, std::string_view unit);

// "3 days", "5 hours", "12 minutes", "8 seconds": how long ago `then_s` is at `now_s`, both since 1970. "-" for none.
std::string age_text(int64_t then_s, int64_t now_s);

}  // namespace terrace
