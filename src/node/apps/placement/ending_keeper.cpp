#include "node/apps/placement/ending_keeper.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "docker/labels.h"
#include "node/apps/tasks/endings.h"
#include "node/apps/tasks/service_update.h"

namespace terrace::node {

namespace {

constexpr Duration kRevivalDelay = std::chrono::seconds(4);       // with the next pass, about Docker's restart delay
constexpr Duration kTimeToBeginUpdate = std::chrono::seconds(1);  // until then, the tasks are those of the last spec
// A node that keeps rejecting one replica must not keep replacing the others.
constexpr Duration kDelayAfterRejection = std::chrono::minutes(10);
constexpr Duration kEnderTimeout = std::chrono::seconds(30);

bool has_task(const std::vector<Slot>& slots) {
  return std::ranges::any_of(slots, [](const Slot& slot) { return slot.task->should_run(); });
}

// Returns how long to wait before a service gets new tasks, by a key for each slot that needs one.
std::map<std::string, Duration> gaps_of(const Service& service, const std::vector<Slot>& slots) {
  std::map<std::string, Duration> gaps;
  if (service.labels.contains(kDoneLabel)) return gaps;
  for (const Slot& slot : slots) {
    const Ending ending = ending_of(service, slot);
    if (ending == Ending::kStopped)
      gaps[slot.task->id] = has_not_run(*slot.task) && has_task(slots) ? kDelayAfterRejection : kRevivalDelay;
    if (ending == Ending::kUndecided) gaps[slot.task->id] = kEnderTimeout;
  }
  // Docker forgets the tasks of a node that has left.
  if (service.labels.contains(kSupervisedLabel) && slots.size() < service.replicas) gaps[service.id] = kEnderTimeout;
  return gaps;
}

// Docker takes the task that was reported last for a slot's newest. A Docker that restarts reports all of its tasks
// again, in any order.
bool is_hidden_by_older_task(const Slot& slot) {
  return std::ranges::any_of(slot.all, [&](const SwarmTask* each) { return each->updated > slot.task->updated; });
}

// A new update would make Docker forget that the last one has failed, and go on with the other replicas.
bool may_update(const Service& service, const AppRecord& record, const std::vector<Slot>& slots) {
  if (service.update.is_done()) return true;
  if (service.update.state == UpdateState::kUpdating) return !has_task(slots);
  const auto is_undecided = [&](const Slot& slot) { return ending_of(service, slot) == Ending::kUndecided; };
  return !has_task(slots) && (has_ended(record.phase) || std::ranges::any_of(slots, is_undecided));
}

}  // namespace

std::optional<nlohmann::json> done_spec(const Service& service, const std::vector<Slot>& slots,
                                        const std::set<std::string>& ready_nodes) {
  if (!service.labels.contains(kSupervisedLabel) || service.replicas == 0) return std::nullopt;
  const auto is_slot_done = [&](const Slot& slot) { return ending_of(service, slot) == Ending::kDone; };
  const bool are_done = std::cmp_greater_equal(std::ranges::count_if(slots, is_slot_done), service.replicas) &&
                        std::ranges::all_of(slots, is_slot_done);
  if (!are_done && !service.labels.contains(kDoneLabel)) return std::nullopt;
  nlohmann::json spec = service.spec;
  spec["Labels"].emplace(kDoneLabel, std::to_string(service.replicas));
  if (looks_like_server(service, slots)) spec["Labels"][kDoneServerLabel] = "true";
  // The tasks have the output, so they stay while they can. But Docker runs a task again once its node has left, an
  // older task hides it, or the service has another registry login.
  const auto is_kept = [&](const Slot& slot) {
    return ready_nodes.contains(slot.task->node_id) && !is_hidden_by_older_task(slot);
  };
  if (!are_done || !std::ranges::all_of(slots, is_kept) || service.labels.contains(kLoginLabel))
    spec["Mode"]["Replicated"]["Replicas"] = 0;
  return spec == service.spec ? std::nullopt : std::optional(std::move(spec));
}

Task<Status<>> EndingKeeper::reconcile(std::set<std::string> held) {
  const DockerView& docker = observed_.docker();
  std::map<std::string, TaskList> tasks;  // by service
  for (const SwarmTask& task : docker.tasks) {
    if (task.desired != TaskState::kRemove) tasks[task.service_id].push_back(&task);
  }
  const std::set<std::string> ready_nodes = ready_node_ids(docker.nodes);
  const Duration now = clock_.monotonic();
  std::set<std::string> gaps;
  std::vector<std::pair<Service, nlohmann::json>> updates;
  for (const Service& service : docker.services) {
    const AppRecord* record = observed_.record(service.app);
    if (record == nullptr || record->phase == AppPhase::kRemoving || held.contains(service.app) || service.is_job() ||
        !service.labels.contains(kDeployLabel) || service.task.restart == RestartCondition::kAny)
      continue;
    const std::vector<Slot> slots = slots_of(tasks[service.id], service.is_global());
    bool is_due = false;
    for (const auto& [key, delay] : gaps_of(service, slots))
      is_due = gaps_.has_lasted(*gaps.insert(key).first, delay, now) || is_due;
    if (std::optional<nlohmann::json> spec = done_spec(service, slots, ready_nodes)) {
      const std::string& key = *gaps.insert(fmt::format("{} {}", service.id, service.version)).first;
      if (!gaps_.has_lasted(key, kTimeToBeginUpdate, now)) continue;
      if (!service.labels.contains(kDoneLabel)) log_.write(LogLevel::kInfo, service.full_name + " is done");
      updates.emplace_back(service, std::move(*spec));
    } else if (is_due && may_update(service, *record, slots)) {
      log_.write(LogLevel::kInfo, service.full_name + " starts again, because its task has not ended by itself");
      run_again(updates.emplace_back(service, service.spec).second);
    }
  }
  gaps_.observe(gaps, now);
  Status<> done;
  for (auto& [service, spec] : updates) {
    const Status<> updated = co_await update_service(docker_, service, std::move(spec));
    if (!updated.ok()) done = updated;
  }
  co_return done;
}

}  // namespace terrace::node
