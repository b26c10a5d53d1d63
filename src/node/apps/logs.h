// The logs of services on their way to an operator: a request in the bucket, answered by the keeper out of Docker's
// API.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/result.h"

namespace terrace::node {

struct LogRequest {
  std::string app;
  std::string service;  // empty: all of them
  uint64_t tail = 100;  // lines of each task
  std::string since;    // RFC 3339, to the nanosecond: only what came later; empty for all
};
std::string to_text(const LogRequest& request);
Result<LogRequest, std::string> parse_log_request(const std::string& text);

struct LogLine {
  std::string time;  // RFC 3339, to the nanosecond, in UTC
  std::string task;  // "web.1"
  std::string text;
  bool operator==(const LogLine&) const = default;
};

struct LogAnswer {
  std::vector<LogLine> lines;  // the oldest first
  std::string error;           // why there are none, or not all
};
std::string to_text(const LogAnswer& answer);
Result<LogAnswer, std::string> parse_log_answer(const std::string& text);

// The lines in what Docker answers to GET /services/ID/logs with timestamps and details. `tasks` has the names of tasks
// by their ids; others are called `service`.
std::vector<LogLine> log_lines(const std::string& bytes, const std::string& service,
                               const std::map<std::string, std::string>& tasks);

// Sorts lines by time, and leaves out the oldest so that the others have 1 MiB at most.
void arrange(std::vector<LogLine>* lines);

}  // namespace terrace::node
