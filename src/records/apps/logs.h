// The documents by which an operator gets service logs: a request in the bucket, and the swarm leader's response.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "records/storage/document.h"

namespace terrace::inline records {

struct LogRequest {
  std::string app;
  std::string service;       // empty for all services
  uint64_t tail = 100;       // lines of each task
  std::string since;         // RFC 3339 with nanoseconds: only later lines; empty for all
  std::string task = {};     // one task of `service`, as in ServiceView::failed_task; empty for all
  std::string until = {};    // RFC 3339: only earlier lines; empty for all
  std::string pattern = {};  // RE2, to be found in a line's text; empty for all
  bool requests = false;     // the proxies' lines on public requests, in place of the tasks' output
};

// A request that a proxy has answered.
struct PublicRequest {
  std::string method;
  std::string host;
  std::string path;     // without the query
  uint64_t status = 0;  // 0 if there was no response
  uint64_t milliseconds = 0;
  std::string reason;  // why the proxy has answered itself, or ended the request; may be empty
  std::string proxy;   // its instance
  bool operator==(const PublicRequest&) const = default;
};

struct LogLine {
  std::string time;  // RFC 3339, to the nanosecond, in UTC
  std::string task;  // "web.1"
  std::string text;
  std::optional<PublicRequest> request = {};
  bool operator==(const LogLine&) const = default;
};

struct LogResponse {
  std::vector<LogLine> lines;  // the oldest first
  std::string error;           // why lines are missing
  bool is_cut = false;         // a limit has left out older lines that the request may ask for
};

void describe(Fields& fields, LogRequest& request);
void describe(Fields& fields, PublicRequest& request);
void describe(Fields& fields, LogResponse& response);

}  // namespace terrace::inline records
