#include "node/apps/tasks/balance.h"

#include <algorithm>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/labels.h"
#include "docker/labels.h"
#include "docker/placement.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kMoveTimeout = std::chrono::minutes(5);
constexpr Duration kMoveSettleTime = std::chrono::seconds(5);  // for the scheduler, and for the proxies to find a task

bool may_be_moved(const Service& service) {
  const Labels& labels = service.labels;
  return service.update.is_done() && labels.contains(kDeployLabel) &&
         label_text(labels, compose::kRebalanceLabel) != "false" && service.is_replicated();
}

}  // namespace

std::vector<Imbalance> imbalances(const DockerView& docker, const VolumePolicy& policy) {
  std::map<std::string, std::vector<std::string>> places;  // the node of each running task, by service
  for (const SwarmTask& task : docker.tasks) {
    if (task.desired == TaskState::kRunning) places[task.service_id].push_back(task.node_id);
  }
  std::vector<Imbalance> found;
  for (const Service& service : docker.services) {
    const std::string& id = service.id;
    if (!may_be_moved(service) || places[id].size() < 2) continue;
    if (policy.keep_on_rebalance && !service.task.volumes.empty()) continue;
    std::map<std::string, uint64_t> load;  // tasks by node
    for (const SwarmNode& node : docker.nodes) {
      if (node.is_schedulable() && allows(service, node)) load[node.id] = 0;
    }
    uint64_t tasks = 0;
    for (const std::string& node : places[id]) {
      const auto place = load.find(node);
      if (place == load.end()) continue;
      ++place->second;
      ++tasks;
    }
    if (load.size() < 2) continue;
    const auto by_load = [](const auto& a, const auto& b) { return a.second < b.second; };
    const uint64_t most = std::max_element(load.begin(), load.end(), by_load)->second;
    const bool is_crowded = most * load.size() >= tasks + 2 * load.size();  // two tasks above the mean
    const bool is_on_one_node = tasks >= 2 && most == tasks;
    if (!is_crowded && !is_on_one_node) continue;
    for (const auto& [node, count] : load) {
      if (count == 0) found.push_back({&service, node, is_on_one_node});
    }
  }
  return found;
}

Json begin_move(const Service& service) {
  Json spec = service.spec;
  const uint64_t replicas = service.replicas;
  // A task that knows its slot must get the same number again, so it stops first.
  const bool knows_slot = json_text(service.task_template()).find(".Task.Slot") != std::string::npos;
  spec["Labels"][kMovingLabel] = std::to_string(replicas);
  spec["Mode"]["Replicated"]["Replicas"] = knows_slot ? replicas - 1 : replicas + 1;
  return spec;
}

std::optional<Json> end_move(const Service& service, const std::vector<SwarmTask>& tasks, Duration now) {
  if (!is_moving(service)) return std::nullopt;
  uint64_t settled = 0;
  bool lacks_room = false;
  for (const SwarmTask& task : tasks) {
    if (task.service_id != service.id || !task.should_run()) continue;
    if (now - task.status_time < kMoveSettleTime) continue;
    settled += task.state == TaskState::kRunning ? 1 : 0;
    lacks_room = lacks_room || task.state == TaskState::kPending;
  }
  const Duration age = now - service.updated;
  const bool is_done = age >= kMoveSettleTime && (settled >= service.replicas || lacks_room);
  if (!is_done && age < kMoveTimeout) return std::nullopt;
  Json spec = service.spec;
  spec["Mode"]["Replicated"]["Replicas"] = chosen_replicas(service);
  spec["Labels"].erase(kMovingLabel);
  return spec;
}

}  // namespace terrace::node
