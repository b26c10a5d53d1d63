#include "node/apps/tasks/endings.h"

#include <algorithm>
#include <utility>

#include "compose/https_label.h"
#include "docker/labels.h"
#include "node/apps/tasks/task_causes.h"
#include "node/apps/tasks/volume_lock.h"

namespace terrace::node {

namespace {

constexpr Duration kLongestWork = std::chrono::minutes(10);

// A service that 0.3.0 or earlier has deployed has no label, and its tasks may have ended long ago.
bool is_supervised(const Service& service) {
  return service.labels.contains(kSupervisedLabel) || service.labels.contains(compose::kHttpsLabel);
}

Ending ending_with_zero(const Service& service, const SwarmTask& task) {
  if (service.is_job() || service.labels.contains(kDoneLabel)) return Ending::kDone;
  if (service.task.restart == RestartCondition::kAny) return Ending::kNone;
  if (is_never_done(service) || task.ender == Ender::kDocker) return Ending::kStopped;
  if (task.ender == Ender::kItself || !is_supervised(service)) return Ending::kDone;
  return task.ender == Ender::kNotTold ? Ending::kUndecided : Ending::kStopped;
}

// Docker keeps five tasks of a slot. If all are failures, nothing shows that a drain has taken a retry.
bool has_retries_left(const Service& service, const Slot& slot) {
  const auto is_failure = [](const SwarmTask* task) {
    return task->state == TaskState::kFailed && !task->is_ended_by_reboot && !has_not_run(*task);
  };
  const auto failures = std::ranges::count_if(slot.all, is_failure);
  return std::cmp_less(failures, slot.all.size()) && std::cmp_less_equal(failures, service.task.max_attempts);
}

}  // namespace

Ending ending_of(const Service& service, const Slot& slot) {
  const SwarmTask& task = *slot.task;
  if (task.should_run()) return Ending::kNone;
  if (task.state == TaskState::kComplete) return ending_with_zero(service, task);
  if (task.desired != TaskState::kShutdown) return Ending::kNone;
  const bool has_failed = task.state == TaskState::kFailed || task.state == TaskState::kRejected;
  const bool is_given_up = service.task.restart == RestartCondition::kNone || service.task.max_attempts > 0;
  if (!is_given_up || !is_supervised(service) || !service.is_replicated())
    return has_failed ? Ending::kFailed : Ending::kNone;
  if (!has_failed || has_not_run(task) || task.is_ended_by_reboot) return Ending::kStopped;
  const bool starts_again = service.task.restart == RestartCondition::kNone
                                ? task.ender == Ender::kDocker || task.ender == Ender::kUnsure
                                : has_retries_left(service, slot);
  return starts_again ? Ending::kStopped : Ending::kFailed;
}

bool is_never_done(const Service& service) {
  return !service.is_job() &&
         (service.task.restart == RestartCondition::kAny || service.labels.contains(compose::kHttpsLabel) ||
          label_text(service.labels, kSupervisedLabel) == kNeededServer);
}

bool has_not_run(const SwarmTask& task) {
  return task.state == TaskState::kRejected || task.error.starts_with(kStartError);
}

bool is_done(const Service& service, const SwarmTask& task) {
  return task.state == TaskState::kComplete && ending_with_zero(service, task) == Ending::kDone;
}

bool looks_like_server(const Service& service, const std::vector<Slot>& slots) {
  if (service.is_job()) return false;
  const bool has_ports =
      service.labels.contains(kExposeLabel) ||
      std::ranges::any_of(service.ports, [&](const ServicePort& port) { return !is_lock(service, port); });
  const bool is_one_off = service.task.restart == RestartCondition::kNone;
  const auto was_server = [&](const Slot& slot) {
    const SwarmTask& task = *slot.task;
    // Docker reports an ended task again after its restart, with a new time. So that counts only at first.
    const bool is_long = !service.labels.contains(kDoneLabel) && task.status_time - task.created >= kLongestWork;
    return is_done(service, task) &&
           (has_ports || !task.open_ports.empty() || (!is_one_off && (service.task.has_health_check || is_long)));
  };
  return service.labels.contains(kDoneServerLabel) || std::ranges::any_of(slots, was_server);
}

void run_again(nlohmann::json& spec) {
  force_update(spec);
  spec["UpdateConfig"]["FailureAction"] = "continue";
}

}  // namespace terrace::node
