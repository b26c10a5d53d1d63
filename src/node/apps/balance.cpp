#include "node/apps/balance.h"

#include <algorithm>

#include "base/json_fields.h"
#include "node/apps/placement.h"
#include "node/apps/render.h"
#include "node/repair/volume_watch.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr const char* kOptOut = "terrace.rebalance";

bool is_quiet(const Json& service) {
  const std::string update = text_at(object_at(service, "UpdateStatus"), "State");
  const Json& labels = object_at(object_at(service, "Spec"), "Labels");
  return (update.empty() || update == "completed") && labels.contains(kDeployLabel) &&
         text_at(labels, kOptOut) != "false" && object_at(object_at(service, "Spec"), "Mode").contains("Replicated");
}

// Returns the service's spec with a forced update. New tasks start first, unless the Compose file has an
// update_config, or a node has room for only one.
Json rescheduled(const Json& service) {
  Json spec = service["Spec"];
  force_update(spec);
  if (!spec.contains("UpdateConfig") && max_tasks_per_node(service) > 1)
    spec["UpdateConfig"] = {{"Order", "start-first"}, {"Parallelism", 1}};
  return spec;
}

}  // namespace

std::optional<BalanceStep> next_balance_step(
    const DockerView& docker, const std::function<bool(const std::string& node)>& is_settled,
    const std::function<bool(const std::string& service, const std::string& node)>& was_tried,
    const VolumePolicy& policy) {
  std::map<std::string, std::vector<std::string>> places;  // the node of each running task, by service
  for (const Json& task : docker.tasks) {
    if (text_at(task, "DesiredState") == "running")
      places[text_at(task, "ServiceID")].push_back(text_at(task, "NodeID"));
  }
  for (const Json& service : docker.services) {
    const std::string id = text_at(service, "ID");
    if (!is_quiet(service) || places[id].size() < 2) continue;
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
    const bool is_alone = tasks >= 2 && most == tasks;                      // losing one node would stop the service
    if (!is_crowded && !is_alone) continue;
    for (const auto& [node, count] : load) {
      if (count > 0 || !is_settled(node) || was_tried(id, node)) continue;
      return BalanceStep{id, text_at(object_at(service, "Spec"), "Name"), node, update_path(service),
                         rescheduled(service)};
    }
  }
  return std::nullopt;
}

}  // namespace terrace::node
