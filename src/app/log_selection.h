// Chooses the lines of a log that a request asks for.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "records/apps/logs.h"

namespace terrace::inline app {

inline constexpr uint64_t kMaxLogLines = 10000;  // of one task

// Returns whether the request's last lines may lie before the task's last ones.
inline bool is_search(const LogRequest& request) {
  return !request.until.empty() || !request.pattern.empty();
}
// Returns the name under which a line counts: its task's. All requests count together.
inline std::string stream_of(const LogLine& line) {
  return line.request ? "" : line.task;
}
// Returns whether a task has `tail` of the lines, and so may have earlier ones.
bool fills_tail(const std::vector<LogLine>& lines, uint64_t tail);
// Keeps the lines that have the request's times and pattern, and of those the last `request.tail` of each task.
void select_lines(const LogRequest& request, std::vector<LogLine>* lines);

}  // namespace terrace::inline app
