// The documents by which an operator gets service logs: a request in the bucket, and the swarm leader's response.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "records/document.h"

namespace terrace::inline records {

struct LogRequest {
  std::string app;
  std::string service;    // empty for all services
  uint64_t tail = 100;    // lines of each task
  std::string since;      // RFC 3339 with nanoseconds: only later lines; empty for all
  std::string task = {};  // one task of `service`, as in ServiceView::failed_task; empty for all
};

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

void describe(Fields& fields, LogRequest& request);
void describe(Fields& fields, LogResponse& response);

}  // namespace terrace::inline records
