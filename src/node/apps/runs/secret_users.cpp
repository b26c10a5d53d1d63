#include "node/apps/runs/secret_users.h"

#include <algorithm>

#include "compose/files.h"
#include "node/apps/runs/run_services.h"

namespace terrace::node {

bool has_secret_version(const DockerView& docker, const std::string& app, const std::string& version) {
  // render() puts the secret's key in the Compose file between these two.
  const std::string prefix = app + "_";
  const std::string suffix = "_" + short_hash(version);
  const auto has_it = [&](const TaskSpec& spec) {
    return std::ranges::any_of(
        spec.secrets, [&](const std::string& name) { return name.starts_with(prefix) && name.ends_with(suffix); });
  };
  const std::map<std::string, RunTask> runs = run_tasks(docker);
  for (const Service& service : docker.services) {
    // The service of a run stays for an hour, and starts no second task.
    const auto run = runs.find(service.full_name);
    if (run != runs.end() && run->second.state != RunTask::State::kWaiting) continue;
    const bool may_roll_back = service.update.state == UpdateState::kUpdating;
    if (has_it(service.task) || (may_roll_back && has_it(service.previous_task))) return true;
  }
  return std::ranges::any_of(docker.tasks,
                             [&](const SwarmTask& task) { return has_it(task.spec) && task.may_still_run(); });
}

}  // namespace terrace::node
