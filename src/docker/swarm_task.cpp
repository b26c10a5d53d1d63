#include "docker/swarm_task.h"

#include <algorithm>
#include <array>

#include "aws/timestamp.h"
#include "docker/fields.h"

namespace terrace::inline docker {

namespace {

using Json = nlohmann::json;

constexpr std::array kTaskStateWords = {"unknown",   "new",      "allocated", "pending", "assigned", "accepted",
                                        "preparing", "ready",    "starting",  "running", "complete", "shutdown",
                                        "failed",    "rejected", "remove",    "orphaned"};
static_assert(kTaskStateWords.size() == static_cast<size_t>(TaskState::kOrphaned) + 1);

TaskState parse_task_state(const std::string& word) {
  const auto* found = std::ranges::find(kTaskStateWords, word);
  return found == kTaskStateWords.end() ? TaskState::kUnknown : static_cast<TaskState>(found - kTaskStateWords.begin());
}

bool is_final_state(TaskState state) {
  return state > TaskState::kRunning && state != TaskState::kRemove;
}

}  // namespace

const char* state_word(TaskState state) {
  return kTaskStateWords.at(static_cast<size_t>(state));
}

bool SwarmTask::should_run() const {
  if (desired == TaskState::kComplete) return !is_final_state(state);  // a job's task
  return desired == TaskState::kRunning || desired == TaskState::kReady;
}

bool SwarmTask::may_still_run() const {
  return !is_final_state(state) && (should_run() || !node_id.empty());
}

SwarmTask parse_task(const Json& object) {
  const Json& status = object_at(object, "Status");
  const Json& container = object_at(status, "ContainerStatus");
  SwarmTask task;
  task.id = text_at(object, "ID");
  task.service_id = text_at(object, "ServiceID");
  task.node_id = text_at(object, "NodeID");
  task.slot = number_at(object, "Slot");
  task.state = parse_task_state(text_at(status, "State"));
  task.desired = parse_task_state(text_at(object, "DesiredState"));
  task.created = aws::timestamp_at(object, "CreatedAt");
  task.container_id = text_at(container, "ContainerID");
  task.spec = parse_task_spec(object_at(object, "Spec"));
  task.status_time = aws::timestamp_at(status, "Timestamp");
  task.updated = aws::timestamp_at(object, "UpdatedAt");
  task.error = text_at(status, "Err");
  task.exit_code = number_at(container, "ExitCode");
  task.job_iteration = number_at(object_at(object, "JobIteration"), "Index");
  for (const Json& attachment : list_at(object, "NetworksAttachments")) {
    const std::string network = text_at(object_at(object_at(attachment, "Network"), "Spec"), "Name");
    for (const std::string& each : strings_at(attachment, "Addresses"))
      task.addresses.push_back({network, each.substr(0, each.find('/'))});
  }
  return task;
}

std::vector<SwarmTask> parse_tasks(const Json& list) {
  return parse_each(list, parse_task);
}

}  // namespace terrace::inline docker
