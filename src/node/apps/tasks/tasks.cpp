#include "node/apps/tasks/tasks.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/labels.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/apps/tasks/slots.h"
#include "node/apps/tasks/task_causes.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/repair/volume_watch.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;
using aws::timestamp_at;

constexpr Duration kMonitor = std::chrono::seconds(5);  // Docker's default
constexpr Duration kWatch = std::chrono::minutes(5);
constexpr Duration kSchedulingGracePeriod = std::chrono::seconds(30);
constexpr size_t kShortIdLength = 12;
constexpr size_t kMaxErrors = 5;
constexpr size_t kEndsOfCrashLoop = 3;
constexpr Duration kShortestWork = std::chrono::seconds(10);  // of a task that completes, with Docker's restart delay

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
  explicit TaskIndex(const DockerView& docker) : awaiting_causes(docker.awaiting_causes) {
    for (const Json& task : docker.tasks) by_service[text_at(task, "ServiceID")].push_back(&task);
    for (const Json& node : docker.nodes) {
      const std::string instance = instance_of_node(node);
      node_names[text_at(node, "ID")] =
          instance.empty() ? text_at(object_at(node, "Description"), "Hostname") : instance;
    }
  }
  const std::set<std::string>& awaiting_causes;
  std::map<std::string, TaskList> by_service;
  std::map<std::string, std::string> node_names;  // by id
};

Duration status_time(const Json& task) {
  return timestamp_at(object_at(task, "Status"), "Timestamp");
}

bool is_job(const Json& service) {
  const Json& mode = object_at(object_at(service, "Spec"), "Mode");
  return mode.contains("ReplicatedJob") || mode.contains("GlobalJob");
}

// Returns whether a task's end counts towards a crash loop. A node's trouble says nothing about the program: a power
// cut never counts, and a failed start, as on a full disk, only while the replica does not run.
bool has_ended_by_itself(const Json& task, const Slot& slot) {
  const std::string error = text_at(object_at(task, "Status"), "Err");
  if (task_state(task) == "rejected" || error.starts_with(kStartError)) return !is_running(*slot.task);
  return has_exited(task) && error != kEndedWithNode;
}

// The tasks of one service, the newest first.
class Tasks {
 public:
  Tasks(const Json& service, const TaskIndex& index, Duration now)
      : service_(service), now_(now), nodes_(index.node_names), awaiting_causes_(index.awaiting_causes) {
    const auto found = index.by_service.find(text_at(service, "ID"));
    if (found != index.by_service.end()) tasks_ = newest_first(found->second);
    // Each update of a job is a new iteration.
    const uint64_t iteration = number_at(object_at(object_at(service, "JobStatus"), "JobIteration"), "Index");
    std::erase_if(tasks_,
                  [&](const Json* task) { return number_at(object_at(*task, "JobIteration"), "Index") != iteration; });
    slots_ = slots_of(tasks_, is_global(service));
  }

  const TaskList& all() const { return tasks_; }
  const std::vector<Slot>& slots() const { return slots_; }

  bool awaits_cause() const {
    return std::ranges::any_of(tasks_,
                               [&](const Json* task) { return awaiting_causes_.contains(text_at(*task, "ID")); });
  }

  uint64_t failures() const {
    return static_cast<uint64_t>(
        std::ranges::count_if(tasks_, [](const Json* task) { return task_state(*task) == "failed"; }));
  }

  // Returns whether the service's last update, or Docker's rollback of it, has created the task.
  bool is_of_update(const Json& task) const {
    const Json& update = object_at(service_, "UpdateStatus");
    return update.contains("StartedAt") && timestamp_at(task, "CreatedAt") >= timestamp_at(update, "StartedAt");
  }

  std::vector<std::string> errors(const std::string& service) const {
    std::vector<std::string> found;
    for (const Json* each : tasks_) {
      const std::string error = error_of(*each);
      if (error.empty() || found.size() == kMaxErrors) continue;
      const uint64_t slot = number_at(*each, "Slot");
      const auto node = nodes_.find(text_at(*each, "NodeID"));
      found.push_back(fmt::format("{}{}{}, {}: {}", service, slot == 0 ? "" : fmt::format(".{}", slot),
                                  node == nodes_.end() ? "" : " on " + node->second,
                                  aws::iso8601(status_time(*each)).substr(0, 19) + "Z", error));
    }
    return found;
  }

  std::string newest_error() const {
    for (const Json* each : tasks_) {
      std::string error = is_current(*each) ? error_of(*each) : "";
      if (!error.empty()) return error;
    }
    return {};
  }

  // Returns the name of the newest task that has exited, or an empty string.
  std::string newest_exited() const {
    for (const Json* each : tasks_) {
      if (!has_exited(*each) || !is_current(*each)) continue;
      const uint64_t slot = number_at(*each, "Slot");
      return fmt::format("{}.{}.{}", name_in_stack(service_),
                         slot == 0 ? text_at(*each, "NodeID") : std::to_string(slot), text_at(*each, "ID"));
    }
    return {};
  }

  std::optional<CrashLoop> crash_loop() const {
    std::optional<CrashLoop> latest;
    for (const Slot& slot : slots_) {
      TaskList crashed = slot.all;
      std::erase_if(crashed, [&](const Json* task) { return !is_current(*task) || !has_crashed(*task, slot); });
      if (crashed.size() < kEndsOfCrashLoop) continue;
      const CrashLoop loop{status_time(*crashed[kEndsOfCrashLoop - 1]), status_time(*crashed[0]),
                           has_exited(*crashed[0])};
      if (!latest || loop.first > latest->first) latest = loop;
    }
    return latest;
  }

 private:
  // A program may exit with 0 after some work, to be started again.
  bool has_crashed(const Json& task, const Slot& slot) const {
    return has_ended_by_itself(task, slot) && !error_of(task).empty();
  }
  bool has_completed_at_once(const Json& task) const {
    const Json& spec = object_at(service_, "Spec");
    const std::string restart = text_at(object_at(object_at(spec, "TaskTemplate"), "RestartPolicy"), "Condition");
    return task_state(task) == "complete" && restart != "none" && restart != "on-failure" && !is_job(service_) &&
           status_time(task) - timestamp_at(task, "CreatedAt") < kShortestWork;
  }
  // The tasks of earlier versions stay in Docker's history.
  bool is_current(const Json& task) const {
    return is_of(task, object_at(object_at(service_, "Spec"), "TaskTemplate")) || is_of_update(task);
  }
  std::string error_of(const Json& task) const {
    if (awaiting_causes_.contains(text_at(task, "ID"))) return {};
    const std::string error = explain_lock(service_, task_error(task, now_));
    return error.empty() && has_completed_at_once(task) ? "it ended at once, with exit code 0" : error;
  }

  const Json& service_;
  Duration now_;
  TaskList tasks_;
  std::vector<Slot> slots_;
  const std::map<std::string, std::string>& nodes_;  // names by id
  const std::set<std::string>& awaiting_causes_;
};

// The slots of a service, counted by their states.
struct TaskCounts {
  uint64_t live = 0;    // running or about to
  uint64_t steady = 0;  // running for the monitor's time, and not being replaced
  uint64_t done = 0;
  uint64_t failed = 0;  // without a successor
  uint64_t broken = 0;  // by the last update: its task has ended next to the old one, or its tasks keep ending
};

TaskCounts count_tasks(const Tasks& tasks, Duration running_since) {
  const auto is_starting = [](const Json* task) { return should_run(*task); };
  const auto has_ended = [&](const Json* task) {
    return tasks.is_of_update(*task) && (has_exited(*task) || task_state(*task) == "rejected");
  };
  TaskCounts counts;
  for (const Slot& slot : tasks.slots()) {
    const Json& task = *slot.task;
    const std::string state = task_state(task);
    if (should_run(task)) {
      ++counts.live;
      const bool is_steady = is_running(task) && status_time(task) <= running_since;
      const bool is_outdated = is_running(task) && std::ranges::any_of(slot.newer, has_ended);
      const auto ends = std::ranges::count_if(
          slot.all, [&](const Json* each) { return tasks.is_of_update(*each) && has_ended_by_itself(*each, slot); });
      const bool is_looping = !is_steady && std::cmp_greater_equal(ends, kEndsOfCrashLoop);
      counts.steady += is_steady && std::ranges::none_of(slot.newer, is_starting) ? 1 : 0;
      counts.broken += is_outdated || is_looping ? 1 : 0;
      continue;
    }
    counts.done += state == "complete" ? 1 : 0;
    counts.failed += text_at(task, "DesiredState") == "shutdown" && (state == "failed" || state == "rejected") ? 1 : 0;
  }
  return counts;
}

void set_phase(ServiceView& view, const Json& service, const Tasks& tasks, Duration now) {
  const Json& spec = object_at(service, "Spec");
  const Json& update = object_at(service, "UpdateStatus");
  const Json& policy = object_at(object_at(spec, "TaskTemplate"), "RestartPolicy");
  const std::string state = is_interrupted(service, tasks.all()) ? "updating" : text_at(update, "State");
  const std::string restart = text_at(policy, "Condition");
  const uint64_t monitored = number_at(object_at(spec, "UpdateConfig"), "Monitor");
  const Duration monitor =
      monitored == 0 ? kMonitor : std::chrono::duration_cast<Duration>(std::chrono::nanoseconds(monitored));
  const bool is_job = node::is_job(service);
  TaskCounts counts = count_tasks(tasks, now - monitor);
  if (!is_job && restart != "none" && restart != "on-failure") counts.done = 0;
  // Docker may start a job's failed task again in spite of its policy.
  if (is_job && counts.done < view.desired && tasks.failures() > number_at(policy, "MaxAttempts") * view.desired)
    ++counts.failed;
  view.has_ended_tasks = is_job || counts.done > 0 || (restart == "none" && counts.live < view.desired);
  const std::string error = tasks.newest_error();
  // Docker starts an update shortly after accepting it.
  const Duration age = now - timestamp_at(service, "UpdatedAt");
  const bool is_settled = state != "updating" && age >= monitor;
  const auto fail = [&](const std::string& otherwise) {
    view.phase = ServicePhase::kFailed;
    view.why = error.empty() ? otherwise : error;
  };
  if (state == "paused" || state.starts_with("rollback")) return fail(text_at(update, "Message"));
  // With failure_action: continue, Docker calls such an update completed.
  if (is_settled && counts.broken > 0) return fail("its new task ended");
  if (is_settled && counts.failed > 0 && (restart == "none" || number_at(policy, "MaxAttempts") > 0))
    return fail("its task failed");
  if (restart == "none" && !is_job && !view.is_global && is_settled && age >= kSchedulingGracePeriod &&
      counts.live + counts.done < view.desired)
    return fail("its task ended with its node, and restart: \"no\" starts no other. Deploy the application again");
  if (is_settled && (is_job ? 0 : counts.steady) + counts.done >= view.desired) {
    view.phase = counts.done > 0 && counts.done >= view.desired ? ServicePhase::kDone : ServicePhase::kRunning;
  } else if (view.is_global && tasks.slots().empty() && is_settled) {
    view.why = "no node meets its constraints";
  } else {
    view.why = error;
  }
}

ServiceView view_of(const Json& service, const TaskIndex& index, Duration now) {
  const Json& spec = object_at(service, "Spec");
  const Json& labels = object_at(spec, "Labels");
  const Json& mode = object_at(spec, "Mode");
  const Tasks tasks(service, index, now);
  ServiceView view;
  view.name = name_in_stack(service);
  const std::string image = image_of(service);
  const size_t at = std::min(image.find('@'), image.size());
  view.image = image.substr(0, at);
  view.digest = image.substr(std::min(at + 1, image.size()));
  for (const Json& port : list_at(object_at(spec, "EndpointSpec"), "Ports")) {
    if (!is_lock(service, port)) view.ports.push_back(ports_text(port));
  }
  const std::string redirects = labels.contains(compose::kHttpsLabel) ? text_at(labels, compose::kRedirectLabel) : "";
  for (const std::string& entry : split(text_at(labels, compose::kHttpsLabel) + "," + redirects, ',')) {
    if (!entry.empty()) view.hosts.push_back(entry.substr(0, entry.find(':')));
  }
  view.version = text_at(labels, kVersionLabel);
  view.deploy = text_at(labels, kDeployLabel);
  view.alarm = text_at(labels, compose::kAlarmLabel);
  const Result<Duration> watch = parse_duration(text_at(labels, compose::kWatchLabel));
  if (!view.alarm.empty()) view.watch = watch.ok() ? *watch : kWatch;
  view.schedule = text_at(labels, compose::kScheduleLabel);
  const Result<Duration> timeout = parse_duration(text_at(labels, compose::kTimeoutLabel));
  view.timeout = timeout.ok() ? *timeout : kRunTimeout;
  view.is_global = is_global(service);
  view.has_volumes = !data_mounts(object_at(spec, "TaskTemplate")).empty();
  view.desired = chosen_replicas(service) + number_at(object_at(mode, "ReplicatedJob"), "TotalCompletions");
  for (const Slot& slot : tasks.slots()) {
    const Json* each = slot.task;
    const auto node = index.node_names.find(text_at(*each, "NodeID"));
    const std::string container = text_at(object_at(object_at(*each, "Status"), "ContainerStatus"), "ContainerID");
    if (is_running(*each) && node != index.node_names.end() && !container.empty())
      view.containers.emplace(node->second, container.substr(0, kShortIdLength));
    view.running += is_running(*each) ? 1 : 0;
    if (is_running(*each)) view.started = std::max(view.started, status_time(*each));
    const bool counts = should_run(*each) || task_state(*each) == "complete" ||
                        (mode.contains("GlobalJob") && task_state(*each) == "failed");
    if (view.is_global && counts) ++view.desired;
  }
  if (view.is_global) view.desired = std::max<uint64_t>(view.desired, 1);
  if (is_moving(service)) view.running = std::min(view.running, view.desired);
  view.errors = tasks.errors(view.name);
  view.last_error = tasks.newest_error();
  view.crash_loop = tasks.crash_loop();
  const Json& check =
      list_at(object_at(object_at(object_at(spec, "TaskTemplate"), "ContainerSpec"), "Healthcheck"), "Test");
  view.has_health_check = !check.empty() && check[0] != "NONE";
  view.phase = labels.contains(kIdleLabel) ? ServicePhase::kIdle : ServicePhase::kStarting;
  if (view.phase != ServicePhase::kIdle) set_phase(view, service, tasks, now);
  if (view.phase != ServicePhase::kStarting && view.phase != ServicePhase::kFailed) return view;
  view.failed_task = tasks.newest_exited();
  if (tasks.awaits_cause()) {  // a failure is recorded once, with its cause
    view.phase = ServicePhase::kStarting;
    view.why.clear();
  }
  return view;
}

}  // namespace

std::map<std::string, std::vector<ServiceView>> applications_in(const DockerView& docker, Duration now) {
  std::map<std::string, std::vector<ServiceView>> found;
  const TaskIndex index(docker);
  for (const Json& service : docker.services) {
    const Json& labels = spec_labels(service);
    const std::string app = text_at(labels, kStackLabel);
    // Stacks that were deployed by hand are not managed.
    if (!app.empty() && labels.contains(kDeployLabel)) found[app].push_back(view_of(service, index, now));
  }
  for (auto& [app, services] : found) {
    std::sort(services.begin(), services.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  }
  return found;
}

std::vector<std::string> instances_with_tasks(const DockerView& docker) {
  std::set<std::string> busy;
  for (const Json& task : docker.tasks) {
    if (is_running(task)) busy.insert(text_at(task, "NodeID"));
  }
  std::set<std::string> instances;
  for (const Json& node : docker.nodes) {
    const std::string instance = instance_of_node(node);
    if (!instance.empty() && busy.contains(text_at(node, "ID"))) instances.insert(instance);
  }
  return {instances.begin(), instances.end()};
}

std::optional<std::set<std::string>> prepared_instances(const DockerView& docker) {
  std::vector<const Json*> global;
  for (const Json& service : docker.services) {
    if (is_global(service) && !is_job(service)) global.push_back(&service);
  }
  if (global.empty()) return std::nullopt;
  std::set<std::string> running;                          // services
  std::set<std::pair<std::string, std::string>> started;  // services and nodes
  for (const Json& task : docker.tasks) {
    const std::string service = text_at(task, "ServiceID");
    if (is_running(task)) running.insert(service);
    if (is_running(task) || has_exited(task)) started.emplace(service, text_at(task, "NodeID"));
  }
  std::erase_if(global, [&](const Json* service) { return !running.contains(text_at(*service, "ID")); });
  if (global.empty()) return std::nullopt;
  std::set<std::string> prepared;
  for (const Json& node : docker.nodes) {
    const auto is_missing = [&](const Json* service) {
      return allows(*service, node) && !started.contains({text_at(*service, "ID"), text_at(node, "ID")});
    };
    if (is_schedulable(node) && std::ranges::none_of(global, is_missing)) prepared.insert(instance_of_node(node));
  }
  return prepared;
}

const Json& spec_labels(const Json& object) {
  return object_at(object_at(object, "Spec"), "Labels");
}

std::string name_in_stack(const Json& service) {
  const std::string name = text_at(object_at(service, "Spec"), "Name");
  const std::string prefix = text_at(spec_labels(service), kStackLabel) + "_";
  return name.starts_with(prefix) ? name.substr(prefix.size()) : name;
}

std::string image_of(const Json& service) {
  return text_at(object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "ContainerSpec"), "Image");
}

std::string update_path(const Json& service) {
  return fmt::format("/services/{}/update?version={}&registryAuthFrom=spec", text_at(service, "ID"),
                     number_at(object_at(service, "Version"), "Index"));
}

std::map<std::string, std::string> instances_by_node(const Json& nodes) {
  std::map<std::string, std::string> instances;
  for (const Json& node : nodes) {
    if (!instance_of_node(node).empty()) instances[text_at(node, "ID")] = instance_of_node(node);
  }
  return instances;
}

std::string instance_of_node(const Json& node) {
  return text_at(spec_labels(node), "instance");
}

}  // namespace terrace::node
