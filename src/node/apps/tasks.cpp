#include "node/apps/tasks.h"

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "node/apps/placement.h"
#include "node/apps/render.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kMonitor = std::chrono::seconds(5);  // Docker's default
constexpr Duration kWatch = std::chrono::minutes(5);
constexpr Duration kSchedulingGracePeriod = std::chrono::seconds(30);
constexpr size_t kMaxErrors = 5;

Duration timestamp_at(const Json& object, const char* key) {
  return aws::parse_timestamp(text_at(object, key)).value_or(Duration{0});
}

std::string ports_text(const Json& port) {
  const std::string at = fmt::format("{}/{}", number_at(port, "TargetPort"), text_at(port, "Protocol"));
  const uint64_t published = number_at(port, "PublishedPort");
  return published == 0 ? at : fmt::format("{} -> {}", published, at);
}

// Returns Docker's reason why a task is not running, if any. During an update a task may briefly be pending until its
// predecessor stops, which is no error.
std::string task_error(const Json& task, Duration now) {
  const Json& status = object_at(task, "Status");
  const std::string state = text_at(status, "State");
  const std::string error = text_at(status, "Err");
  if (state == "pending" && now - timestamp_at(task, "CreatedAt") < kSchedulingGracePeriod) return {};
  if (!error.empty()) return error;
  const uint64_t code = number_at(object_at(status, "ContainerStatus"), "ExitCode");
  return state == "failed" ? fmt::format("exit code {}", code) : std::string();
}

// Returns whether a task runs its service's current program. Docker formats the other fields of the two differently.
bool is_of(const Json& task, const Json& service_spec) {
  const Json& mine = object_at(object_at(task, "Spec"), "ContainerSpec");
  const Json& desired = object_at(service_spec, "ContainerSpec");
  return mine.empty() ||
         (text_at(mine, "Image") == text_at(desired, "Image") &&
          list_at(mine, "Command") == list_at(desired, "Command") &&
          list_at(mine, "Args") == list_at(desired, "Args") && list_at(mine, "Env") == list_at(desired, "Env"));
}

// Docker's lists, indexed once for all services.
struct TaskIndex {
  explicit TaskIndex(const DockerView& docker) {
    for (const Json& task : docker.tasks) by_service[text_at(task, "ServiceID")].push_back(&task);
    for (const Json& node : docker.nodes) {
      const std::string instance = instance_of_node(node);
      node_names[text_at(node, "ID")] =
          instance.empty() ? text_at(object_at(node, "Description"), "Hostname") : instance;
    }
  }
  std::map<std::string, std::vector<const Json*>> by_service;
  std::map<std::string, std::string> node_names;  // by id
};

// The tasks of one service, the newest first.
class Tasks {
 public:
  Tasks(const std::string& service, const TaskIndex& index, Duration now) : now_(now), nodes_(index.node_names) {
    if (const auto found = index.by_service.find(service); found != index.by_service.end()) tasks_ = found->second;
    std::sort(tasks_.begin(), tasks_.end(),
              [](const Json* a, const Json* b) { return text_at(*a, "CreatedAt") > text_at(*b, "CreatedAt"); });
  }

  // Returns the newest task of each replica slot, or of each node for a global service.
  std::vector<const Json*> newest() const {
    std::map<std::string, const Json*> places;
    for (const Json* each : tasks_) places.emplace(place(*each), each);
    std::vector<const Json*> found;
    for (const auto& [name, task] : places) found.push_back(task);
    return found;
  }
  static bool is_running(const Json& task) {
    return text_at(task, "DesiredState") == "running" && text_at(object_at(task, "Status"), "State") == "running";
  }
  static bool is_complete(const Json& task) { return text_at(object_at(task, "Status"), "State") == "complete"; }

  std::vector<std::string> errors(const std::string& service) const {
    std::vector<std::string> found;
    for (const Json* each : tasks_) {
      const std::string error = task_error(*each, now_);
      if (error.empty() || found.size() == kMaxErrors) continue;
      const uint64_t slot = number_at(*each, "Slot");
      const auto node = nodes_.find(text_at(*each, "NodeID"));
      found.push_back(
          fmt::format("{}{}{}, {}: {}", service, slot == 0 ? "" : fmt::format(".{}", slot),
                      node == nodes_.end() ? "" : " on " + node->second,
                      aws::iso8601(timestamp_at(object_at(*each, "Status"), "Timestamp")).substr(0, 19) + "Z", error));
    }
    return found;
  }
  // Skips the tasks of earlier versions, which stay in Docker's history.
  std::string newest_error(const Json& spec) const {
    for (const Json* each : tasks_) {
      if (!is_of(*each, spec)) continue;
      const std::string error = task_error(*each, now_);
      if (!error.empty()) return error;
    }
    return {};
  }

 private:
  static std::string place(const Json& task) {
    const uint64_t slot = number_at(task, "Slot");
    return slot == 0 ? text_at(task, "NodeID") : fmt::format("{:08}", slot);
  }
  Duration now_;
  std::vector<const Json*> tasks_;
  const std::map<std::string, std::string>& nodes_;  // names by id
};

void set_phase(ServiceView& view, const Json& service, const Tasks& tasks, Duration now) {
  const Json& spec = object_at(service, "Spec");
  const Json& update = object_at(service, "UpdateStatus");
  const std::string state = text_at(update, "State");
  const std::string restart = text_at(object_at(object_at(spec, "TaskTemplate"), "RestartPolicy"), "Condition");
  const uint64_t monitored = number_at(object_at(spec, "UpdateConfig"), "Monitor");
  const Duration monitor =
      monitored == 0 ? kMonitor : std::chrono::duration_cast<Duration>(std::chrono::nanoseconds(monitored));
  const bool ends_by_design = restart == "none" || restart == "on-failure";
  uint64_t steady = 0, done = 0, lost = 0;
  for (const Json* each : tasks.newest()) {
    const bool is_steady =
        Tasks::is_running(*each) && timestamp_at(object_at(*each, "Status"), "Timestamp") + monitor <= now;
    steady += is_steady ? 1 : 0;
    if (!ends_by_design || should_run(*each)) continue;
    done += Tasks::is_complete(*each) ? 1 : 0;
    const std::string end = text_at(object_at(*each, "Status"), "State");
    lost += end == "failed" || end == "rejected" ? 1 : 0;
  }
  const std::string error = tasks.newest_error(object_at(spec, "TaskTemplate"));
  if (state == "paused" || state.starts_with("rollback")) {
    view.phase = ServicePhase::kFailed;
    view.why = error.empty() ? text_at(update, "Message") : error;
    return;
  }
  if (restart == "none" && lost > 0) {
    view.phase = ServicePhase::kFailed;
    view.why = error;
    return;
  }
  // Docker starts an update shortly after accepting it.
  const bool is_settled = state != "updating" && timestamp_at(service, "UpdatedAt") + monitor <= now;
  if (is_settled && steady + done >= view.desired) {
    view.phase = done > 0 && done >= view.desired ? ServicePhase::kDone : ServicePhase::kRunning;
  } else {
    view.why = error;
  }
}

ServiceView view_of(const std::string& app, const Json& service, const TaskIndex& index, Duration now) {
  const Json& spec = object_at(service, "Spec");
  const Json& labels = object_at(spec, "Labels");
  const Json& replicated = object_at(object_at(spec, "Mode"), "Replicated");
  const Tasks tasks(text_at(service, "ID"), index, now);
  ServiceView view;
  view.name = text_at(spec, "Name");
  if (view.name.starts_with(app + "_")) view.name.erase(0, app.size() + 1);
  const std::string image = text_at(object_at(object_at(spec, "TaskTemplate"), "ContainerSpec"), "Image");
  view.image = image.substr(0, image.find('@'));
  for (const Json& port : list_at(object_at(spec, "EndpointSpec"), "Ports")) view.ports.push_back(ports_text(port));
  view.version = text_at(labels, kVersionLabel);
  view.deploy = text_at(labels, kDeployLabel);
  view.alarm = text_at(labels, "terrace.alarm");
  const Result<Duration, std::string> watch = parse_duration(text_at(labels, "terrace.watch"));
  view.watch = watch.ok() ? *watch : kWatch;
  view.is_global = object_at(spec, "Mode").contains("Global");
  view.desired = number_at(replicated, "Replicas");
  for (const Json* each : tasks.newest()) {
    view.running += Tasks::is_running(*each) ? 1 : 0;
    if (view.is_global && (should_run(*each) || Tasks::is_complete(*each))) ++view.desired;
  }
  view.errors = tasks.errors(view.name);
  set_phase(view, service, tasks, now);
  return view;
}

}  // namespace

std::string to_string(ServicePhase phase) {
  constexpr std::array kWords = {"starting", "running", "done", "failed"};
  return kWords.at(static_cast<size_t>(phase));
}

std::map<std::string, std::vector<ServiceView>> applications_in(const DockerView& docker, Duration now) {
  std::map<std::string, std::vector<ServiceView>> found;
  const TaskIndex index(docker);
  for (const Json& service : docker.services) {
    const Json& labels = object_at(object_at(service, "Spec"), "Labels");
    const std::string app = text_at(labels, kStackLabel);
    // Stacks that were deployed by hand are not managed.
    if (!app.empty() && labels.contains(kDeployLabel)) found[app].push_back(view_of(app, service, index, now));
  }
  for (auto& [app, services] : found) {
    std::sort(services.begin(), services.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  }
  return found;
}

std::vector<std::string> instances_with_tasks(const DockerView& docker) {
  std::set<std::string> busy;
  for (const Json& task : docker.tasks) {
    if (Tasks::is_running(task)) busy.insert(text_at(task, "NodeID"));
  }
  std::set<std::string> instances;
  for (const Json& node : docker.nodes) {
    const std::string instance = instance_of_node(node);
    if (!instance.empty() && busy.contains(text_at(node, "ID"))) instances.insert(instance);
  }
  return {instances.begin(), instances.end()};
}

std::string instance_of_node(const Json& node) {
  return text_at(object_at(object_at(node, "Spec"), "Labels"), "instance");
}

}  // namespace terrace::node
