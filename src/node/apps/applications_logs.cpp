// The logs that operators ask for: requests in the bucket, answered out of Docker's API.
#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/applications.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr size_t kMostServiceBytes = 4U << 20U;  // of one service, with what Docker adds to each line
constexpr uint64_t kMostLines = 10000;
constexpr Duration kAnswersKept = std::chrono::hours(1);

// The names of a service's tasks: "web.1", or "web" of a service that runs on every node.
std::map<std::string, std::string> task_names(const Json& tasks, const std::string& service, const std::string& id) {
  std::map<std::string, std::string> names;
  for (const Json& task : tasks) {
    const uint64_t slot = number_at(task, "Slot");
    if (text_at(task, "ServiceID") == id && slot != 0) names[text_at(task, "ID")] = fmt::format("{}.{}", service, slot);
  }
  return names;
}

// Seconds since 1970 with a fraction, as Docker takes them.
std::string since_text(const std::string& time) {
  const Duration since = aws::parse_timestamp(time).value_or(Duration{0});
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(since);
  return fmt::format("{}.{:09}", seconds.count(), (since - seconds).count());
}

}  // namespace

Task<void> Applications::answer_logs() {
  co_await log_exceptions(parts_.log, answer_log_requests());
  is_answering_ = false;
}

Task<void> Applications::answer_log_requests() {
  const std::string prefix = kLogRequests;
  const Result<std::vector<std::string>, std::string> keys = co_await parts_.store.list_keys(prefix);
  warnings_.check("requests for logs", keys.ok() ? Status<std::string>() : Failure{keys.error()});
  if (!keys.ok()) co_return;
  for (const std::string& key : *keys) {
    const Result<std::optional<StoredObject>, std::string> object = co_await parts_.store.get(key);
    if (!object.ok() || !*object) continue;
    const Result<LogRequest, std::string> request = parse_log_request((*object)->content);
    LogAnswer response;
    if (request.ok()) {
      LogRequest asked = *request;
      response = co_await logs_of(std::move(asked));
    } else {
      response.error = request.error();
    }
    const std::string answer_key = kLogAnswers + key.substr(prefix.size());
    const std::string text = to_text(response);
    const Status<std::string> put = co_await parts_.store.put(answer_key, text);
    warnings_.check("answering a request for logs", put);
    if (!put.ok()) continue;
    answers_[answer_key] = parts_.clock.monotonic();
    const Status<std::string> erased = co_await parts_.store.erase(key);
    warnings_.check("requests for logs", erased);
  }
  const std::map<std::string, Duration> answers = answers_;
  for (const auto& [key, time] : answers) {
    if (parts_.clock.monotonic() - time < kAnswersKept) continue;
    const Status<std::string> erased = co_await parts_.store.erase(key);
    if (erased.ok()) answers_.erase(key);
  }
}

Task<LogAnswer> Applications::logs_of(LogRequest request) {
  LogAnswer response;
  const Json services = docker_.services;
  const Json tasks = docker_.tasks;
  const std::string wanted = request.app + "_" + request.service;
  bool is_found = false;
  for (const Json& service : services) {
    const std::string name = text_at(object_at(service, "Spec"), "Name");
    if (request.service.empty() ? !name.starts_with(wanted) : name != wanted) continue;
    is_found = true;
    const std::string id = text_at(service, "ID");
    std::string path = fmt::format("/services/{}/logs?stdout=1&stderr=1&timestamps=1&details=1&tail={}", id,
                                   std::min(request.tail, kMostLines));
    if (!request.since.empty()) path += "&since=" + since_text(request.since);
    const Result<std::string, DockerError> read = co_await parts_.docker.read(path, kMostServiceBytes);
    const std::string short_name = name.substr(request.app.size() + 1);
    if (!read.ok()) {
      response.error = short_name + ": " + read.error().message;
      continue;
    }
    const std::vector<LogLine> lines = log_lines(*read, short_name, task_names(tasks, short_name, id));
    response.lines.insert(response.lines.end(), lines.begin(), lines.end());
  }
  if (!is_found)
    response.error = request.service.empty() ? "it has no services" : "it has no service " + request.service;
  sort_and_truncate(&response.lines);
  co_return response;
}

}  // namespace terrace::node
