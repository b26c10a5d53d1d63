#include "node/apps/log_responder.h"

#include <fmt/format.h>
#include <utility>

#include "aws/timestamp.h"
#include "docker/labels.h"
#include "node/apps/tasks/swarm_logs.h"
#include "node/runtime/background_task.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

constexpr size_t kMaxServiceBytes = 16U << 20U;
constexpr Duration kMaxFollowTime = std::chrono::seconds(10);  // for all services of a request
constexpr Duration kResponseLifetime = std::chrono::hours(1);

// Returns the names of a service's tasks by id, such as "web.1". Tasks of a global service have none.
std::map<std::string, std::string> task_names(const std::vector<SwarmTask>& tasks, const std::string& service,
                                              const std::string& id) {
  std::map<std::string, std::string> names;
  for (const SwarmTask& task : tasks) {
    const uint64_t slot = task.slot;
    if (task.service_id == id && slot != 0) names[task.id] = fmt::format("{}.{}", service, slot);
  }
  return names;
}

// Returns the ID of a service's task, or an empty string if the service has no task of that name.
std::string id_of_task(const std::vector<SwarmTask>& tasks, const std::string& service_id, const std::string& name) {
  for (const SwarmTask& task : tasks) {
    std::string id = task.id;
    if (task.service_id == service_id && name.ends_with("." + id)) return id;
  }
  return {};
}

// Converts a timestamp to Docker's format: seconds since 1970, with a fraction.
std::string since_text(const std::string& time) {
  const Duration since = aws::parse_timestamp(time).value_or(Duration{0});
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(since);
  return fmt::format("{}.{:09}", seconds.count(), (since - seconds).count());
}

}  // namespace

void LogResponder::start() {
  has_news_ = true;
  if (is_running_) return;
  is_running_ = true;
  tasks_.add(run());
}

Task<void> LogResponder::run() {
  while (std::exchange(has_news_, false)) co_await log_exceptions(log_, respond_to_all());
  is_running_ = false;
}

Task<void> LogResponder::respond_to_all() {
  const std::string prefix = kLogRequest.prefix();
  const Result<std::vector<std::string>> keys = co_await store_.list_keys(prefix);
  warnings_.check("requests for logs", keys);
  if (!keys.ok()) co_return;
  for (const std::string& key : *keys) {
    const std::optional<std::vector<std::string>> id = kLogRequest.names_in(key);
    if (!id) continue;
    const Result<Stored<LogRequest>> request = co_await kLogRequest.of(id->front()).read(store_);
    if (request.ok() ? !request->value : request.error().code != Error::kDamaged) continue;
    LogResponse response;
    if (request.ok() && request->value->requests) {
      response = co_await requests_.collect(*request->value, observed_.docker());
    } else if (request.ok()) {
      response = co_await logs_of(*request->value);
    } else {
      response.error = request.error().message;
    }
    const auto answer = kLogResponse.of(id->front());
    const Status<> put = co_await answer.write(store_, std::move(response));
    warnings_.check("answering a request for logs", put);
    if (!put.ok()) continue;
    responses_[answer.key] = clock_.monotonic();
    const Status<> erased = co_await store_.erase(key);
    warnings_.check("requests for logs", erased);
  }
  const std::map<std::string, Duration> responses = responses_;
  for (const auto& [key, time] : responses) {
    if (clock_.monotonic() - time < kResponseLifetime) continue;
    const Status<> erased = co_await store_.erase(key);
    if (erased.ok()) responses_.erase(key);
  }
}

Task<LogResponse> LogResponder::logs_of(LogRequest request) {
  LogResponse response;
  const std::vector<Service> services = observed_.docker().services;
  const std::vector<SwarmTask> tasks = observed_.docker().tasks;
  const std::string selector = request.app + "_" + request.service;
  const Duration began = clock_.monotonic();
  std::set<std::string> ready_nodes = ready_node_ids(observed_.docker().nodes);
  bool is_found = false;
  for (const Service& service : services) {
    const std::string& name = service.full_name;
    if (request.service.empty() ? !name.starts_with(selector) : name != selector) continue;
    // The output of a backup or restore is not the application's.
    if (request.service.empty() && service.labels.contains(kDataRunLabel)) continue;
    is_found = true;
    LogQuery query{.service = service.id,
                   .tail = is_search(request) ? kMaxLogLines : std::min(request.tail, kMaxLogLines),
                   .max_bytes = kMaxServiceBytes,
                   .short_name = name.substr(request.app.size() + 1)};
    query.task_names = task_names(tasks, query.short_name, query.service);
    if (!request.since.empty()) query.since = since_text(request.since);
    if (!request.task.empty()) {
      query.task = id_of_task(tasks, query.service, request.task);
      if (query.task.empty()) co_return LogResponse{{}, "Docker no longer has the task " + request.task};
    }
    if (clock_.monotonic() - began >= kMaxFollowTime) ready_nodes.clear();
    LogResponse own = co_await read_swarm_logs(docker_, query, ready_nodes);
    if (blames_only_former_nodes(own.error, observed_.docker().nodes)) own.error.clear();
    response.is_cut |= fills_tail(own.lines, kMaxLogLines);
    if (is_search(request)) select_lines(request, &own.lines);
    response.lines.insert(response.lines.end(), own.lines.begin(), own.lines.end());
    if (own.error == kTooManyLines) own.error += ". Limit them with -since";
    if (!own.error.empty()) response.error = query.short_name + ": " + own.error;
  }
  if (!is_found)
    response.error = request.service.empty() ? "it has no services" : "it has no service " + request.service;
  response.is_cut |= sort_and_truncate(&response.lines);
  co_return response;
}

}  // namespace terrace::node
