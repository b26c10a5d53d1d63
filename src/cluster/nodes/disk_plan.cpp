#include "cluster/nodes/disk_plan.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "cluster/edits/node_volumes.h"

namespace terrace::cluster {

namespace {

std::vector<VolumeReport> reported_on(const AppsReport& report, const std::string& instance) {
  std::vector<VolumeReport> found = report.data.value_or(DataReport()).volumes;
  std::erase_if(found, [&](const VolumeReport& each) { return each.instance != instance || each.is_lost; });
  return found;
}

// A volume counts once its node has measured it.
uint64_t measured_bytes(const AppsReport& report, const std::string& instance) {
  uint64_t bytes = 0;
  for (const VolumeReport& each : reported_on(report, instance)) bytes += each.bytes.value_or(0);
  return bytes;
}

std::set<std::string> tasks_without_volumes(const AppsReport& report, const std::string& instance) {
  const std::vector<VolumeReport> volumes = reported_on(report, instance);
  std::set<std::string> tasks;
  for (const TaskUsage& task : report.usage.value_or(Usage()).tasks) {
    const auto is_its = [&](const VolumeReport& each) {
      return each.app == task.app && each.services.contains(service_of_task(task.task));
    };
    if (task.instance == instance && std::ranges::none_of(volumes, is_its)) tasks.insert(task.app + " " + task.task);
  }
  return tasks;
}

std::set<std::string> names_on(const NodeVolumes& volumes, const std::string& instance) {
  return volumes.contains(instance) ? volumes.at(instance) : std::set<std::string>();
}

template <typename Predicate>
void take_out(NodeVolumes& volumes, const std::string& instance, Predicate predicate) {
  std::erase_if(volumes[instance], predicate);
  if (volumes[instance].empty()) volumes.erase(instance);
}

// An old report tells nothing, and the roll waits for a new one.
bool may_answer(const RollView& view, const Node& node) {
  const auto stage = view.stages.find(node.id);
  return !view.expects_reports || stage == view.stages.end() || stage->second == NodeStage::kReady ||
         stage->second == NodeStage::kUnreported || view.in_handover.contains(node.id);
}

}  // namespace

std::set<std::string> surviving(const DiskBook& book, const std::string& instance, std::set<std::string> volumes,
                                int64_t now) {
  const KeptDisk* disk = book.disk_of(Place(instance));
  if (disk == nullptr || disk->given_up > now) return {};
  for (const std::string& name : book.at_risk(instance, volumes)) volumes.erase(name);
  return volumes;
}

DiskPlan plan_disks(const RollView& view, const DiskBook& book, const std::optional<AppsReport>& report, int64_t now,
                    NodeVolumes& lost, NodeVolumes& moved) {
  const AppsReport apps = report.value_or(AppsReport());
  DiskPlan plan;
  for (const Node& node : outdated_nodes(view)) {
    const std::string& id = node.id;
    // Reports may still list what has left with its disk.
    if (view.without_disk.contains(id)) {
      const auto has_left = [&](const std::string& name) { return book.at_risk(id, {name}).empty(); };
      take_out(lost, id, has_left);
      take_out(moved, id, has_left);
    }
    std::set<std::string> names = names_on(lost, id);
    names.merge(names_on(moved, id));
    names = surviving(book, id, std::move(names), now);
    if (names.empty()) continue;
    const KeptDisk& disk = *book.disk_of(Place(id));
    const bool is_copyable = std::ranges::all_of(names, [&](const auto& name) { return lists(moved, id, name); });
    const bool is_small = measured_bytes(apps, id) <= kMaxCopiedBytes;
    const bool must_shrink = view.group.data_gib != 0 && disk.gib > view.group.data_gib;
    if (is_copyable && (is_small || must_shrink || !disk.spare.empty())) continue;
    const auto travels = [&](const std::string& name) { return names.contains(name); };
    take_out(lost, id, travels);
    take_out(moved, id, travels);
    if (surge_of(view) == 0 || !disk.spare.empty() || !may_answer(view, node)) {
      plan.following[id] = names;
      continue;
    }
    plan.handed[id] = names;
    if (is_copyable) plan.copyable.insert(id);
    if (must_shrink) plan.too_large.insert(id);
    if (std::set<std::string> tasks = tasks_without_volumes(apps, id); !tasks.empty()) plan.stopped[id] = tasks;
  }
  return plan;
}

std::string disk_plan_text(const DiskPlan& plan) {
  std::string text;
  if (!plan.handed.empty())
    text += "These volumes go to a new node with their data disk. Their services stop until that node has it.\n" +
            volume_lines(plan.handed);
  if (!plan.stopped.empty()) text += "These other tasks stop, too, and start again where there is room.\n";
  for (const auto& [instance, tasks] : plan.stopped)
    text += fmt::format("  {} runs {}\n", instance, fmt::join(tasks, ", "));
  for (const std::string& instance : plan.too_large)
    text += fmt::format("The data disk of {} keeps its size. Only a copy makes it smaller.\n", instance);
  if (!plan.following.empty())
    text +=
        "These volumes stay on their data disk. Their services stop from the termination until another node has "
        "it.\n" +
        volume_lines(plan.following);
  return text;
}

void add_disk_plan(nlohmann::ordered_json& event, const DiskPlan& plan) {
  if (!plan.handed.empty()) event["handed_volumes"] = plan.handed;
  if (!plan.stopped.empty()) event["stopped_tasks"] = plan.stopped;
  if (!plan.following.empty()) event["kept_volumes"] = plan.following;
}

}  // namespace terrace::cluster
