#include "node/apps/tasks/slots.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/tasks/placement.h"

namespace terrace::node {

using Json = nlohmann::json;

bool is_running(const Json& task) {
  return should_run(task) && task_state(task) == "running";
}

// Docker leaves out the trailing zeros of a time, so the texts don't sort.
TaskList newest_first(const TaskList& tasks) {
  std::multimap<Duration, const Json*, std::greater<>> by_time;
  for (const Json* task : tasks) by_time.emplace(aws::timestamp_at(*task, "CreatedAt"), task);
  TaskList sorted;
  for (const auto& [time, task] : by_time) sorted.push_back(task);
  return sorted;
}

std::vector<Slot> slots_of(const TaskList& tasks, bool is_global) {
  std::map<std::pair<uint64_t, std::string>, TaskList> by_slot;
  for (const Json* task : newest_first(tasks))
    by_slot[{number_at(*task, "Slot"), is_global ? text_at(*task, "NodeID") : ""}].push_back(task);
  const auto rank = [](const Json* task) { return is_running(*task) ? 2 : should_run(*task) ? 1 : 0; };
  std::vector<Slot> slots;
  for (const auto& [slot, own] : by_slot) {
    const auto best = std::ranges::max_element(own, {}, rank);  // the first of equals
    slots.push_back({*best, {own.begin(), best}, own});
  }
  return slots;
}

bool is_interrupted(const Json& service, const TaskList& tasks) {
  const Json& update = object_at(service, "UpdateStatus");
  const auto is_the_reason = [&](const Json* task) {
    return task_state(*task) == "shutdown" && text_at(update, "Message").ends_with(" " + text_at(*task, "ID"));
  };
  const auto has_failed = [&](const Json* task) {
    return (has_exited(*task) || task_state(*task) == "rejected") &&
           aws::timestamp_at(*task, "CreatedAt") >= aws::timestamp_at(update, "StartedAt");
  };
  return text_at(update, "State") == "paused" && std::ranges::any_of(tasks, is_the_reason) &&
         std::ranges::none_of(tasks, has_failed);
}

}  // namespace terrace::node
