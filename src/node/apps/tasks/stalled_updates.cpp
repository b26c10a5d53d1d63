#include "node/apps/tasks/stalled_updates.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/apps/tasks/service_update.h"
#include "node/apps/tasks/slots.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr const char* kNudgesLabel = "terrace.nudges";  // Docker ignores an update to the spec that it is working on
constexpr Duration kStallTime = std::chrono::seconds(30);

// With start-first, a pending task next to a running one is normal, and the nudge would stop the running one.
bool needs_nudge(const Json& service, const TaskList& tasks, Duration now) {
  const bool stops_first = text_at(object_at(object_at(service, "Spec"), "UpdateConfig"), "Order") == "stop-first";
  const auto is_calm = [](const Slot& slot) {
    return std::ranges::none_of(slot.newer, [](const Json* task) { return should_run(*task); });
  };
  if (is_interrupted(service, tasks))
    return stops_first || std::ranges::all_of(slots_of(tasks, is_global(service)), is_calm);

  TaskList live = tasks;  // the tasks of jobs have another desired state
  std::erase_if(live, [](const Json* task) { return text_at(*task, "DesiredState") != "running"; });
  const std::vector<Slot> slots = slots_of(live, is_global(service));
  const auto waits = [&](const Json* task) {
    return task_state(*task) == "pending" && now - aws::timestamp_at(*task, "CreatedAt") >= kStallTime;
  };
  const auto is_stalled = [&](const Slot& slot) {
    return is_running(*slot.task) && std::ranges::any_of(slot.all, waits);
  };
  const std::string update = text_at(object_at(service, "UpdateStatus"), "State");
  return stops_first && (update.empty() || update == "updating" || update == "completed") &&
         now - aws::timestamp_at(service, "UpdatedAt") >= kStallTime && std::ranges::any_of(slots, is_stalled);
}

}  // namespace

std::optional<Json> nudged_service(const DockerView& docker, Duration now) {
  std::map<std::string, TaskList> tasks;  // by service
  for (const Json& task : docker.tasks) tasks[text_at(task, "ServiceID")].push_back(&task);
  for (const Json& service : docker.services) {
    if (!spec_labels(service).contains(kDeployLabel) || !needs_nudge(service, tasks[text_at(service, "ID")], now))
      continue;
    Json nudged = service;
    nudged["Spec"]["Labels"][kNudgesLabel] = std::to_string(number_at(spec_labels(service), kNudgesLabel) + 1);
    return nudged;
  }
  return std::nullopt;
}

Task<Status<>> repair_stalled_updates(DockerEngine& engine, const DockerView& docker, Duration now, Log& log) {
  const std::optional<Json> service = nudged_service(docker, now);
  if (!service) co_return Status<>();
  Json spec = object_at(*service, "Spec");
  log.write(LogLevel::kInfo,
            text_at(spec, "Name") + " is updated again, because Docker has left its update unfinished");
  co_return co_await update_service(engine, *service, std::move(spec));
}

}  // namespace terrace::node
