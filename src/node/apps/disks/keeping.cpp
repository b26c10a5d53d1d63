// A disk is kept from its first copy on. It then follows the fate of its volume and of its node.
#include <algorithm>

#include <fmt/format.h>

#include "node/apps/disks/disk_pass.h"
#include "node/apps/volumes/disk_places.h"

namespace terrace::node {

namespace {

constexpr int64_t kKeepRetrySeconds = 5;
constexpr int64_t kDeniedRetrySeconds = 60;

std::string attached_as(const DiskFacts& facts, const std::string& instance, const char* device) {
  for (const auto& [id, volume] : facts.volumes) {
    if (volume.instance == instance && volume.device == device) return id;
  }
  return {};
}

bool has_task(const VolumeView& swarm, const std::string& instance) {
  const SwarmNode* node = swarm.node_of(instance);
  return node != nullptr && node->is_up() && std::ranges::any_of(swarm.docker.tasks, [&](const SwarmTask& task) {
           return task.node_id == node->id && task.may_still_run();
         });
}

}  // namespace

void DiskPass::keep(const Place& place) {
  const std::string& instance = place.name;
  if (disk_in(instance) != nullptr || listed(instance) == nullptr || view_.terminated.contains(instance)) return;
  const std::string docker = attached_as(view_.facts, instance, "xvdb");
  std::string data = attached_as(view_.facts, instance, "xvdc");
  const DiskAnswer* answer = answer_of(instance);
  const auto report = view_.swarm.reports.find(instance);
  // Any worker can forge a report, so it only confirms what is usual.
  bool is_sure = report != view_.swarm.reports.end() && report->second.disk == data;
  std::string other = docker;
  if (answer != nullptr && volume_of(answer->mounted) != nullptr) {
    if (answer->mounted == docker) other = data;
    data = answer->mounted;
    is_sure = answer->has_volumes;
  }
  if (data.empty() || recorded(data) != nullptr) {
    if (!is_gone(instance)) book_.unkept[instance] = "EC2 shows no usable data disk on it.";
    return;
  }
  const auto has_it = [&](const auto& group) { return group.second.find(instance) != nullptr; };
  KeptDisk& disk = record(data, instance, std::ranges::find_if(view_.groups.groups, has_it)->first);
  if (!is_sure) disk.spare = other;
  book_.unkept.erase(instance);
}

void DiskPass::protect(KeptDisk& disk) {
  bool is_shown = volume_of(disk.volume) != nullptr;
  for (const std::string& id : {disk.volume, disk.spare}) {
    const EbsVolume* volume = volume_of(id);
    if (volume == nullptr || !volume->is_deleted_on_termination) continue;
    is_shown = false;
    if (taken_.contains(disk.place))
      call({.kind = DiskCall::kKeep, .volume = id, .instance = volume->instance, .device = volume->device},
           book_.unkept.contains(disk.place.name) ? kDeniedRetrySeconds : kKeepRetrySeconds);
  }
  if (!is_shown) return;
  // A successor that gets its own disk back must take no volume while it may still have the other.
  const std::string& node = disk.place.name;
  if (!disk.is_protected && book_.orders.contains(node) && is_in_service(node) &&
      !(has_obeyed(node) && answer_of(node)->mounted == disk.volume))
    return;
  book_.unkept.erase(disk.place.name);
  if (!std::exchange(disk.is_protected, true) && taken_.contains(disk.place))
    note(disk, "kept", fmt::format("The data disk {} now outlives {}.", disk.volume, disk.place.name));
}

// The list outlasts the services that tell of such a copy. Nodes from 0.1.0 have all volumes on Docker's disk.
void DiskPass::note_outside(KeptDisk& disk) const {
  if (disk.former != Place()) return;
  const DiskAnswer* answer = disk.spare.empty() ? nullptr : answer_of(disk.place.name);
  const bool has_answer = answer != nullptr && !answer->mounted.empty();
  if (has_answer && answer->mounted == disk.spare) {
    std::swap(disk.volume, disk.spare);
    disk.snapshot = {};
  }
  std::set<std::string> outside;
  for (const VolumeCopy& copy : view_.ledger.copies) {
    if (copy.place == disk.place && !copy.name.starts_with('/') &&
        (is_outside_disk(view_.swarm, copy) || (has_answer && !answer->has_volumes)))
      outside.insert(copy.name);
  }
  disk.outside = std::move(outside);
}

void DiskPass::follow_volume(KeptDisk& disk) {
  const EbsVolume* volume = volume_of(disk.volume);
  if (volume != nullptr) std::tie(disk.zone, disk.gib) = std::tie(volume->zone, volume->gib);
  const bool is_broken = volume != nullptr && volume->state == EbsVolume::kError;
  if (disk.state == DiskState::kDeleted) {
    const bool was_retiring = book_.tried.contains(key_of({.kind = DiskCall::kDelete, .volume = disk.volume}));
    if (volume != nullptr && now_ - disk.since > kStaleFactSeconds)
      enter(disk, was_retiring ? DiskState::kRetiring : DiskState::kSuperseded,
            fmt::format("EC2 lists the disk {} again.", disk.volume));
    return;
  }
  if (disk.state == DiskState::kLost) {
    if (volume != nullptr && !is_broken && now_ - disk.since > kStaleFactSeconds)
      enter(disk, DiskState::kWaiting, fmt::format("EC2 lists the disk {} again.", disk.volume));
    return;
  }
  // A disk that is being carried is in its last snapshot.
  if (disk.volume.empty() || !disk.move.token.empty() || !disk.move.copy.empty()) return;
  const bool is_missing = stays_missing(disk, disk.volume);
  if (disk.has_copies() && (is_missing || is_broken)) {
    const std::string fate =
        fmt::format("EC2 {} the disk {}", is_broken ? "reports an error of" : "no longer has", disk.volume);
    if (disk.state == DiskState::kMoving) abandon_move(disk, fate, false);
    split_off(disk, std::exchange(disk.spare, {}), DiskState::kSuperseded);
    enter(disk, DiskState::kLost, fate + ".");
  } else if (is_missing) {
    enter(disk, DiskState::kDeleted, fmt::format("The disk {} is deleted.", disk.volume));
  } else if (is_broken && disk.state == DiskState::kRetiring) {
    enter(disk, DiskState::kSuperseded, fmt::format("The disk {} is broken, and gets no last snapshot.", disk.volume));
  }
}

void DiskPass::follow_node(KeptDisk& disk) {
  if (!disk.has_copies()) return;
  const std::string& instance = disk.place.name;
  const EbsVolume* volume = volume_of(disk.volume);
  const bool is_there = volume != nullptr && volume->instance == instance;
  if (disk.state == DiskState::kKept) {
    protect(disk);
    if (!is_gone(instance) && (listed(instance) != nullptr || is_there)) {
      if (volume != nullptr && !is_there && !book_.orders.contains(instance))
        explain(disk, "Somebody has detached it. The next node gets it, once this one is replaced.",
                "terrace autorepair replace " + instance, true);
      return;
    }
    if (!disk.is_protected && has_data(disk)) return;  // EC2 deletes it, or shows that it has not
  }
  // An instance may only have been missing from its group.
  if (disk.state == DiskState::kWaiting && is_in_service(instance) && !disk.volume.empty()) return go_home(disk);
  if (!disk.move.request.empty() && is_in_service(instance)) return;
  const bool is_given_up = now_ < disk.given_up;
  if (is_given_up || !has_data(disk)) {
    const char* why = is_given_up ? "an operator has given it up" : "it has no volume";
    if (disk.state == DiskState::kMoving) abandon_move(disk, why, false);
    return retire(disk, why);
  }
  if (disk.state == DiskState::kKept)
    enter(disk, DiskState::kWaiting,
          fmt::format("{} is gone. Its disk {} waits for another node.", instance, disk.volume));
  // A node that is being drained can still unmount it. That stops Docker, which must first report its tasks as ended.
  if (is_there && disk.spare.empty() && listed(instance) != nullptr && is_gone(instance) &&
      !has_task(view_.swarm, instance))
    order(instance, "");
}

void DiskPass::go_home(KeptDisk& disk) {
  if (book_.orders.contains(disk.place.name)) order(disk.place.name, disk.volume);
  disk.arrived = now_;
  disk.freed = 0;
  enter(disk, DiskState::kKept, fmt::format("The disk {} stays with {}.", disk.volume, disk.place.name));
}

void DiskPass::retire(KeptDisk& disk, const std::string& why) {
  split_off(disk, std::exchange(disk.spare, {}), disk.outside.empty() ? DiskState::kRetiring : DiskState::kSuperseded);
  if (disk.volume.empty())
    return enter(disk, DiskState::kDeleted, fmt::format("The recovery of {} ends, because {}.", disk.place.name, why));
  enter(disk, DiskState::kRetiring,
        fmt::format("The disk {} of {} is no longer needed, because {}.", disk.volume, disk.place.name, why));
}

// While its node runs, the entry keeps new volumes away from there.
void DiskPass::follow_loss(KeptDisk& disk) {
  const bool exists = volume_of(disk.volume) != nullptr;
  // A node that waits for this disk is left without one, and auto-repair can replace it.
  if (const auto given = book_.orders.find(disk.place.name);
      given != book_.orders.end() && given->second.volume == disk.volume && answer_of(disk.place.name) != nullptr &&
      answer_of(disk.place.name)->mounted.empty())
    order(disk.place.name, "");
  if ((!has_data(disk) || now_ < disk.given_up) && !is_in_service(disk.place.name)) {
    return enter(disk, exists ? DiskState::kSuperseded : DiskState::kDeleted,
                 fmt::format("No volume waits for the lost disk {} any more.", disk.volume));
  }
  if (disk.volume.empty())
    return explain(disk, fmt::format("No node can mount its snapshot {}. Restore a backup.", disk.snapshot.id),
                   "terrace apps volumes", true);
  const std::string fate = exists ? "EC2 reports an error of this disk." : "EC2 no longer has this disk.";
  if (disk.snapshot.id.empty()) return explain(disk, fate + " It has no snapshot.", "terrace apps volumes", true);
  explain(disk, fmt::format("{} Its snapshot is of {}.", fate, rfc3339(std::chrono::seconds(disk.snapshot.time))),
          recover_command(disk), true);
}

}  // namespace terrace::node
