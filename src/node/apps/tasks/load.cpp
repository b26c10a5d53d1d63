#include "node/apps/tasks/load.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/age.h"
#include "base/json_fields.h"
#include "node/apps/tasks/slots.h"

namespace terrace::node {

namespace {

constexpr uint64_t kMillicoresIgnored = 50;
constexpr uint64_t kBytesIgnored = 2U << 20U;

bool differs_by_at_most(uint64_t a, uint64_t b, uint64_t limit) {
  return std::max(a, b) - std::min(a, b) <= limit;
}

bool is_close(const Space& reported, const Space& measured) {
  return reported.size == measured.size && differs_by_at_most(reported.used, measured.used, measured.size / 50);
}

// A run's service is no part of its stack, and is named APP_run_ID.
std::string app_of_service(const Service& service) {
  return service.app.empty() ? service.full_name.substr(0, service.full_name.find('_')) : service.app;
}

TaskUsage usage_of_task(const Service& service, const Slot& slot, const SwarmTask& task) {
  TaskUsage usage;
  usage.app = app_of_service(service);
  usage.task = service.full_name;
  if (usage.task.starts_with(usage.app + "_")) usage.task.erase(0, usage.app.size() + 1);
  if (task.slot != 0) usage.task += fmt::format(".{}", task.slot);
  usage.state = task.should_run() ? state_word(task.state) : "stopping";
  usage.since = whole_seconds(task.status_time);
  usage.restarts = static_cast<uint64_t>(
      std::ranges::count_if(slot.all, [](const SwarmTask* each) { return each->state == TaskState::kFailed; }));
  usage.memory_limit = task.spec.memory_limit;
  return usage;
}

}  // namespace

std::optional<TaskSample> sample_of(const nlohmann::json& stats, Duration now) {
  const nlohmann::json& memory = object_at(stats, "memory_stats");
  if (!memory.contains("usage")) return std::nullopt;
  // As `docker stats` does, with cgroup v1 or v2.
  const nlohmann::json& parts = object_at(memory, "stats");
  const uint64_t cache =
      number_at(parts, parts.contains("total_inactive_file") ? "total_inactive_file" : "inactive_file");
  const uint64_t used = number_at(memory, "usage");
  const std::chrono::nanoseconds cpu(number_at(object_at(object_at(stats, "cpu_stats"), "cpu_usage"), "total_usage"));
  return TaskSample{now, cpu, used - std::min(cache, used)};
}

TaskLoad load_between(const std::optional<TaskSample>& before, const TaskSample& sample) {
  TaskLoad load{std::nullopt, sample.memory};
  if (before && sample.time > before->time && sample.cpu >= before->cpu)
    load.millicores = static_cast<uint64_t>(1000 * (sample.cpu - before->cpu) / (sample.time - before->time));
  return load;
}

std::optional<Space> memory_in(const std::string& meminfo) {
  static const RE2 kTotal(R"((?m)^MemTotal: +(\d+) kB)"), kAvailable(R"((?m)^MemAvailable: +(\d+) kB)");
  uint64_t total = 0, available = 0;
  if (!RE2::PartialMatch(meminfo, kTotal, &total) || !RE2::PartialMatch(meminfo, kAvailable, &available))
    return std::nullopt;
  return Space{(total - std::min(available, total)) << 10U, total << 10U};
}

bool is_close(const TaskLoad& reported, const TaskLoad& measured) {
  return reported.millicores.has_value() == measured.millicores.has_value() && reported.written == measured.written &&
         differs_by_at_most(reported.millicores.value_or(0), measured.millicores.value_or(0), kMillicoresIgnored) &&
         differs_by_at_most(reported.memory, measured.memory, std::max(kBytesIgnored, measured.memory / 50));
}

bool is_close(const NodeLoad& reported, const NodeLoad& measured) {
  return is_close(reported.memory, measured.memory) &&
         std::ranges::equal(reported.disks, measured.disks, [](const auto& a, const auto& b) {
           return a.first == b.first && is_close(a.second, b.second);
         });
}

Usage usage_of(const DockerView& docker, const WorkerReports& reports) {
  Usage usage;
  std::map<std::string, const WorkerReport*> current;  // by node
  for (const SwarmNode& node : docker.nodes) {
    const std::string& instance = node.instance;
    if (instance.empty()) continue;
    usage.nodes.push_back({instance, node.role, node.is_up()});
    if (!node.is_up() || !reports.contains(instance)) continue;
    current[node.id] = &reports.at(instance);
    usage.nodes.back().load = reports.at(instance).node;
  }
  const std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  std::map<std::string, TaskList> by_service;
  for (const SwarmTask& task : docker.tasks) by_service[task.service_id].push_back(&task);
  for (const Service& service : docker.services) {
    for (const Slot& slot : slots_of(newest_first(by_service[service.id]), service.is_global())) {
      for (const SwarmTask* task : slot.all) {
        const std::string node = task->node_id, id = task->id;
        const bool is_stopping = task->state == TaskState::kRunning && current.contains(node);
        if (!is_stopping && !task->should_run()) continue;
        TaskUsage& added = usage.tasks.emplace_back(usage_of_task(service, slot, *task));
        if (instances.contains(node)) added.instance = instances.at(node);
        if (current.contains(node) && current.at(node)->tasks.contains(id)) added.load = current.at(node)->tasks.at(id);
      }
    }
  }
  std::ranges::sort(usage.tasks, {}, [](const TaskUsage& a) { return std::tie(a.app, a.task, a.instance, a.since); });
  std::ranges::sort(usage.nodes, {}, [](const NodeUsage& a) { return std::tie(a.role, a.instance); });
  return usage;
}

}  // namespace terrace::node
