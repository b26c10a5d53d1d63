// The documents by which an operator gets service logs: a request in the bucket, and the swarm leader's response.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/result.h"

namespace terrace::node {

struct LogRequest {
  std::string app;
  std::string service;    // empty for all services
  uint64_t tail = 100;    // lines of each task
  std::string since;      // RFC 3339 with nanoseconds: only later lines; empty for all
  std::string task = {};  // one task of `service`, as in ServiceView::failed_task; empty for all
};
std::string to_text(const LogRequest& request);
Result<LogRequest, std::string> parse_log_request(const std::string& text);

struct LogLine {
  std::string time;  // RFC 3339, to the nanosecond, in UTC
  std::string task;  // "web.1"
  std::string text;
  bool operator==(const LogLine&) const = default;
};

struct LogResponse {
  std::vector<LogLine> lines;  // the oldest first
  std::string error;           // why lines are missing
};
std::string to_text(const LogResponse& response);
Result<LogResponse, std::string> parse_log_response(const std::string& text);

// Parses the response to GET /services/ID/logs with timestamps and details. `tasks` maps task ids to names; lines of
// other tasks get the name `service`. The error is Docker's, for example about a node that is down.
LogResponse log_lines(const std::string& bytes, const std::string& service,
                      const std::map<std::string, std::string>& tasks);

// Sorts lines by time, and drops the oldest until at most 1 MiB is left.
void sort_and_truncate(std::vector<LogLine>* lines);

}  // namespace terrace::node
