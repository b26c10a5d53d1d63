#include "node/apps/volumes/disk_places.h"

#include <algorithm>

namespace terrace::node {

namespace {

bool is_other_folder(const std::string& name) {
  return name.starts_with('/') && !is_on_data_disk(name);
}

bool has_arrived_with(const KeptDisk& disk, const VolumeCopy& copy) {
  return copy.place == disk.former && !is_other_folder(copy.name) && !disk.outside.contains(copy.name);
}

}  // namespace

bool is_outside_disk(const VolumeView& view, const VolumeCopy& copy) {
  const KeptDisk* disk = view.disk_of(copy.place);
  if (is_other_folder(copy.name) || (disk != nullptr && disk->outside.contains(copy.name))) return true;
  const auto is_bound = [&](const Mount& each) { return each.source == copy.name && is_other_folder(each.folder); };
  return std::ranges::any_of(view.docker.services, [&](const Service& each) {
    return each.app == copy.app && std::ranges::any_of(each.task.mounts, is_bound);
  });
}

bool needs_disk(const VolumeView& view, const VolumeCopy& copy) {
  if (copy.state == CopyState::kObsolete || is_outside_disk(view, copy)) return false;
  return !copy.is_found || std::ranges::none_of(view.docker.services, [&](const Service& each) {
    return each.is_global() && each.task.volumes.contains(copy.name);
  });
}

std::set<Place> places_with_copies(const VolumeView& view, const VolumeLedger& ledger) {
  std::set<Place> places;
  for (const VolumeCopy& copy : ledger.copies) {
    if (!places.contains(copy.place) && needs_disk(view, copy)) places.insert(copy.place);
  }
  return places;
}

bool awaits_disk(const VolumeView& view, const SwarmNode& node, bool has_copies) {
  if (view.disks == nullptr) return false;
  const auto report = view.reports.find(node.instance);
  const bool could_take = !has_copies && report != view.reports.end() && !report->second.disk.empty();
  return std::ranges::any_of(view.disks->disks, [&](const KeptDisk& disk) {
    if (disk.former != Place() && disk.place.name == node.instance) return true;
    if (disk.state == DiskState::kMoving) return disk.move.successor == node.instance;
    return disk.state == DiskState::kWaiting && disk.role == node.role && could_take;
  });
}

bool has_given_disk_away(const VolumeView& view, const Place& place) {
  return view.disks != nullptr && view.disks->orders.contains(place.name) &&
         view.disks->orders.at(place.name).volume.empty();
}

bool is_on_moved_disk(const VolumeView& view, const VolumeLedger& ledger, const Service& service) {
  return std::ranges::any_of(ledger.copies, [&](const VolumeCopy& copy) {
    if (copy.app != service.app || !copy.services.contains(service.name)) return false;
    const KeptDisk* disk = view.disk_of(copy.place);
    return disk != nullptr && disk->arrived != 0;
  });
}

bool has_followed(const KeptDisk& disk, const VolumeLedger& ledger) {
  return std::ranges::none_of(ledger.copies, [&](const VolumeCopy& copy) { return has_arrived_with(disk, copy); });
}

void follow_disks(const VolumeView& view, VolumeLedger& ledger) {
  if (view.disks == nullptr) return;
  for (const KeptDisk& disk : view.disks->disks) {
    if (disk.former == Place() || has_followed(disk, ledger)) continue;
    // These were on the disk that the node has set aside.
    std::erase_if(ledger.copies, [&](const VolumeCopy& copy) {
      return copy.place == disk.place && (copy.is_found || copy.state == CopyState::kObsolete);
    });
    for (VolumeCopy& copy : ledger.copies) {
      if (!has_arrived_with(disk, copy)) continue;
      copy.place = disk.place;
      if (copy.is_lost() && !copy.is_missing) copy.state = CopyState::kUnused;
    }
  }
}

}  // namespace terrace::node
