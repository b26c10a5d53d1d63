#include "node/apps/request_logs.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "node/apps/tasks/logs.h"
#include "node/apps/tasks/tickets.h"
#include "node/proxy/proxy.h"
#include "node/swarm/swarm_documents.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

constexpr int kTicketSeconds = 120;
constexpr size_t kMaxWorkerResponseBytes = 8U << 20U;
constexpr size_t kWorkersAskedAtOnce = 32;
constexpr size_t kMaxNamedWorkers = 5;
constexpr Duration kWorkerConnectTimeout = std::chrono::seconds(2);
constexpr Duration kWorkerResponseTimeout = std::chrono::seconds(20);

}  // namespace

struct RequestLogs::Collection {
  LogRequest request;
  std::string ticket;
  std::vector<std::pair<std::string, std::string>> workers = {};  // yet to be asked: instance and address
  std::vector<LogLine> lines = {};
  std::vector<std::string> failures = {};
  bool is_cut = false;
};

Task<void> RequestLogs::ask_next(Collection* collection) {
  while (!collection->workers.empty()) {
    const std::pair<std::string, std::string> worker = std::move(collection->workers.back());
    collection->workers.pop_back();
    HttpRequest request;
    request.url =
        fmt::format("http://{}:{}{}?ticket={}", worker.second, kExporterPort, kRequestLogsPath, collection->ticket);
    request.connect_timeout = kWorkerConnectTimeout;
    request.timeout = kWorkerResponseTimeout;
    request.use_proxy = false;
    request.max_body_bytes = kMaxWorkerResponseBytes;
    const HttpResult answer = co_await network_.send(std::move(request));
    const Result<LogResponse> own = from_text<LogResponse>(answer.ok() && answer->status == 200 ? answer->body : "");
    if (own.ok()) {
      std::ranges::copy_if(own->lines, std::back_inserter(collection->lines),
                           [](const LogLine& each) { return each.request.has_value(); });
      select_lines(collection->request, &collection->lines);
      collection->is_cut |= own->is_cut;
    } else if (!answer.ok()) {
      collection->failures.push_back(worker.first + " does not respond");
    } else {
      collection->failures.push_back(worker.first + ": " + one_line(answer->body));
    }
  }
}

Task<LogResponse> RequestLogs::collect(LogRequest request, DockerView docker) {
  Collection collection{std::move(request), random_.uuid()};
  const Result<uint64_t> lease = co_await etcd_.grant(endpoint_, kTicketSeconds);
  if (!lease.ok()) co_return LogResponse{{}, lease.error().message};
  const std::string key = kLogTickets + collection.ticket;
  const std::string text = to_text(collection.request);
  const Status<> stored = co_await etcd_.put(endpoint_, key, text, *lease);
  if (!stored.ok()) co_return LogResponse{{}, stored.error().message};
  for (const SwarmNode& node : docker.nodes) {
    if (node.role != "worker") continue;
    if (node.is_up()) {
      collection.workers.emplace_back(node.instance, node.address);
    } else {
      collection.failures.push_back(node.instance + " is down");
    }
  }
  TaskGroup group(loop_);
  for (size_t i = 0; i < kWorkersAskedAtOnce; ++i) group.add(ask_next(&collection));
  co_await group.join();
  (void)co_await etcd_.revoke(endpoint_, *lease);  // or else it expires
  name_tasks(docker, collection.request.app, &collection.lines);
  collection.is_cut |= sort_and_truncate(&collection.lines);
  std::vector<std::string>& failures = collection.failures;
  if (const size_t all = failures.size(); all > kMaxNamedWorkers) {
    failures.resize(kMaxNamedWorkers);
    failures.push_back(count_text(all - kMaxNamedWorkers, "more worker") + " did not answer");
  }
  co_return LogResponse{std::move(collection.lines), fmt::format("{}", fmt::join(failures, "; ")), collection.is_cut};
}

void name_tasks(const DockerView& docker, const std::string& app, std::vector<LogLine>* lines) {
  std::map<std::string, std::string> services;  // names by id
  for (const Service& service : docker.services) {
    if (service.app == app) services[service.id] = service.name;
  }
  std::map<std::string, std::map<Duration, std::string>> holders;  // by "SERVICE@ADDRESS", then by their creation
  for (const SwarmTask& task : docker.tasks) {
    const auto service = services.find(task.service_id);
    if (service == services.end() || task.slot == 0) continue;
    for (const TaskAddress& each : task.addresses) {
      if (each.network != proxy_network(app)) continue;
      holders[service->second + "@" + each.address][task.created] = fmt::format("{}.{}", service->second, task.slot);
    }
  }
  for (LogLine& line : *lines) {
    const std::map<Duration, std::string>& tasks = holders[line.task];
    const auto later = tasks.upper_bound(aws::parse_timestamp(line.time).value_or(Duration{0}));
    if (later != tasks.begin()) line.task = std::prev(later)->second;
  }
}

}  // namespace terrace::node
