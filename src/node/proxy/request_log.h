// Reads the lines that HAProxy logs for public requests.
#pragma once

#include <optional>
#include <string>

#include "records/apps/logs.h"

namespace terrace::node {

struct LoggedRequest {
  std::string app;
  std::string service;  // these two are empty if no task was chosen
  std::string address;
  PublicRequest request;
};
// Returns nullopt for any other line.
std::optional<LoggedRequest> logged_request(const std::string& line);

// Returns the line for a request to `app` and `service`, or nullopt for any other. An empty `service` stands for all.
// Its task is "SERVICE@ADDRESS", or "-" if no task was chosen.
std::optional<LogLine> request_line(const LogLine& line, const std::string& app, const std::string& service,
                                    const std::string& proxy);

}  // namespace terrace::node
