#include "node/apps/tasks/balance.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/labels.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/repair/volume_watch.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kMoveTimeout = std::chrono::minutes(5);
constexpr Duration kMoveSettleTime = std::chrono::seconds(5);  // for the scheduler, and for the proxies to find a task

uint64_t replicas_in_docker(const Json& service) {
  return number_at(object_at(object_at(object_at(service, "Spec"), "Mode"), "Replicated"), "Replicas");
}

bool may_be_moved(const Json& service) {
  const std::string update = text_at(object_at(service, "UpdateStatus"), "State");
  const Json& labels = spec_labels(service);
  return (update.empty() || update == "completed") && labels.contains(kDeployLabel) &&
         text_at(labels, compose::kRebalanceLabel) != "false" &&
         object_at(object_at(service, "Spec"), "Mode").contains("Replicated");
}

}  // namespace

std::vector<Imbalance> imbalances(const DockerView& docker, const VolumePolicy& policy) {
  std::map<std::string, std::vector<std::string>> places;  // the node of each running task, by service
  for (const Json& task : docker.tasks) {
    if (text_at(task, "DesiredState") == "running")
      places[text_at(task, "ServiceID")].push_back(text_at(task, "NodeID"));
  }
  std::vector<Imbalance> found;
  for (const Json& service : docker.services) {
    const std::string id = text_at(service, "ID");
    if (!may_be_moved(service) || places[id].size() < 2) continue;
    if (policy.keep_on_rebalance && !data_mounts(object_at(object_at(service, "Spec"), "TaskTemplate")).empty())
      continue;
    std::map<std::string, uint64_t> load;  // tasks by node
    for (const Json& node : docker.nodes) {
      if (is_schedulable(node) && allows(service, node)) load[text_at(node, "ID")] = 0;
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

bool is_moving(const Json& service) {
  return spec_labels(service).contains(kMovingLabel);
}

uint64_t chosen_replicas(const Json& service) {
  return is_moving(service) ? number_at(spec_labels(service), kMovingLabel) : replicas_in_docker(service);
}

Json begin_move(const Json& service) {
  Json spec = object_at(service, "Spec");
  const uint64_t replicas = replicas_in_docker(service);
  // A task that knows its slot must get the same number again, so it stops first.
  const bool knows_slot = json_text(object_at(spec, "TaskTemplate")).find(".Task.Slot") != std::string::npos;
  spec["Labels"][kMovingLabel] = std::to_string(replicas);
  spec["Mode"]["Replicated"]["Replicas"] = knows_slot ? replicas - 1 : replicas + 1;
  return spec;
}

std::optional<Json> end_move(const Json& service, const Json& tasks, Duration now) {
  if (!is_moving(service)) return std::nullopt;
  uint64_t settled = 0;
  bool lacks_room = false;
  for (const Json& task : tasks) {
    if (text_at(task, "ServiceID") != text_at(service, "ID") || !should_run(task)) continue;
    if (now - aws::timestamp_at(object_at(task, "Status"), "Timestamp") < kMoveSettleTime) continue;
    settled += task_state(task) == "running" ? 1 : 0;
    lacks_room = lacks_room || task_state(task) == "pending";
  }
  const Duration age = now - aws::timestamp_at(service, "UpdatedAt");
  const bool is_done = age >= kMoveSettleTime && (settled >= replicas_in_docker(service) || lacks_room);
  if (!is_done && age < kMoveTimeout) return std::nullopt;
  Json spec = object_at(service, "Spec");
  spec["Mode"]["Replicated"]["Replicas"] = chosen_replicas(service);
  spec["Labels"].erase(kMovingLabel);
  return spec;
}

}  // namespace terrace::node
