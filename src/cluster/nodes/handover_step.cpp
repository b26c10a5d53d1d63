#include "cluster/nodes/handover_step.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/kept_disks.h"

namespace terrace::cluster {

namespace {

// Returns whether the report was made before the ledger has given the disk's copies to another node.
bool predates_arrival(const AppsReport& report, const DiskBook& book, const std::string& from) {
  if (!report.data || !report.volumes) return true;
  const auto is_on_disk = [&](const std::string& name) { return book.at_risk(from, {name}).empty(); };
  const auto is_left = [&](const VolumeReport& each) {
    return each.instance == from && !each.is_lost && is_on_disk(each.name);
  };
  return std::ranges::any_of(report.data->volumes, is_left) ||
         (report.volumes->contains(from) && std::ranges::any_of(report.volumes->at(from), is_on_disk));
}

HandoverState state_after_arrival(const RollHandover& handover, const DiskBook& book, const AppsReport* report) {
  using enum HandoverState::Kind;
  if (report == nullptr || book.is_in_handover(handover.to) || predates_arrival(*report, book, handover.from))
    return {kUnknown, "the swarm leader has not reported the volumes on " + handover.to};
  std::vector<std::string> missing;
  for (const AppReport& app : report->applications) {
    const auto before = handover.tasks.find(app.name);
    if (before != handover.tasks.end() && app.running() < std::min(before->second, app.desired()))
      missing.push_back(app.name);
  }
  if (missing.empty()) return {kDone};
  return {kStarting, fmt::format("tasks of {} have not started again", fmt::join(missing, ", "))};
}

}  // namespace

const Node* successor_of(const RollView& view, const DiskBook& book, const Node& old) {
  const std::vector<std::string> ready = new_nodes(view, true);
  const auto has_disk = [&](const Node& node) { return book.disk_of(Place(node.id)) != nullptr; };
  const Node* best = nullptr;
  for (const Node& node : view.group.nodes) {
    if (node.zone != old.zone || std::ranges::count(ready, node.id) == 0) continue;
    if (best == nullptr || has_disk(*best) || !has_disk(node)) best = &node;
  }
  return best;
}

std::map<std::string, uint64_t> tasks_to_restart(const AppsReport& report, const std::string& instance) {
  std::set<std::string> apps;
  for (const TaskUsage& task : report.usage.value_or(Usage()).tasks) {
    if (task.instance == instance) apps.insert(task.app);
  }
  for (const VolumeReport& volume : report.data.value_or(DataReport()).volumes) {
    if (volume.instance == instance) apps.insert(volume.app);
  }
  std::map<std::string, uint64_t> tasks;
  for (const AppReport& app : report.applications) {
    if (apps.contains(app.name)) tasks[app.name] = app.running();
  }
  return tasks;
}

HandoverState handover_state(const RollHandover& handover, const RollView& view, const DiskBook& book,
                             const AppsReport* report) {
  using enum HandoverState::Kind;
  if (!is_staying(view, handover.from) || !is_staying(view, handover.to)) return {kVoid};
  const std::optional<DiskOutcome> outcome = disk_outcome(book, handover.request);
  if (outcome && !outcome->error.empty()) return {kFailed, outcome->error};
  // The leader forgets an outcome after a while.
  if (outcome ? outcome->has_ended : view.without_disk.contains(handover.from))
    return state_after_arrival(handover, book, report);
  if (!outcome) return {kUnseen, "the swarm leader has not begun to hand over the disk of " + handover.from};
  const KeptDisk* disk = book.disk_of(Place(handover.from));
  if (disk == nullptr) disk = book.disk_of(Place(handover.to));
  if (disk == nullptr) return {kUnknown, "the swarm leader does not list the disk of " + handover.from};
  return {report == nullptr || disk->needs_operator ? kUnknown : kWorking, disk_wait_text(*disk)};
}

std::string disk_wait_text(const KeptDisk& disk) {
  const std::string& from = disk.former == Place() ? disk.place.name : disk.former.name;
  const std::string why = disk.why.substr(0, disk.why.find_last_not_of('.') + 1);
  return fmt::format("the disk of {} has not arrived{}", from, why.empty() ? "" : ". " + why);
}

}  // namespace terrace::cluster
