#include "node/apps/volumes/first_starts.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/age.h"
#include "node/apps/tasks/task_causes.h"

namespace terrace::node {

namespace {

// Only a health check keeps a task in the state "starting" for so long.
constexpr int64_t kShortestFillSeconds = 10;

using Writers = std::vector<const SwarmTask*>;

bool is_known_empty(const VolumeView& view, const VolumeCopy& copy) {
  const VolumeInventory* inventory = view.inventory_of(copy.place);
  return inventory != nullptr && inventory->contains(copy.name) && inventory->at(copy.name).is_empty;
}

// `task` is null if its service is removed. A program that exits by itself does so under Compose, too.
bool was_stopped(const SwarmTask* task) {
  return task == nullptr || task->is_ended_by_reboot || (!task->should_run() && !task->has_exited());
}

// A check can pass while a database still loads. So the first start lasts until the rollout has ended.
void follow_first_start(const VolumeView& view, const Writers& writers, VolumeCopy& copy) {
  const auto first = std::ranges::find(writers, copy.first_task, &SwarmTask::id);
  const bool is_stopped = !copy.first_task.empty() && was_stopped(first == writers.end() ? nullptr : *first);
  copy.first_task.clear();
  if (is_stopped || std::ranges::any_of(writers, [](const SwarmTask* task) { return is_ended_by_check(*task); })) {
    copy.first_start = FirstStart::kCutOff;
    return;
  }
  bool is_starting = false, has_run = false;
  for (const SwarmTask* task : writers) {
    has_run = has_run || task->is_running() || task->state == TaskState::kComplete;
    if (!task->should_run() || task->state != TaskState::kStarting) continue;
    is_starting = true;
    if (task->spec.has_probe) continue;  // the program may never listen, and nothing would end that start
    if (view.now - whole_seconds(task->status_time) >= kShortestFillSeconds && !is_known_empty(view, copy))
      copy.first_task = task->id;
  }
  if (has_run && !is_starting && view.is_settled(copy.app)) copy.first_start = FirstStart::kOver;
}

}  // namespace

void follow_first_starts(const VolumeView& view, VolumeLedger& ledger) {
  std::map<std::string, std::string> instances = instances_by_node(view.docker.nodes);
  for (VolumeCopy& copy : ledger.copies) {
    const bool is_open = copy.is_empty || copy.first_start == FirstStart::kOpen;
    if (!is_open || !copy.is_live() || !is_named_volume(copy.name)) continue;
    Writers writers;
    for (const SwarmTask& task : view.docker.tasks) {
      const bool is_recent = task.should_run() || whole_seconds(task.status_time) > copy.since;
      if (is_recent && task.state >= TaskState::kStarting && task.state != TaskState::kRejected &&
          Place(instances[task.node_id]) == copy.place && written_volumes_of(task.spec).contains(copy.name))
        writers.push_back(&task);
    }
    if (copy.is_empty) {
      copy.first_start = FirstStart::kOpen;
      copy.first_task.clear();
    }
    follow_first_start(view, writers, copy);
  }
}

std::set<std::string> cut_off_volumes(const VolumeLedger& ledger, const VolumeUsers& users) {
  std::set<std::string> volumes;
  for (const VolumeCopy& copy : ledger.copies) {
    const auto uses = [&](const VolumeUser& user) {
      return user.replicas > 0 && copy.belongs_to(user.app) && copy.services.contains(user.name) &&
             user.volumes.contains(copy.name);
    };
    if (copy.first_start == FirstStart::kCutOff && copy.is_live() && std::ranges::any_of(users, uses))
      volumes.insert(copy.name);
  }
  return volumes;
}

std::string cut_off_advice(const std::string& app, const AppRecords& records, const std::set<std::string>& volumes) {
  if (volumes.empty()) return {};
  // A rollback frees the volume, but a first version stays deployed.
  const bool is_first = !records.contains(app) || records.at(app).good.version.empty();
  std::string commands = is_first ? fmt::format("\"terrace apps remove {}\", ", app) : "";
  for (const std::string& volume : volumes)
    commands += fmt::format("\"terrace apps volumes delete -allow-data-loss {}\", ", volume);
  return fmt::format(
      "{0} may be half filled, because a task was stopped during its first start. A database does not repeat its init "
      "scripts. To start again with an empty volume, run {2}and deploy again. If its files "
      "are complete, run \"terrace apps volumes keep {1} {3}\".",
      fmt::join(volumes, ", "), app, commands, fmt::join(volumes, " "));
}

std::map<std::string, std::string> filling_services(const VolumeLedger& ledger, const DockerView& docker,
                                                    const std::string& app) {
  std::map<std::string, std::string> filling;
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.app != app || copy.first_task.empty()) continue;
    const auto task = std::ranges::find(docker.tasks, copy.first_task, &SwarmTask::id);
    if (task == docker.tasks.end()) continue;
    const auto service = std::ranges::find(docker.services, task->service_id, &Service::id);
    if (service != docker.services.end()) filling[service->name] = copy.name;
  }
  return filling;
}

}  // namespace terrace::node
