#include "node/apps/runs/run_services.h"

#include <algorithm>
#include <set>

#include "app/versions/defaults.h"
#include "docker/fields.h"
#include "docker/labels.h"
#include "docker/task_input.h"
#include "node/apps/runs/unfinished_runs.h"
#include "node/apps/tasks/preparation.h"
#include "node/apps/tasks/task_causes.h"
#include "node/apps/tasks/tickets.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr int kStartFailed = 128;  // Docker's own code for a container that it could not start, as on a full disk
constexpr uint64_t kLongestGraceNanoseconds = 300'000'000'000;  // nothing but its end lets a cancel succeed
constexpr int kKilled = 137;                                    // the exit code after SIGKILL, as for lack of memory

// Its service's names must lead a run to that service, and not to itself. See app/versions/defaults.h.
void drop_own_names(const Service& service, Json& task) {
  std::set<std::string> names = {service.name, service.full_name, "tasks." + service.name};
  for (const Json& network : list_at(task, "Networks")) {
    for (const std::string& alias : strings_at(network, "Aliases")) names.insert(alias);
  }
  if (list_at(task["ContainerSpec"], "Hosts").empty()) return;
  std::erase_if(task["ContainerSpec"]["Hosts"].get_ref<Json::array_t&>(), [&](const Json& entry) {
    return std::ranges::any_of(names, [&](const std::string& name) { return entry == kOwnAddress + (" " + name); });
  });
}

void read_run_task(const SwarmTask& task, RunTask& run) {
  const TaskState state = task.state;
  run.preparation = preparation_of(task);
  run.error = task.error;
  if (run.error.starts_with("task: non-zero exit")) run.error.clear();  // says no more than the exit code
  if (state == TaskState::kComplete || state == TaskState::kFailed || state == TaskState::kRejected) {
    run.state = RunTask::State::kEnded;
    const auto code = static_cast<int>(task.exit_code);
    const bool has_started = code != kStartFailed || !run.error.starts_with(kStartError);
    if (state == TaskState::kComplete || (code != 0 && has_started)) run.exit_code = code;
  } else if (!task.should_run() || state == TaskState::kShutdown || state == TaskState::kOrphaned) {
    run.state = RunTask::State::kLost;
  } else if (state == TaskState::kRunning) {
    run.state = RunTask::State::kRunning;
  }
}

}  // namespace

Json run_spec(const Run& run, const Service& service) {
  Json task = service.task_template();
  task["RestartPolicy"] = {{"Condition", "none"}};
  drop_own_names(service, task);
  if (task.contains("Networks")) {
    for (Json& network : task["Networks"]) network.erase("Aliases");
  }
  Json& container = task["ContainerSpec"];
  container["Healthcheck"] = {{"Test", Json::array({"NONE"})}};
  if (!list_at(container, "Mounts").empty())
    std::erase_if(container["Mounts"].get_ref<Json::array_t&>(),
                  [](const Json& mount) { return text_at(mount, "Target") == kProbeMount; });
  container["Labels"][kRunLabel] = run.id;
  if (number_at(container, "StopGracePeriod") > kLongestGraceNanoseconds)
    container["StopGracePeriod"] = kLongestGraceNanoseconds;
  if (const std::vector<std::string> entrypoint = without_input_wait(run.entrypoint); !entrypoint.empty()) {
    container["Command"] = entrypoint;
    container.erase("Args");  // as in `docker compose run`
  }
  if (has_input_wait(run.entrypoint)) container["Command"] = with_input_wait(strings_at(container, "Command"));
  if (!run.command.empty()) container["Args"] = run.command;
  if (run.delivers_output) {
    container.erase("TTY");  // a terminal merges the streams, and changes the line ends
    task["LogDriver"] = {{"Name", "local"}, {"Options", output_log_options()}};
  }
  Json labels{{kRunLabel, run.id}};
  if (service.labels.contains(kRegistryErrorLabel))
    labels[kRegistryErrorLabel] = label_text(service.labels, kRegistryErrorLabel);
  return {{"Name", run.name()},
          {"Labels", std::move(labels)},
          {"TaskTemplate", std::move(task)},
          {"Mode", {{"Replicated", {{"Replicas", 1}}}}},
          {"EndpointSpec", {{"Mode", "dnsrr"}}}};
}

void add_input_mounts(Json& spec) {
  Json& mounts = spec["TaskTemplate"]["ContainerSpec"]["Mounts"];
  mounts.push_back(Json{{"Type", "bind"}, {"Source", kProbeFolder}, {"Target", kProbeMount}, {"ReadOnly", true}});
  Json volume{{"Type", "volume"}, {"Target", kInputMount}};
  volume["VolumeOptions"]["NoCopy"] = true;
  volume["VolumeOptions"]["Labels"][kInputVolumeLabel] = "true";
  mounts.push_back(std::move(volume));
}

// Docker mounts /proc over whatever the image has there.
Json pull_container(const std::string& image) {
  return {{"Image", image},
          {"Command", Json::array({"/proc/terrace-pulls-this-image"})},
          {"Init", false},
          {"CapabilityDrop", Json::array({"ALL"})}};
}

std::map<std::string, RunTask> run_tasks(const DockerView& docker) {
  std::map<std::string, RunTask> runs;
  std::map<std::string, RunTask*> by_id;
  for (const Service& service : docker.services) {
    if (!service.labels.contains(kRunLabel)) continue;
    RunTask& run = runs[service.full_name];
    run.image = service.task.image;
    run.is_stopped = service.replicas == 0;
    if (run.is_stopped) run.state = RunTask::State::kLost;
    by_id[service.id] = &run;
  }
  if (runs.empty()) return runs;
  for (const std::string& name : live_runs(docker)) runs.at(name).is_live = true;
  std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  for (const SwarmTask& task : docker.tasks) {
    const auto run = by_id.find(task.service_id);
    if (run == by_id.end()) continue;
    run->second->instance = instances[task.node_id];
    read_run_task(task, *run->second);
    if (run->second->exit_code == kKilled && docker.awaiting_causes.contains(task.id))
      run->second->state = RunTask::State::kRunning;
  }
  return runs;
}

}  // namespace terrace::node
