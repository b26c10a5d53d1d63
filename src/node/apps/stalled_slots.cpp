#include "node/apps/stalled_slots.h"

#include <algorithm>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "node/apps/placement.h"
#include "node/apps/render.h"
#include "node/apps/service_update.h"
#include "node/apps/slots.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr const char* kNudgesLabel = "terrace.nudges";  // Docker ignores an update to the spec that it is working on
constexpr Duration kStallTime = std::chrono::seconds(30);

// With start-first, a pending task next to a running one is normal, and the nudge would stop the running one.
bool may_be_nudged(const Json& service, Duration now) {
  const std::string update = text_at(object_at(service, "UpdateStatus"), "State");
  return spec_labels(service).contains(kDeployLabel) &&
         text_at(object_at(object_at(service, "Spec"), "UpdateConfig"), "Order") == "stop-first" &&
         (update.empty() || update == "updating" || update == "completed") &&
         now - aws::timestamp_at(service, "UpdatedAt") >= kStallTime;
}

}  // namespace

std::optional<Json> nudged_service(const DockerView& docker, Duration now) {
  std::map<std::string, TaskList> live;  // by service; the tasks of jobs have another desired state
  for (const Json& task : docker.tasks) {
    if (text_at(task, "DesiredState") == "running") live[text_at(task, "ServiceID")].push_back(&task);
  }
  const auto waits = [&](const Json* task) {
    return task_state(*task) == "pending" && now - aws::timestamp_at(*task, "CreatedAt") >= kStallTime;
  };
  const auto is_stalled = [&](const Slot& slot) {
    return is_running(*slot.task) && std::ranges::any_of(slot.all, waits);
  };
  for (const Json& service : docker.services) {
    if (!may_be_nudged(service, now)) continue;
    if (std::ranges::none_of(slots_of(live[text_at(service, "ID")], is_global(service)), is_stalled)) continue;
    Json nudged = service;
    nudged["Spec"]["Labels"][kNudgesLabel] = std::to_string(number_at(spec_labels(service), kNudgesLabel) + 1);
    return nudged;
  }
  return std::nullopt;
}

Task<Status<std::string>> repair_stalled_slots(DockerEngine& engine, const DockerView& docker, Duration now, Log& log) {
  const std::optional<Json> service = nudged_service(docker, now);
  if (!service) co_return Status<std::string>();
  Json spec = object_at(*service, "Spec");
  log.write(LogLevel::kInfo, text_at(spec, "Name") + " is updated again, because a replica has two tasks");
  co_return co_await update_service(engine, *service, std::move(spec));
}

}  // namespace terrace::node
