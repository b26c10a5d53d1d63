// The figures of a sample of load, for tables and pages. What was not measured is "-".
#pragma once

#include <optional>
#include <string>

#include "records/apps/load_history.h"

namespace terrace::cli {

std::string cpu_text(std::optional<uint64_t> millicores);  // 100% is one core
std::string bytes_text(std::optional<uint64_t> bytes);
std::string rate_text(const LoadSample& sample);  // of requests, in a minute
std::string errors_text(const LoadSample& sample);
std::string response_time_text(std::optional<uint64_t> milliseconds);

}  // namespace terrace::cli
