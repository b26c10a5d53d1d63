#include "node/apps/tasks/slots.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "node/apps/tasks/endings.h"

namespace terrace::node {

TaskList newest_first(const TaskList& tasks) {
  std::multimap<Duration, const SwarmTask*, std::greater<>> by_time;
  for (const SwarmTask* task : tasks) by_time.emplace(task->created, task);
  TaskList sorted;
  for (const auto& [time, task] : by_time) sorted.push_back(task);
  return sorted;
}

std::vector<Slot> slots_of(const TaskList& tasks, bool is_global) {
  std::map<std::pair<uint64_t, std::string>, TaskList> by_slot;
  for (const SwarmTask* task : newest_first(tasks))
    by_slot[{task->slot, is_global ? task->node_id : ""}].push_back(task);
  const auto rank = [](const SwarmTask* task) { return task->is_running() ? 2 : task->should_run() ? 1 : 0; };
  std::vector<Slot> slots;
  for (const auto& [slot, own] : by_slot) {
    const auto best = std::ranges::max_element(own, {}, rank);  // the first of equals
    slots.push_back({*best, {own.begin(), best}, own});
  }
  return slots;
}

bool is_interrupted(const Service& service, const TaskList& tasks) {
  const auto is_the_reason = [&](const SwarmTask* task) {
    return (task->state == TaskState::kShutdown || task->state == TaskState::kOrphaned || is_done(service, *task)) &&
           service.update.message.ends_with(" " + task->id);
  };
  const auto has_failed = [&](const SwarmTask* task) {
    return (task->has_exited() || task->state == TaskState::kRejected) && !is_done(service, *task) &&
           task->created >= service.update.started.value_or(Duration{0});
  };
  return service.update.state == UpdateState::kPaused && std::ranges::any_of(tasks, is_the_reason) &&
         std::ranges::none_of(tasks, has_failed);
}

}  // namespace terrace::node
