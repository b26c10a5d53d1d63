// A disk's snapshots: the regular ones, and the last one, which began after its last write.
#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "node/apps/disks/disk_pass.h"

namespace terrace::node {

namespace {

constexpr const char* kRegularReason = "regular";
constexpr int64_t kSnapshotRetrySeconds = 60;
constexpr int64_t kSnapshotGapSeconds = 15;  // that EC2 wants between two of one volume
constexpr int64_t kDeleteRetrySeconds = 60;

// Only a leader that has read this time in the book can have begun such a snapshot. So no clocks are compared.
std::string last_reason(const KeptDisk& disk) {
  return fmt::format("detached-{}", disk.freed);
}

// The newest comes first.
std::vector<const EbsSnapshot*> snapshots_of(const DiskFacts& facts, const KeptDisk& disk, EbsSnapshot::State state) {
  std::vector<const EbsSnapshot*> found;
  for (const EbsSnapshot& each : facts.snapshots) {
    if (each.volume == disk.volume && each.state == state) found.push_back(&each);
  }
  std::ranges::sort(found, std::greater(), [&](const EbsSnapshot* each) {
    return std::tuple(each->time, each->reason == last_reason(disk), std::string_view(each->id));
  });
  return found;
}

// An earlier snapshot would undo the restore, or even have half of it.
bool was_restored_since(const DiskView& view, const Place& place, int64_t time) {
  return std::ranges::any_of(view.jobs.jobs, [&](const DataJob& job) {
    const auto is_there = [&](const VolumeCopy& copy) { return copy.app == job.request.app && copy.place == place; };
    return !job.is_active() && job.has_replaced && job.since > time &&
           std::ranges::any_of(view.ledger.copies, is_there);
  });
}

}  // namespace

// Soon after an attachment, "available" may be an answer from before it.
void DiskPass::note_freed(KeptDisk& disk) const {
  const EbsVolume* volume = volume_of(disk.volume);
  if (disk.freed != 0 || volume == nullptr || volume->state != EbsVolume::kAvailable) return;
  if (disk.state != DiskState::kRetiring && !(disk.is_away() && disk.move.request.empty())) return;
  if (view_.terminated.contains(disk.place.name) || now_ - disk.arrived >= kStaleFactSeconds) disk.freed = now_;
}

// Begins it if needed, and returns null until it is complete.
const EbsSnapshot* DiskPass::last_snapshot(KeptDisk& disk) {
  note_freed(disk);
  if (disk.freed == 0) return nullptr;
  for (const EbsSnapshot::State state : {EbsSnapshot::kComplete, EbsSnapshot::kPending}) {
    for (const EbsSnapshot* each : snapshots_of(view_.facts, disk, state)) {
      if (each->reason == last_reason(disk)) return state == EbsSnapshot::kComplete ? each : nullptr;
    }
  }
  call({.kind = DiskCall::kSnapshot, .volume = disk.volume, .token = last_reason(disk)},
       now_ - disk.freed < kSnapshotRetrySeconds ? kSnapshotGapSeconds : kSnapshotRetrySeconds);
  return nullptr;
}

void DiskPass::keep_snapshots(KeptDisk& disk) {
  if (disk.move.step >= DiskStep::kCreate && disk.move.request.empty()) return;  // a volume may be made from it
  const bool exists = std::ranges::count(view_.facts.snapshots, disk.snapshot.id, &EbsSnapshot::id) > 0;
  if (!exists && !disk.volume.empty() && now_ - disk.snapshot.time > kStaleFactSeconds) disk.snapshot = {};
  const std::vector<const EbsSnapshot*> complete = snapshots_of(view_.facts, disk, EbsSnapshot::kComplete);
  if (!complete.empty() && complete.front()->time >= disk.snapshot.time)
    disk.snapshot = {complete.front()->id, complete.front()->time};
  const int64_t interval = static_cast<int64_t>(view_.settings.snapshot_minutes) * 60;
  if (interval == 0 || volume_of(disk.volume) == nullptr) return;
  if (disk.state == DiskState::kWaiting) (void)last_snapshot(disk);
  if (disk.state != DiskState::kKept || !has_data(disk)) return;
  const int64_t newest = complete.empty() ? 0 : complete.front()->time;
  const bool is_due = now_ - newest >= interval || was_restored_since(view_, disk.place, newest);
  if (is_due && snapshots_of(view_.facts, disk, EbsSnapshot::kPending).empty())
    call({.kind = DiskCall::kSnapshot, .volume = disk.volume, .token = kRegularReason}, kSnapshotRetrySeconds);
}

void DiskPass::prune_snapshots(const KeptDisk& disk) {
  size_t kept = 2;
  if (disk.state == DiskState::kDeleted) kept = now_ - disk.since < kLastSnapshotSeconds ? 1 : 0;
  std::vector<const EbsSnapshot*> doomed = snapshots_of(view_.facts, disk, EbsSnapshot::kComplete);
  doomed.erase(doomed.begin(), doomed.begin() + static_cast<ptrdiff_t>(std::min(kept, doomed.size())));
  std::ranges::copy(snapshots_of(view_.facts, disk, EbsSnapshot::kError), std::back_inserter(doomed));
  for (const EbsSnapshot* each : doomed) {
    const auto needs_it = [&](const KeptDisk& other) {
      return other.snapshot.id == each->id && (other.state != DiskState::kDeleted || (&other == &disk && kept > 0));
    };
    if (std::ranges::none_of(disks_, needs_it))
      call({.kind = DiskCall::kDeleteSnapshot, .volume = disk.volume, .snapshot = each->id}, kStaleFactSeconds);
  }
}

void DiskPass::delete_when_saved(KeptDisk& disk) {
  const DiskCall deletion{.kind = DiskCall::kDelete, .volume = disk.volume};
  const EbsVolume* volume = volume_of(disk.volume);
  if (volume == nullptr && book_.tried.contains(key_of(deletion)))
    return enter(disk, DiskState::kDeleted,
                 fmt::format("The disk {} is deleted. Its last snapshot {} stays for seven days.", disk.volume,
                             disk.snapshot.id));
  if (volume == nullptr || volume->state != EbsVolume::kAvailable) return;
  const EbsSnapshot* last = last_snapshot(disk);
  if (last != nullptr) disk.snapshot = {last->id, last->time};
  if (last != nullptr || !view_.policy.snapshot_before_deletion) call(deletion, kDeleteRetrySeconds);
}

}  // namespace terrace::node
