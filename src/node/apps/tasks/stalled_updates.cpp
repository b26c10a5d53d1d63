#include "node/apps/tasks/stalled_updates.h"

#include <algorithm>
#include <utility>

#include "docker/labels.h"
#include "node/apps/tasks/service_update.h"
#include "node/apps/tasks/slots.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kStallTime = std::chrono::seconds(30);

bool waits_for_abandoned_task(const Service& service, const TaskList& tasks, Duration now) {
  const auto is_abandoned = [&](const SwarmTask* task) {
    return task->state == TaskState::kPending && task->desired == TaskState::kShutdown &&
           task->created >= service.update.started.value_or(service.updated) && now - task->created >= kStallTime;
  };
  return service.update.state == UpdateState::kUpdating && now - service.updated >= kStallTime &&
         std::ranges::any_of(tasks, is_abandoned);
}

// Returns whether a slot has no task, although the service's policy always gives it one. EndingKeeper has the others.
bool has_empty_slot(const Service& service, const TaskList& tasks, Duration now) {
  if (!service.is_replicated() || service.task.restart == RestartCondition::kNone || service.task.max_attempts > 0 ||
      (!service.update.is_done() && service.update.state != UpdateState::kUpdating))
    return false;
  const auto is_recent = [&](const SwarmTask* task) { return now - task->updated < kStallTime; };
  if (now - service.updated < kStallTime || std::ranges::any_of(tasks, is_recent)) return false;
  const auto is_filled = [&](const Slot& slot) {
    return slot.task->should_run() ||
           (slot.task->state == TaskState::kComplete && service.task.restart == RestartCondition::kOnFailure);
  };
  const std::vector<Slot> slots = slots_of(tasks, false);
  return !std::ranges::all_of(slots, is_filled) &&
         std::cmp_less(std::ranges::count_if(slots, is_filled), service.replicas);
}

// Only an update of the task replaces a forgotten one, and that also replaces the others. So all must be waiting.
bool has_forgotten_tasks(const Service& service, const TaskList& tasks, Duration now) {
  if (!service.is_replicated() || !service.keeps_tasks || now - service.updated < kStallTime) return false;
  TaskList live = tasks;
  std::erase_if(live, [](const SwarmTask* task) { return !task->should_run(); });
  const auto waits = [](const SwarmTask* task) { return task->state == TaskState::kPending && task->node_id.empty(); };
  const auto is_older = [&](const SwarmTask* task) { return task->created < service.updated; };
  return live.size() >= service.replicas && std::ranges::all_of(live, waits) && std::ranges::any_of(live, is_older);
}

// With start-first, a pending task next to a running one is normal, and the nudge would stop the running one.
bool needs_nudge(const Service& service, const TaskList& tasks, Duration now) {
  const bool stops_first = service.update.order == UpdateOrder::kStopFirst;
  const auto is_calm = [](const Slot& slot) {
    return std::ranges::none_of(slot.newer, [](const SwarmTask* task) { return task->should_run(); });
  };
  if (is_interrupted(service, tasks) || waits_for_abandoned_task(service, tasks, now) ||
      has_empty_slot(service, tasks, now))
    return stops_first || std::ranges::all_of(slots_of(tasks, service.is_global()), is_calm);

  TaskList live = tasks;  // the tasks of jobs have another desired state
  std::erase_if(live, [](const SwarmTask* task) { return task->desired != TaskState::kRunning; });
  const std::vector<Slot> slots = slots_of(live, service.is_global());
  const auto waits = [&](const SwarmTask* task) {
    return task->state == TaskState::kPending && now - task->created >= kStallTime;
  };
  const auto is_stalled = [&](const Slot& slot) {
    return slot.task->is_running() && std::ranges::any_of(slot.all, waits);
  };
  return stops_first && (service.update.is_done() || service.update.state == UpdateState::kUpdating) &&
         now - service.updated >= kStallTime && std::ranges::any_of(slots, is_stalled);
}

}  // namespace

std::optional<Service> nudged_service(const DockerView& docker, Duration now) {
  std::map<std::string, TaskList> tasks;  // by service
  for (const SwarmTask& task : docker.tasks) tasks[task.service_id].push_back(&task);
  for (const Service& service : docker.services) {
    if (!service.labels.contains(kDeployLabel)) continue;
    const bool is_forgotten = has_forgotten_tasks(service, tasks[service.id], now);
    if (!is_forgotten && !needs_nudge(service, tasks[service.id], now)) continue;
    Service nudged = service;
    if (is_forgotten) force_update(nudged.spec);
    nudged.spec["Labels"][kNudgesLabel] = std::to_string(label_number(service.labels, kNudgesLabel) + 1);
    return nudged;
  }
  return std::nullopt;
}

Task<Status<>> repair_stalled_updates(DockerEngine& engine, const DockerView& docker, Duration now, Log& log) {
  const std::optional<Service> service = nudged_service(docker, now);
  if (!service) co_return Status<>();
  Json spec = service->spec;
  log.write(LogLevel::kInfo, service->full_name + " is updated again, because Docker has left its update unfinished");
  co_return co_await update_service(engine, *service, std::move(spec));
}

}  // namespace terrace::node
