#include "cli/views/load_text.h"

#include <fmt/format.h>

#include "cluster/apps/data/backups.h"

namespace terrace::cli {

std::string cpu_text(std::optional<uint64_t> millicores) {
  return millicores ? fmt::format("{}%", (*millicores + 5) / 10) : "-";
}

std::string bytes_text(std::optional<uint64_t> bytes) {
  return bytes ? cluster::size_text(*bytes) : "-";
}

std::string rate_text(const LoadSample& sample) {
  const std::optional<double> rate = sample.requests_per_minute();
  return rate ? fmt::format("{:.{}f}", *rate, *rate > 0 && *rate < 10 ? 1 : 0) : "-";
}

std::string errors_text(const LoadSample& sample) {
  const std::optional<double> percent = sample.error_percent();
  if (!percent) return "-";
  return *percent > 0 && *percent < 0.1 ? "<0.1%" : fmt::format("{:.1f}%", *percent);
}

std::string response_time_text(std::optional<uint64_t> milliseconds) {
  return milliseconds ? fmt::format("{} ms", *milliseconds) : "-";
}

}  // namespace terrace::cli
