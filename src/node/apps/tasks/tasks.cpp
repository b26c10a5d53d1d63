#include "node/apps/tasks/tasks.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "app/public_hosts.h"
#include "aws/timestamp.h"
#include "base/duration.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/labels.h"
#include "docker/labels.h"
#include "docker/placement.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/endings.h"
#include "node/apps/tasks/slots.h"
#include "node/apps/tasks/start_watch.h"
#include "node/apps/tasks/volume_lock.h"

namespace terrace::node {

namespace {

constexpr Duration kMonitor = std::chrono::seconds(5);  // Docker's default
constexpr Duration kUpdateAcceptTime = std::chrono::seconds(1);
constexpr Duration kWatch = std::chrono::minutes(5);
constexpr Duration kSchedulingGracePeriod = std::chrono::seconds(30);
constexpr size_t kShortIdLength = 12;
constexpr size_t kMaxErrors = 5;
constexpr size_t kEndsOfCrashLoop = 3;
constexpr Duration kShortestWork = std::chrono::seconds(10);  // of a task that completes, with Docker's restart delay

std::string ports_text(const ServicePort& port) {
  const std::string at = fmt::format("{}/{}", port.target, port.protocol);
  const uint64_t published = port.published;
  return published == 0 ? at : fmt::format("{} -> {}", published, at);
}

// Returns Docker's reason why a task is not running, if any. During an update a task may briefly be pending until its
// predecessor stops, which is no error.
std::string task_error(const SwarmTask& task, Duration now) {
  if (task.state == TaskState::kPending && now - task.created < kSchedulingGracePeriod) return {};
  if (!task.error.empty()) return task.error;
  return task.state == TaskState::kFailed ? fmt::format("exit code {}", task.exit_code) : std::string();
}

// Returns whether a task runs its service's current program. Docker formats the other fields of the two differently.
bool is_of(const SwarmTask& task, const TaskSpec& desired) {
  const TaskSpec& mine = task.spec;
  return !mine.has_container || (mine.image == desired.image && mine.command == desired.command &&
                                 mine.arguments == desired.arguments && mine.environment == desired.environment);
}

// Docker's lists, indexed once for all services.
struct TaskIndex {
  explicit TaskIndex(const DockerView& docker) : awaiting_causes(docker.awaiting_causes) {
    for (const SwarmTask& task : docker.tasks) by_service[task.service_id].push_back(&task);
    for (const SwarmNode& node : docker.nodes) node_names[node.id] = node.display_name();
  }
  const std::set<std::string>& awaiting_causes;
  std::map<std::string, TaskList> by_service;
  std::map<std::string, std::string> node_names;  // by id
};

// Returns whether a task's end counts towards a crash loop. A node's trouble says nothing about the program: a power
// cut never counts, and a failed start, as on a full disk, only while the replica does not run.
bool has_ended_by_itself(const SwarmTask& task, const Slot& slot) {
  if (has_not_run(task)) return !slot.task->is_running();
  return task.has_exited() && !task.is_ended_by_reboot;
}

// The tasks of one service, the newest first.
class Tasks {
 public:
  Tasks(const Service& service, const TaskIndex& index, Duration now)
      : service_(service), now_(now), nodes_(index.node_names), awaiting_causes_(index.awaiting_causes) {
    const auto found = index.by_service.find(service.id);
    if (found != index.by_service.end()) tasks_ = newest_first(found->second);
    // Each update of a job is a new iteration.
    std::erase_if(tasks_, [&](const SwarmTask* task) { return task->job_iteration != service.job_iteration; });
    slots_ = slots_of(tasks_, service.is_global());
  }

  const TaskList& all() const { return tasks_; }
  const std::vector<Slot>& slots() const { return slots_; }

  bool awaits_cause() const {
    return std::ranges::any_of(tasks_, [&](const SwarmTask* task) { return awaiting_causes_.contains(task->id); });
  }

  uint64_t failures() const {
    return static_cast<uint64_t>(
        std::ranges::count_if(tasks_, [](const SwarmTask* task) { return task->state == TaskState::kFailed; }));
  }

  // Returns whether the service's last update, or Docker's rollback of it, has created the task.
  bool is_of_update(const SwarmTask& task) const {
    return service_.update.started && task.created >= *service_.update.started;
  }

  std::vector<std::string> errors(const std::string& service) const {
    std::vector<std::string> found;
    for (const SwarmTask* each : tasks_) {
      const std::string error = error_of(*each);
      if (error.empty() || found.size() == kMaxErrors) continue;
      const uint64_t slot = each->slot;
      const auto node = nodes_.find(each->node_id);
      found.push_back(fmt::format("{}{}{}, {}: {}", service, slot == 0 ? "" : fmt::format(".{}", slot),
                                  node == nodes_.end() ? "" : " on " + node->second,
                                  aws::iso8601(each->status_time).substr(0, 19) + "Z", error));
    }
    return found;
  }

  std::string newest_error() const {
    for (const SwarmTask* each : tasks_) {
      std::string error = is_current(*each) ? error_of(*each) : "";
      if (!error.empty()) return error;
    }
    return {};
  }

  // Returns the name of the newest task that has exited, or an empty string.
  std::string newest_exited() const {
    for (const SwarmTask* each : tasks_) {
      if (!each->has_exited() || !is_current(*each)) continue;
      const uint64_t slot = each->slot;
      return fmt::format("{}.{}.{}", service_.name, slot == 0 ? each->node_id : std::to_string(slot), each->id);
    }
    return {};
  }

  bool has_crashed_in_update() const {
    return std::ranges::any_of(slots_, [&](const Slot& slot) {
      return std::ranges::any_of(
          slot.all, [&](const SwarmTask* task) { return is_of_update(*task) && has_crashed(*task, slot); });
    });
  }

  // See ServiceView::tried.
  std::optional<Duration> first_try() const {
    std::optional<Duration> first;
    for (const SwarmTask* task : tasks_) {
      if (is_current(*task) && task->has_exited()) return Duration{0};
      if (task->should_run() && task->state == TaskState::kStarting) first = task->status_time;
    }
    return first;
  }

  // Returns whether a task has exited with 0, and Docker was not seen to stop it.
  bool has_completed() const {
    return std::ranges::any_of(tasks_, [&](const SwarmTask* task) {
      return task->state == TaskState::kComplete && is_current(*task) && task->ender == Ender::kItself;
    });
  }

  std::optional<CrashLoop> crash_loop() const {
    std::optional<CrashLoop> latest;
    for (const Slot& slot : slots_) {
      TaskList crashed = slot.all;
      std::erase_if(crashed, [&](const SwarmTask* task) { return !is_current(*task) || !has_crashed(*task, slot); });
      if (crashed.size() < kEndsOfCrashLoop) continue;
      const CrashLoop loop{crashed[kEndsOfCrashLoop - 1]->status_time, crashed[0]->status_time,
                           crashed[0]->has_exited()};
      if (!latest || loop.first > latest->first) latest = loop;
    }
    return latest;
  }

 private:
  // A program may exit with 0 after some work, to be started again.
  bool has_crashed(const SwarmTask& task, const Slot& slot) const {
    return has_ended_by_itself(task, slot) && !error_of(task).empty();
  }
  bool has_completed_at_once(const SwarmTask& task) const {
    return task.state == TaskState::kComplete && is_never_done(service_) &&
           task.status_time - task.created < kShortestWork;
  }
  // The tasks of earlier versions stay in Docker's history.
  bool is_current(const SwarmTask& task) const { return is_of(task, service_.task) || is_of_update(task); }
  std::string error_of(const SwarmTask& task) const {
    if (awaiting_causes_.contains(task.id)) return {};
    const std::string error = explain_lock(service_, task_error(task, now_));
    return error.empty() && has_completed_at_once(task) ? "it ended at once, with exit code 0" : error;
  }

  const Service& service_;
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
  uint64_t stopped = 0;
  uint64_t undecided = 0;
  uint64_t broken = 0;  // by the last update: its task has ended next to the old one, or its tasks keep ending
};

TaskCounts count_tasks(const Service& service, const Tasks& tasks, Duration running_since) {
  const auto is_starting = [](const SwarmTask* task) { return task->should_run(); };
  const auto has_ended = [&](const SwarmTask* task) {
    return tasks.is_of_update(*task) && (task->has_exited() || task->state == TaskState::kRejected);
  };
  TaskCounts counts;
  for (const Slot& slot : tasks.slots()) {
    const SwarmTask& task = *slot.task;
    if (task.should_run()) {
      ++counts.live;
      const bool is_steady = task.is_running() && task.status_time <= running_since;
      const bool is_outdated = task.is_running() && std::ranges::any_of(slot.newer, has_ended);
      const auto ends = std::ranges::count_if(slot.all, [&](const SwarmTask* each) {
        return tasks.is_of_update(*each) && has_ended_by_itself(*each, slot);
      });
      const bool is_looping = !is_steady && std::cmp_greater_equal(ends, kEndsOfCrashLoop);
      counts.steady += is_steady && std::ranges::none_of(slot.newer, is_starting) ? 1 : 0;
      counts.broken += is_outdated || is_looping ? 1 : 0;
      continue;
    }
    const Ending ending = ending_of(service, slot);
    counts.done += ending == Ending::kDone ? 1 : 0;
    counts.failed += ending == Ending::kFailed ? 1 : 0;
    counts.stopped += ending == Ending::kStopped ? 1 : 0;
    counts.undecided += ending == Ending::kUndecided ? 1 : 0;
  }
  return counts;
}

// Returns whether no task is missing, young or about to stop.
bool has_only_steady_tasks(const Service& service, const Tasks& tasks, const TaskCounts& counts) {
  const auto left = std::ranges::count_if(tasks.all(), &SwarmTask::may_still_run);
  return service.replicas > 0 && counts.steady == service.replicas && std::cmp_equal(left, service.replicas);
}

void set_phase(ServiceView& view, const Service& service, const Tasks& tasks, Duration now) {
  const UpdateState state = is_interrupted(service, tasks.all()) ? UpdateState::kUpdating : service.update.state;
  const RestartCondition restart = service.task.restart;
  const Duration monitor = service.update.monitor == Duration{0} ? kMonitor : service.update.monitor;
  const bool is_job = service.is_job();
  TaskCounts counts = count_tasks(service, tasks, now - monitor);
  // Docker may start a job's failed task again in spite of its policy.
  if (is_job && counts.done < view.desired && tasks.failures() > service.task.max_attempts * view.desired)
    ++counts.failed;
  view.has_ended_tasks =
      is_job || counts.done + counts.undecided > 0 ||
      ((restart == RestartCondition::kNone || service.task.max_attempts > 0) && counts.live < view.desired);
  if (counts.undecided > 0) return;
  const std::string error = tasks.newest_error();
  // Docker starts an update shortly after accepting it.
  const Duration age = now - service.updated;
  const bool is_settled = state != UpdateState::kUpdating && age >= monitor;
  const auto fail = [&](const std::string& otherwise) {
    view.phase = ServicePhase::kFailed;
    view.why = error.empty() ? otherwise : error;
  };
  if (state == UpdateState::kPaused || state == UpdateState::kRollback) return fail(service.update.message);
  // With failure_action: continue, Docker calls such an update completed.
  if (is_settled && counts.broken > 0) return fail("its new task ended");
  if (is_settled && counts.failed > 0 && (restart == RestartCondition::kNone || service.task.max_attempts > 0))
    return fail("its task failed");
  if (restart == RestartCondition::kNone && !is_job && !view.is_global && is_settled && age >= kSchedulingGracePeriod &&
      counts.live + counts.done < view.desired && !service.labels.contains(kSupervisedLabel))
    return fail("its task ended with its node, and restart: \"no\" starts no other. Deploy the application again");
  const bool runs_on = service.keeps_tasks && state != UpdateState::kUpdating && age >= kUpdateAcceptTime &&
                       counts.broken == 0 && has_only_steady_tasks(service, tasks, counts);
  if (runs_on || (is_settled && (is_job ? 0 : counts.steady) + counts.done >= view.desired)) {
    view.phase = counts.done > 0 && counts.done >= view.desired ? ServicePhase::kDone : ServicePhase::kRunning;
  } else if (view.is_global && tasks.slots().empty() && is_settled) {
    view.why = "no node meets its constraints";
  } else {
    view.why = error.empty() && counts.stopped > 0 ? "its task was stopped, and starts again" : error;
  }
  if (!is_job && counts.done < view.desired) view.desired -= counts.done;  // those replicas are not missing
}

// Docker starts an update shortly after accepting it. Until then, the old tasks run.
bool is_up(const ServiceView& view, const Service& service, const Tasks& tasks, Duration now) {
  const bool is_updating = service.update.state == UpdateState::kUpdating;
  const auto is_new = [&](const Slot& slot) {
    return slot.task->is_running() && slot.newer.empty() && (!is_updating || tasks.is_of_update(*slot.task));
  };
  return !service.is_job() && std::cmp_greater_equal(std::ranges::count_if(tasks.slots(), is_new), view.desired) &&
         (is_updating || (service.update.is_done() && now - service.updated >= kUpdateAcceptTime));
}

// Adds what a rollout needs to order the services, and to judge a new version.
void add_progress(ServiceView& view, const Service& service, const Tasks& tasks, Duration now) {
  view.is_up = is_up(view, service, tasks, now);
  view.has_crashed = !service.update.allows_failures && tasks.has_crashed_in_update();
  view.tried = tasks.first_try();
  view.watched_until = watched_until(service, tasks.slots());
  view.awaits = awaited_by_start(tasks.all(), now);
  view.retries = label_number(service.labels, kRetriesLabel);
}

void warn_of_ended_server(ServiceView& view, const std::string& app) {
  view.warnings[warning_code::kServerDone] = fmt::format(
      "{} has ended with 0, and stays down. It looks like a server: it had a port or a health check, or ran for long. "
      "To keep it running, set restart: always, and keep its program in the foreground.",
      view.name);
  view.commands[warning_code::kServerDone] = fmt::format("terrace apps restart {} {}", app, view.name);
}

// Neither its alarm nor its earlier crashes say anything about a service that is stopped.
ServiceView as_stopped(ServiceView view) {
  if (view.running == 0) view.phase = ServicePhase::kStopped;
  view.desired = 0;
  view.alarm.clear();
  view.watch = Duration{0};
  view.crash_loop.reset();
  return view;
}

ServiceView view_of(const Service& service, const TaskIndex& index, Duration now) {
  const Labels& labels = service.labels;
  const Tasks tasks(service, index, now);
  ServiceView view;
  view.name = service.name;
  const std::string& image = service.task.image;
  const size_t at = std::min(image.find('@'), image.size());
  view.image = image.substr(0, at);
  view.digest = image.substr(std::min(at + 1, image.size()));
  for (const ServicePort& port : service.ports) {
    if (is_lock(service, port)) continue;
    view.ports.push_back(ports_text(port));
    if (port.published != 0) view.published[port.protocol].insert(port.published);
  }
  for (const compose::PublicHost& host : hosts_in(labels)) view.hosts.push_back(host.name);
  std::ranges::copy(redirects_in(labels), std::back_inserter(view.hosts));
  view.version = label_text(labels, kVersionLabel);
  view.deploy = label_text(labels, kDeployLabel);
  view.registry_error = label_text(labels, kRegistryErrorLabel);
  view.alarm = label_text(labels, compose::kAlarmLabel);
  const Result<Duration> watch = parse_duration(label_text(labels, compose::kWatchLabel));
  if (!view.alarm.empty()) view.watch = watch.ok() ? *watch : kWatch;
  view.schedule = label_text(labels, compose::kScheduleLabel);
  const Result<Duration> timeout = parse_duration(label_text(labels, compose::kTimeoutLabel));
  view.timeout = timeout.ok() ? *timeout : kRunTimeout;
  view.is_global = service.is_global();
  view.has_volumes = !service.task.volumes.empty();
  view.desired = chosen_replicas(service) + service.completions;
  for (const Slot& slot : tasks.slots()) {
    const SwarmTask* each = slot.task;
    const auto node = index.node_names.find(each->node_id);
    const std::string& container = each->container_id;
    if (each->is_running() && node != index.node_names.end() && !container.empty())
      view.containers.emplace(node->second, container.substr(0, kShortIdLength));
    view.running += each->is_running() ? 1 : 0;
    if (each->is_running()) view.started = std::max(view.started, each->status_time);
    const bool counts = each->should_run() || each->state == TaskState::kComplete ||
                        (service.mode == ServiceMode::kGlobalJob && each->state == TaskState::kFailed);
    if (view.is_global && counts) ++view.desired;
  }
  if (view.is_global) view.desired = std::max<uint64_t>(view.desired, 1);
  if (is_moving(service)) view.running = std::min(view.running, view.desired);
  view.errors = tasks.errors(view.name);
  view.last_error = tasks.newest_error();
  view.crash_loop = tasks.crash_loop();
  view.has_health_check = service.task.has_health_check;
  view.phase = labels.contains(kIdleLabel) ? ServicePhase::kIdle : ServicePhase::kStarting;
  if (labels.contains(kDoneLabel)) {
    view.phase = ServicePhase::kDone;
    view.desired = label_number(labels, kDoneLabel);
    view.has_ended_tasks = true;
  }
  view.finishes = labels.contains(kFinishesLabel);
  if (view.phase == ServicePhase::kStarting && labels.contains(kOffLabel)) return as_stopped(std::move(view));
  if (view.phase == ServicePhase::kStarting) set_phase(view, service, tasks, now);
  add_progress(view, service, tasks, now);
  if (looks_like_server(service, tasks.slots())) warn_of_ended_server(view, service.app);
  if (!service.task.has_restart_policy && !service.is_job() && view.hosts.empty() && tasks.has_completed())
    view.warnings[warning_code::kRepeats] = fmt::format(
        "{} has ended with 0, and was started again, because an earlier terrace has deployed it without \"restart\". "
        "To "
        "let it end, set restart: on-failure. To keep it running, set restart: always.",
        view.name);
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
  for (const Service& service : docker.services) {
    // Stacks that were deployed by hand are not managed.
    if (!service.app.empty() && service.labels.contains(kDeployLabel))
      found[service.app].push_back(view_of(service, index, now));
  }
  for (auto& [app, services] : found) {
    std::sort(services.begin(), services.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  }
  return found;
}

std::vector<std::string> instances_with_tasks(const DockerView& docker) {
  std::set<std::string> busy;
  for (const SwarmTask& task : docker.tasks) {
    if (task.is_running()) busy.insert(task.node_id);
  }
  std::set<std::string> instances;
  for (const SwarmNode& node : docker.nodes) {
    const std::string& instance = node.instance;
    if (!instance.empty() && busy.contains(node.id)) instances.insert(instance);
  }
  return {instances.begin(), instances.end()};
}

std::optional<std::set<std::string>> prepared_instances(const DockerView& docker) {
  std::vector<const Service*> global;
  for (const Service& service : docker.services) {
    if (service.is_global() && !service.is_job()) global.push_back(&service);
  }
  if (global.empty()) return std::nullopt;
  std::set<std::string> running;                          // services
  std::set<std::pair<std::string, std::string>> started;  // services and nodes
  for (const SwarmTask& task : docker.tasks) {
    const std::string& service = task.service_id;
    if (task.is_running()) running.insert(service);
    if (task.is_running() || task.has_exited()) started.emplace(service, task.node_id);
  }
  std::erase_if(global, [&](const Service* service) { return !running.contains(service->id); });
  if (global.empty()) return std::nullopt;
  std::set<std::string> prepared;
  for (const SwarmNode& node : docker.nodes) {
    const auto is_missing = [&](const Service* service) {
      return allows(*service, node) && !started.contains({service->id, node.id});
    };
    if (node.is_schedulable() && std::ranges::none_of(global, is_missing)) prepared.insert(node.instance);
  }
  return prepared;
}

}  // namespace terrace::node
