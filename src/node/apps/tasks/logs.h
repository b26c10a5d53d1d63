// Turns the output of Docker's API into the lines of a LogResponse.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "records/logs.h"

namespace terrace::node {

// Parses the response to GET /services/ID/logs with timestamps and details. `tasks` maps task ids to names; lines of
// other tasks get the name `service`. The error is Docker's, for example about a node that is down.
LogResponse log_lines(const std::string& bytes, const std::string& service,
                      const std::map<std::string, std::string>& tasks);

inline constexpr uint64_t kMaxLogLines = 10000;  // of one task

// Returns whether the request's last lines may lie before the task's last ones.
inline bool is_search(const LogRequest& request) {
  return !request.until.empty() || !request.pattern.empty();
}
// Keeps the lines that have the request's times and pattern, and of those the last `request.tail` of each task.
void select_lines(const LogRequest& request, std::vector<LogLine>* lines);

// Sorts lines by time, and drops the oldest until at most 1 MiB is left.
void sort_and_truncate(std::vector<LogLine>* lines);

}  // namespace terrace::node
