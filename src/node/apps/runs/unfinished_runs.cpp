#include "node/apps/runs/unfinished_runs.h"

#include <algorithm>
#include <map>

#include "docker/labels.h"

namespace terrace::node {

std::set<std::string> live_runs(const docker::DockerView& docker) {
  std::map<std::string, std::string> names;  // by the ID of the service
  for (const docker::Service& service : docker.services) {
    if (service.labels.contains(docker::kRunLabel)) names[service.id] = service.full_name;
  }
  const std::set<std::string> ready = docker::ready_node_ids(docker.nodes);
  std::set<std::string> live;
  for (const docker::SwarmTask& task : docker.tasks) {
    if (names.contains(task.service_id) && task.may_still_run() &&
        (task.node_id.empty() || ready.contains(task.node_id)))
      live.insert(names.at(task.service_id));
  }
  return live;
}

std::vector<const Run*> unfinished_runs(const RunBook& book, const docker::DockerView& docker) {
  const std::set<std::string> live = live_runs(docker);
  std::vector<const Run*> runs;
  for (const Run& run : book.runs) {
    if (run.kind != RunKind::kData && (run.is_active() || live.contains(run.name()))) runs.push_back(&run);
  }
  return runs;
}

bool has_active_migration(const RunBook& book, const std::string& app) {
  return std::ranges::any_of(
      book.runs, [&](const Run& run) { return run.app == app && run.kind == RunKind::kMigration && run.is_active(); });
}

}  // namespace terrace::node
