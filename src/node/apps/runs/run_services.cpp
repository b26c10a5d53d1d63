#include "node/apps/runs/run_services.h"

#include "base/json_fields.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/apps/tasks/task_causes.h"
#include "node/apps/tasks/volumes.h"
#include "node/swarm/departures.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr int kStartFailed = 128;  // Docker's own code for a container that it could not start, as on a full disk
constexpr int kKilled = 137;       // the exit code after SIGKILL, as for lack of memory

void read_run_task(const Json& task, RunTask& run) {
  const Json& status = object_at(task, "Status");
  const Json& container = object_at(status, "ContainerStatus");
  const std::string state = text_at(status, "State");
  run.error = text_at(status, "Err");
  if (run.error.starts_with("task: non-zero exit")) run.error.clear();  // says no more than the exit code
  if (state == "complete" || state == "failed" || state == "rejected") {
    run.state = RunTask::State::kEnded;
    const auto code = static_cast<int>(number_at(container, "ExitCode"));
    const bool has_started = code != kStartFailed || !run.error.starts_with(kStartError);
    if (state == "complete" || (code != 0 && has_started)) run.exit_code = code;
  } else if (!should_run(task) || state == "shutdown" || state == "orphaned") {
    run.state = RunTask::State::kLost;
  } else if (state == "running") {
    run.state = RunTask::State::kRunning;
  }
}

}  // namespace

Json run_spec(const Run& run, const Json& service) {
  const Json& original = object_at(service, "Spec");
  Json task = object_at(original, "TaskTemplate");
  task["RestartPolicy"] = {{"Condition", "none"}};
  if (task.contains("Networks")) {
    for (Json& network : task["Networks"]) network.erase("Aliases");
  }
  Json& container = task["ContainerSpec"];
  container["Healthcheck"] = {{"Test", Json::array({"NONE"})}};
  container["Labels"][kRunLabel] = run.id;
  if (!run.command.empty()) container["Args"] = run.command;
  Json labels{{kRunLabel, run.id}};
  // Such a service has no tasks of its own, so the ledger of volumes follows its runs.
  if (object_at(original, "Labels").contains(kIdleLabel)) labels[kRunOfLabel] = text_at(service, "ID");
  if (spec_labels(service).contains(kRegistryErrorLabel))
    labels[kRegistryErrorLabel] = text_at(spec_labels(service), kRegistryErrorLabel);
  return {{"Name", run.name()},
          {"Labels", std::move(labels)},
          {"TaskTemplate", std::move(task)},
          {"Mode", {{"Replicated", {{"Replicas", 1}}}}},
          {"EndpointSpec", {{"Mode", "dnsrr"}}}};
}

std::map<std::string, RunTask> run_tasks(const DockerView& docker) {
  std::map<std::string, RunTask> runs;
  std::map<std::string, RunTask*> by_id;
  for (const Json& service : docker.services) {
    const Json& spec = object_at(service, "Spec");
    if (!object_at(spec, "Labels").contains(kRunLabel)) continue;
    RunTask& run = runs[text_at(spec, "Name")];
    run.is_stopped = number_at(object_at(object_at(spec, "Mode"), "Replicated"), "Replicas") == 0;
    if (run.is_stopped) run.state = RunTask::State::kLost;
    by_id[text_at(service, "ID")] = &run;
  }
  if (runs.empty()) return runs;
  std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  for (const Json& task : docker.tasks) {
    const auto run = by_id.find(text_at(task, "ServiceID"));
    if (run == by_id.end()) continue;
    run->second->instance = instances[text_at(task, "NodeID")];
    read_run_task(task, *run->second);
    if (run->second->exit_code == kKilled && docker.awaiting_causes.contains(text_at(task, "ID")))
      run->second->state = RunTask::State::kRunning;
  }
  return runs;
}

}  // namespace terrace::node
