#include "node/apps/volumes/volume_view.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include "app/volumes/copies.h"

namespace terrace::node {

namespace {

const SwarmNode* listed_node(const DockerView& docker, const std::string& instance) {
  const SwarmNode* found = nullptr;
  // A node that has joined again is listed twice for a while.
  for (const SwarmNode& node : docker.nodes) {
    if (node.instance == instance && (found == nullptr || node.is_schedulable())) found = &node;
  }
  return found;
}

// Returns whether a node has been told to give up the disk that the ledger means by its name.
bool changes_disks(const DiskBook* disks, const std::string& instance) {
  if (disks == nullptr || !disks->orders.contains(instance)) return false;
  const KeptDisk* disk = disks->disk_of(Place(instance));
  return disk == nullptr || disk->volume != disks->orders.at(instance).volume;
}

}  // namespace

Reach reach_of(const Place& place, const DockerView& docker, const std::set<std::string>& gone, const DiskBook* disks) {
  const std::string& instance = place.name;
  const KeptDisk* disk = disks == nullptr ? nullptr : disks->disk_of(place);
  if (disk != nullptr && disk->state == DiskState::kLost) return {Reach::kNoneForGood, instance, nullptr};
  // The old node of a roll keeps its disk until it is told to release it, and may get it back.
  if (disk != nullptr && disk->is_protected &&
      (gone.contains(instance) || (disk->is_away() && disk->move.request.empty())))
    return {Reach::kAway, instance, nullptr};
  if (gone.contains(instance)) return {Reach::kNoneForGood, instance, nullptr};
  const SwarmNode* node = listed_node(docker, instance);
  return {node != nullptr && node->is_schedulable() && !changes_disks(disks, instance) ? Reach::kOneNode
                                                                                       : Reach::kNoneForNow,
          instance, node};
}

bool VolumeView::is_deployed(const std::string& app) const {
  if (!records.contains(app) || records.at(app).phase == AppPhase::kRemoving) return false;
  return records.at(app).phase != AppPhase::kFailed || !services_of(app).empty();
}

bool VolumeView::is_settled(const std::string& app) const {
  return !records.contains(app) || terrace::is_settled(records.at(app).phase, !services_of(app).empty());
}

std::string VolumeView::request_of(const std::string& app) const {
  return records.contains(app) ? records.at(app).request : "";
}

std::vector<const Service*> VolumeView::services_of(const std::string& app) const {
  std::vector<const Service*> found;
  for (const Service& service : docker.services) {
    if (service.app == app) found.push_back(&service);
  }
  return found;
}

const SwarmNode* VolumeView::node_of(const std::string& instance) const {
  return listed_node(docker, instance);
}

const VolumeInventory* VolumeView::inventory_of(const Place& place) const {
  const auto report = reports.find(reach(place).instance);
  if (report == reports.end() || changes_disks(disks, place.name)) return nullptr;
  if (disks != nullptr && disks->orders.contains(place.name) &&
      report->second.disk != disks->orders.at(place.name).volume)
    return nullptr;
  const std::optional<VolumeInventory>& inventory = report->second.inventory;
  return inventory ? &*inventory : nullptr;
}

std::optional<uint64_t> VolumeView::bytes_of(const std::string& volume, const Place& place) const {
  const auto report = reports.find(reach(place).instance);
  if (report == reports.end() || !report->second.volumes.contains(volume)) return std::nullopt;
  return report->second.volumes.at(volume);
}

const AppBackup* VolumeView::backup_for(const VolumeCopy& copy) const {
  const AppBackup* newest = nullptr;
  if (backups == nullptr) return newest;
  // Applications can share a volume, or hand it on. A backup before a restore has what the operator wanted to replace.
  const auto rank = [&](const AppBackup& each) {
    return std::tuple(each.app == copy.app, !each.was_replaced(copy.name), each.time);
  };
  for (const auto& [app, all] : *backups) {
    if (app != copy.app && copy.name.starts_with('/')) continue;  // its folder may have been on another node
    for (const AppBackup& backup : std::views::reverse(all)) {
      const std::vector<BackedUpCopy> saved = copies_in(backup, copy.name);
      if (std::ranges::count(saved, copy.number, &BackedUpCopy::number) == 0) continue;
      if (newest == nullptr || rank(*newest) < rank(backup)) newest = &backup;
      if (!backup.was_replaced(copy.name)) break;
    }
  }
  return newest;
}

}  // namespace terrace::node
