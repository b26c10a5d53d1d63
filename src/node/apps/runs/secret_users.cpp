#include "node/apps/runs/secret_users.h"

#include <algorithm>

#include "base/json_fields.h"
#include "compose/files.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/tasks/placement.h"

namespace terrace::node {

bool has_secret_version(const DockerView& docker, const std::string& app, const std::string& version) {
  // render() puts the secret's key in the Compose file between these two.
  const std::string prefix = app + "_";
  const std::string suffix = "_" + short_hash(version);
  const auto has_it = [&](const nlohmann::json& task_spec) {
    const nlohmann::json& secrets = list_at(object_at(task_spec, "ContainerSpec"), "Secrets");
    return std::any_of(secrets.begin(), secrets.end(), [&](const nlohmann::json& secret) {
      const std::string name = text_at(secret, "SecretName");
      return name.starts_with(prefix) && name.ends_with(suffix);
    });
  };
  const std::map<std::string, RunTask> runs = run_tasks(docker);
  for (const nlohmann::json& service : docker.services) {
    const nlohmann::json& spec = object_at(service, "Spec");
    // The service of a run stays for an hour, and starts no second task.
    const auto run = runs.find(text_at(spec, "Name"));
    if (run != runs.end() && run->second.state != RunTask::State::kWaiting) continue;
    const bool may_roll_back = text_at(object_at(service, "UpdateStatus"), "State") == "updating";
    if (has_it(object_at(spec, "TaskTemplate")) ||
        (may_roll_back && has_it(object_at(object_at(service, "PreviousSpec"), "TaskTemplate"))))
      return true;
  }
  return std::any_of(docker.tasks.begin(), docker.tasks.end(), [&](const nlohmann::json& task) {
    return has_it(object_at(task, "Spec")) && may_still_run(task);
  });
}

}  // namespace terrace::node
