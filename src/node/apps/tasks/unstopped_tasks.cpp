#include "node/apps/tasks/unstopped_tasks.h"

#include <algorithm>

#include <fmt/format.h>

#include "docker/labels.h"
#include "node/proxy/routes.h"

namespace terrace::node {

std::map<std::string, std::string> apps_with_unstopped_tasks(const DockerView& docker, const WorkerReports& reports,
                                                             const std::optional<std::set<std::string>>& registered,
                                                             Duration now) {
  constexpr Duration kUsualSignalTime = std::chrono::seconds(30);
  const auto has_ended = [&](const SwarmNode& down) {
    // An instance that has joined again has ended the tasks of its earlier node.
    const auto is_successor = [&](const SwarmNode& each) { return each.is_up() && each.instance == down.instance; };
    return (registered && !registered->contains(down.instance)) || std::ranges::any_of(docker.nodes, is_successor);
  };
  std::map<std::string, std::string> apps;
  for (const SwarmTask& task : docker.tasks) {
    if (task.state != TaskState::kRunning || task.should_run()) continue;
    const std::string app = label_text(task.spec.labels, kStackLabel);
    if (std::ranges::count(task.addresses, proxy_network(app), &TaskAddress::network) == 0) continue;
    const auto node = std::ranges::find(docker.nodes, task.node_id, &SwarmNode::id);
    if (node == docker.nodes.end() || (!node->is_up() && has_ended(*node))) continue;
    const auto report = reports.find(node->instance);
    if (report != reports.end() && report->second.signalled.contains(task.id)) continue;
    std::string& notice = apps[app];
    if (now - task.updated >= kUsualSignalTime)
      notice =
          fmt::format("Docker on {0} has not stopped an old task. If it hangs, run \"terrace autorepair replace {0}\"",
                      node->display_name());
  }
  return apps;
}

}  // namespace terrace::node
