#include "node/apps/tasks/worker_report.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "records/node_condition.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr uint64_t kDefaultHealthRetries = 3;  // Docker's

}  // namespace

std::string to_text(const WorkerReport& report) {
  return json_text(Json{{"exits", report.exits}, {"unserved", report.unserved}});
}

WorkerReport parse_worker_report(const std::string& text) {
  const Json document = checked_json(text);
  WorkerReport report;
  for (const auto& [task, cause] : object_at(document, "exits").items()) {
    if (cause.is_string() && report.exits.size() < kMaxReportedExits)
      report.exits[task] = one_line(cause.get<std::string>());
  }
  for (const Json& host : list_at(document, "unserved")) {
    if (host.is_string()) report.unserved.insert(host.get<std::string>());
  }
  return report;
}

std::string exit_cause(const Json& container) {
  const Json& state = object_at(container, "State");
  if (flag_at(state, "OOMKilled")) {
    const uint64_t limit = number_at(object_at(container, "HostConfig"), "Memory");
    return limit == 0 ? "out of memory: it has no limit, and its node has too little"
                      : fmt::format("out of memory: its limit is {} MiB", limit >> 20U);
  }
  // Docker calls every stopped container with a health check unhealthy, so the failed checks count.
  const Json& health = object_at(state, "Health");
  const uint64_t retries = number_at(object_at(object_at(container, "Config"), "Healthcheck"), "Retries");
  const Json& checks = list_at(health, "Log");
  if (checks.empty() || number_at(health, "FailingStreak") < (retries == 0 ? kDefaultHealthRetries : retries))
    return {};
  const std::string output(trim(text_at(checks.back(), "Output")));
  return one_line(output.empty() ? "unhealthy: its health check failed without output"
                                 : "unhealthy: its health check printed: " + output);
}

}  // namespace terrace::node
