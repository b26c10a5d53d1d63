// Reads the lines that HAProxy logs for public requests.
#pragma once

#include <optional>
#include <string>

#include "records/logs.h"

namespace terrace::node {

// Returns the line for a request to `app` and `service`, or nullopt for any other. An empty `service` stands for all.
// Its task is "SERVICE@ADDRESS", or "-" if no task was chosen.
std::optional<LogLine> request_line(const LogLine& logged, const std::string& app, const std::string& service,
                                    const std::string& proxy);

}  // namespace terrace::node
