// Turns the output of Docker's API into the lines of a LogResponse.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "app/log_selection.h"
#include "records/apps/logs.h"

namespace terrace::node {

// Parses the response to GET /services/ID/logs with timestamps and details. `tasks` maps task ids to names; lines of
// other tasks get the name `service`. The error is Docker's, for example about a node that is down.
LogResponse log_lines(const std::string& bytes, const std::string& service,
                      const std::map<std::string, std::string>& tasks);

// Sorts lines by time, and drops the oldest until at most 1 MiB is left. Returns whether it has dropped any.
bool sort_and_truncate(std::vector<LogLine>* lines);

}  // namespace terrace::node
