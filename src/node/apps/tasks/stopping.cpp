#include "node/apps/tasks/stopping.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/stop_order.h"
#include "base/duration.h"
#include "compose/https_label.h"
#include "compose/image_settings.h"

namespace terrace::node {

namespace {

constexpr Duration kUsualDrainTime = std::chrono::seconds(90);
constexpr Duration kStopReportTime = std::chrono::minutes(1);  // a task that outlasts this, too, is stuck

// terrace has given it that time. A program that ignores SIGTERM would delay each deploy for so long.
bool only_finishes_requests(const SwarmTask& task, const Service* service) {
  const auto is_of_proxies = [](const TaskAddress& each) { return each.network.ends_with(compose::kHttpsNetwork); };
  return service != nullptr && service->update.order == UpdateOrder::kStartFirst &&
         !service->labels.contains(kOffLabel) && std::ranges::any_of(task.addresses, is_of_proxies) &&
         task.spec.stop_grace == parse_duration(compose::kTimeForOpenRequests).value_or(Duration{0});
}

// `service` is null once it is removed. A node that is about to leave stops some tasks itself.
bool is_stopping(const SwarmTask& task, const Service* service, const SwarmNode& node, Duration now) {
  if (!task.should_run()) return now - task.updated < task.spec.stop_grace + kStopReportTime;
  return service == nullptr ||
         (service->labels.contains(kFinishesLabel) && label_text(node.labels, kHandoverLabel) == "true");
}

}  // namespace

void keep_deleted_tasks(DockerView& docker, const std::vector<SwarmTask>& before, const WorkerReports& reports,
                        Duration now) {
  std::set<std::string> unlisted;
  for (const SwarmNode& node : docker.nodes) {
    const auto report = reports.find(node.instance);
    if (node.is_up() && report != reports.end())
      unlisted.insert(report->second.running.begin(), report->second.running.end());
  }
  for (const SwarmTask& task : docker.tasks) unlisted.erase(task.id);
  for (const SwarmTask& task : before) {
    if (task.state != TaskState::kRunning || !unlisted.contains(task.id)) continue;
    const Duration since = task.should_run() ? now : task.updated;
    if (now - since >= task.spec.stop_grace + kStopReportTime) continue;
    SwarmTask& kept = docker.tasks.emplace_back(task);
    kept.desired = TaskState::kRemove;
    kept.updated = since;
  }
}

std::map<std::string, std::vector<StoppingTask>> stopping_tasks(const DockerView& docker, Duration now) {
  std::map<std::string, const Service*> services;
  std::map<std::string, const SwarmNode*> nodes;
  for (const Service& each : docker.services) services[each.id] = &each;
  for (const SwarmNode& each : docker.nodes) nodes[each.id] = &each;
  std::map<std::string, std::vector<StoppingTask>> found;
  for (const SwarmTask& task : docker.tasks) {
    const std::string app = label_text(task.spec.labels, kStackLabel);
    const SwarmNode* node = nodes[task.node_id];
    const Service* service = services[task.service_id];
    const bool has_program = task.state == TaskState::kStarting || task.state == TaskState::kRunning;
    if (!has_program || app.empty() || task.spec.labels.contains(kRunLabel) || node == nullptr || !node->is_up() ||
        only_finishes_requests(task, service) || !is_stopping(task, service, *node, now))
      continue;
    const std::string name = service != nullptr ? service->name : task.spec.alias.empty() ? task.id : task.spec.alias;
    found[app].push_back(
        {task.slot == 0 ? name : fmt::format("{}.{}", name, task.slot), node->display_name(), task.spec.stop_grace});
  }
  for (auto& [app, tasks] : found) std::ranges::sort(tasks, {}, &StoppingTask::text);
  return found;
}

std::map<std::string, Duration> finishing_services(const std::vector<Service>& services) {
  std::map<std::string, Duration> times;
  for (const Service& each : services) {
    const Duration time = std::min(each.task.stop_grace, kLongestDrain);
    if (each.labels.contains(kFinishesLabel)) {
      times[each.full_name] = time;
    } else if (time > kUsualDrainTime) {
      times[kOtherServices] = std::max(times[kOtherServices], time);
    }
  }
  return times;
}

Duration longest_finish(const std::vector<Service>& services) {
  Duration first{0}, rest{0};
  for (const auto& [name, time] : finishing_services(services)) {
    Duration& longest = name == kOtherServices ? rest : first;
    longest = std::max(longest, time);
  }
  return first + rest;
}

}  // namespace terrace::node
