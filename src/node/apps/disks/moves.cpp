// Takes a disk to its successor. No task writes to it there before it has arrived, so a move can end at any step.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/age.h"
#include "node/apps/disks/disk_pass.h"
#include "node/apps/tasks/stopping.h"

namespace terrace::node {

namespace {

constexpr int64_t kMoveRetrySeconds = 5;
constexpr int64_t kStrayRetrySeconds = 60;
constexpr int64_t kDetachRetrySeconds = 15;
constexpr int64_t kShutdownWaitSeconds = 300;  // before a detachment is forced
constexpr int64_t kSlowStepSeconds = 600;      // after which an operator may prefer the last snapshot

struct MoveStepRules {
  int64_t timeout;   // in seconds; 0 for none
  const char* text;  // what it waits for. {0} is the successor, {1} its zone, {2} the old node
};
constexpr std::array kMoveSteps = {
    MoveStepRules{0, ""},
    MoveStepRules{0, "EC2 to detach it from {2}"},
    MoveStepRules{0, "a snapshot, to reach {1}"},
    MoveStepRules{600, "a volume from its snapshot in {1}"},
    MoveStepRules{600, "{0} to release its own disk"},
    MoveStepRules{900, "{2} to release it"},
    MoveStepRules{90, "EC2 to attach it to {0}"},
    MoveStepRules{300, "{0} to mount it"},
};

const MoveStepRules& rules_of(const DiskMove& move) {
  return kMoveSteps.at(static_cast<size_t>(move.step));
}

std::string awaited_by(const KeptDisk& disk) {
  return fmt::format(fmt::runtime(rules_of(disk.move).text), disk.move.successor, disk.move.zone, disk.place.name);
}

const std::string& target_of(const KeptDisk& disk) {
  return disk.move.copy.empty() ? disk.volume : disk.move.copy;
}

std::set<std::string> images_on(const DiskView& view, const Place& place) {
  std::set<std::pair<std::string, std::string>> placed;
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.place != place || copy.state != CopyState::kInUse) continue;
    for (const auto& [service, nodes] : copy.services) placed.emplace(copy.app, service);
  }
  std::set<std::string> images;
  for (const Service& service : view.swarm.docker.services) {
    if (placed.contains({service.app, service.name})) images.insert(service.task.image);
  }
  return images;
}

}  // namespace

void DiskPass::begin_move(KeptDisk& disk, const std::string& successor, const std::string& request) {
  disk.state = DiskState::kMoving;
  disk.move = {.successor = successor, .zone = listed(successor)->zone, .request = request};
  begin_step(disk, request.empty() ? DiskStep::kFree : DiskStep::kClear);
}

void DiskPass::begin_step(KeptDisk& disk, DiskStep step) {
  disk.move.step = step;
  disk.move.since = now_;
  disk.missed = 0;
  // A move that was abandoned in this second has left its token in a further entry.
  if (step == DiskStep::kCreate) disk.move.token = fmt::format("{}-{}-{}", disk.snapshot.id, now_, disks_.size());
  note(disk, to_string(step), fmt::format("The disk of {} waits for {}.", disk.place.name, awaited_by(disk)));
}

void DiskPass::move(KeptDisk& disk) {
  const std::string successor = disk.move.successor;
  if (!is_in_service(successor)) return abandon_move(disk, successor + " is gone", false);
  if (taken_.contains(Place(successor))) return abandon_move(disk, successor + " has got a volume", false);
  for (DiskStep before = DiskStep::kNone; disk.state == DiskState::kMoving && before != disk.move.step;) {
    before = disk.move.step;
    take_step(disk);
  }
  if (disk.state != DiskState::kMoving) return;
  int64_t timeout = rules_of(disk.move).timeout;
  if (disk.move.step == DiskStep::kRelease) timeout += whole_seconds(longest_finish(view_.swarm.docker.services));
  if (timeout != 0 && now_ - disk.move.since >= timeout) {
    abandon_move(disk, fmt::format("it has waited {} seconds for {}", timeout, awaited_by(disk)), true);
  } else {
    explain_move(disk);
  }
}

void DiskPass::explain_move(KeptDisk& disk) const {
  const std::string why = fmt::format("It goes to {}, and waits for {}.", disk.move.successor, awaited_by(disk));
  if (rules_of(disk.move).timeout != 0 || now_ - disk.move.since < kSlowStepSeconds || disk.snapshot.id.empty())
    return explain(disk, why);
  explain(disk,
          fmt::format("{} Waiting loses nothing. If {} is down, you can continue from the snapshot of {}.", why,
                      disk.zone, rfc3339(std::chrono::seconds(disk.snapshot.time))),
          recover_command(disk));
}

void DiskPass::take_step(KeptDisk& disk) {
  DiskMove& move = disk.move;
  const EbsVolume* target = volume_of(target_of(disk));
  const bool is_available = target != nullptr && target->state == EbsVolume::kAvailable;
  switch (move.step) {
    case DiskStep::kFree:
      if (disk.volume.empty()) return begin_step(disk, DiskStep::kCreate);
      if (is_available) return begin_step(disk, move.zone == disk.zone ? DiskStep::kClear : DiskStep::kSnapshot);
      if (is_in_service(disk.place.name)) abandon_move(disk, disk.place.name + " is back", false);
      return;
    case DiskStep::kSnapshot:
      if (const EbsSnapshot* last = last_snapshot(disk)) {
        disk.snapshot = {last->id, last->time};
        return begin_step(disk, DiskStep::kCreate);
      }
      if (!view_.policy.carry_fresh_snapshot && !disk.snapshot.id.empty()) return begin_step(disk, DiskStep::kCreate);
      if (const Instance* other = listed(choose_successor(disk)); other != nullptr && other->zone == disk.zone)
        begin_move(disk, other->id, "");
      return;
    case DiskStep::kCreate:
      return create_copy(disk);
    case DiskStep::kClear:
      return clear_successor(disk);
    case DiskStep::kRelease:
      if (!has_job(disk.place) && !has_run(disk.place.name)) order(disk.place.name, "");
      if (is_available && (has_obeyed(disk.place.name) || is_gone(disk.place.name)))
        begin_step(disk, DiskStep::kAttach);
      return;
    case DiskStep::kAttach:
      if (target != nullptr && target->state == EbsVolume::kAttached && target->instance == move.successor)
        begin_step(disk, DiskStep::kMount);
      return;
    case DiskStep::kMount:
      return await_mount(disk);
    case DiskStep::kNone:
      return;
  }
}

// note_result() stores the new volume, or takes the token away after a refusal.
void DiskPass::ask_for_copy(const KeptDisk& disk, int64_t retry_seconds) {
  call({.kind = DiskCall::kCreate,
        .volume = disk.volume,
        .snapshot = disk.snapshot.id,
        .zone = disk.move.zone,
        .token = disk.move.token},
       retry_seconds);
}

void DiskPass::create_copy(KeptDisk& disk) {
  const DiskMove& move = disk.move;
  if (move.copy.empty() && move.token.empty()) {
    abandon_move(disk, "EC2 has created no volume from the snapshot " + disk.snapshot.id, true);
  } else if (move.copy.empty()) {
    ask_for_copy(disk, kMoveRetrySeconds);
  } else if (const EbsVolume* copy = volume_of(move.copy); stays_missing(disk, move.copy)) {
    abandon_move(disk, fmt::format("the new volume {} has vanished, as it does if KMS denies its key", move.copy),
                 false);
  } else if (copy != nullptr && copy->state == EbsVolume::kError) {
    abandon_move(disk, "EC2 reports an error of the new volume " + move.copy, false);
  } else if (copy != nullptr && copy->state == EbsVolume::kAvailable) {
    begin_step(disk, DiskStep::kClear);
  }
}

void DiskPass::clear_successor(KeptDisk& disk) {
  DiskMove& move = disk.move;
  const auto given = book_.orders.find(move.successor);
  if (given == book_.orders.end() || given->second.volume != target_of(disk)) {
    if (!misfit(disk, move.successor).empty()) return;
    move.own = answer_of(move.successor)->mounted;
    if (!move.own.empty() && recorded(move.own) == nullptr) record(move.own, move.successor, disk.role);
    return order(move.successor, target_of(disk), images_on(view_, disk.place));
  }
  const EbsVolume* own = volume_of(move.own);
  if (has_obeyed(move.successor) && (move.own.empty() || (own != nullptr && own->instance != move.successor)))
    begin_step(disk, move.request.empty() ? DiskStep::kAttach : DiskStep::kRelease);
}

// A recovery that no node can mount must end, so that an operator can restore a backup.
void DiskPass::doubt_snapshot(KeptDisk& disk) {
  const int64_t first = book_.tried.try_emplace("mount " + disk.snapshot.id, now_).first->second;
  if (now_ - first >= kSlowStepSeconds)
    enter(disk, DiskState::kLost, fmt::format("No node can mount the snapshot {}.", disk.snapshot.id));
}

void DiskPass::await_mount(KeptDisk& disk) {
  const std::string successor = disk.move.successor;
  if (!has_obeyed(successor)) return;
  if (const std::string& error = answer_of(successor)->error; !error.empty()) {
    // Early nodes may have their two disks swapped.
    const bool tries_spare = !disk.spare.empty() && book_.tried.try_emplace("swap " + disk.place.name, now_).second;
    abandon_move(disk, fmt::format("{} can't mount it: {}", successor, error), !tries_spare);
    if (disk.volume.empty()) return doubt_snapshot(disk);
    if (disk.spare.empty()) return;
    std::swap(disk.volume, disk.spare);
    disk.snapshot = {};
    disk.freed = 0;
    return;
  }
  if (!view_.policy.wait_for_inventory) return arrive(disk, {});
  const auto report = view_.swarm.reports.find(successor);
  if (answer_of(successor)->mounted == target_of(disk) && report != view_.swarm.reports.end() &&
      report->second.disk == target_of(disk) && report->second.inventory)
    arrive(disk, *report->second.inventory);
}

// The ledger compares the identities before any hold changes. The tasks of a volume that is not there then wait.
void DiskPass::arrive(KeptDisk& disk, const VolumeInventory& inventory) {
  const DiskMove move = std::exchange(disk.move, {});
  note(disk, "arrived", fmt::format("The disk of {} has arrived on {}.", disk.place.name, move.successor));
  const bool is_whole = std::ranges::all_of(view_.ledger.copies, [&](const VolumeCopy& copy) {
    if (copy.place != disk.place || !is_named_volume(copy.name) || !copy.is_live() || copy.is_empty) return true;
    return inventory.contains(copy.name) &&
           (copy.identity.empty() || inventory.at(copy.name).identity == copy.identity);
  });
  split_off(disk, std::exchange(disk.spare, {}), is_whole ? DiskState::kRetiring : DiskState::kSuperseded);
  if (KeptDisk* own = disk_in(move.successor)) retire(*own, "its node has got another");
  if (!move.copy.empty()) {
    split_off(disk, disk.volume, DiskState::kRetiring);
    disk.volume = move.copy;
  }
  if (!move.request.empty()) book_.outcomes[move.request] = {.has_ended = true};
  disk.former = std::exchange(disk.place, Place(move.successor));
  disk.state = DiskState::kKept;
  disk.zone = move.zone;
  disk.since = disk.arrived = now_;
  disk.freed = disk.given_up = 0;
  disk.avoided.clear();
  disk.is_protected = true;  // as each volume that is attached after the launch
}

// Only CreateVolume's answer tells whether an abandoned move has left a volume. This entry waits for it.
void DiskPass::find_stray(KeptDisk& stray) {
  if (!stray.move.token.empty() && stray.move.copy.empty()) return ask_for_copy(stray, kStrayRetrySeconds);
  stray.volume = std::exchange(stray.move, {}).copy;
  const std::string snapshot = std::exchange(stray.snapshot, {}).id;
  if (stray.volume.empty())
    return enter(stray, DiskState::kDeleted, fmt::format("EC2 has created no volume from the snapshot {}.", snapshot));
  enter(stray, DiskState::kRetiring, fmt::format("The disk {} is no longer needed.", stray.volume));
}

void DiskPass::abandon_move(KeptDisk& disk, const std::string& why, bool blames_successor) {
  if (!disk.move.token.empty() && disk.move.copy.empty()) {
    KeptDisk& stray = record("", disk.place.name, disk.role);
    stray.state = DiskState::kRetiring;
    stray.snapshot = disk.snapshot;
    stray.move = {DiskStep::kCreate, disk.move.since, "", disk.move.zone, "", disk.move.token};
  }
  const std::string target = target_of(disk);
  const DiskMove move = std::exchange(disk.move, {});
  const auto given = book_.orders.find(move.successor);
  if (given != book_.orders.end() && !target.empty() && given->second.volume == target) {
    order(move.successor, move.own);
    if (KeptDisk* own = move.own.empty() ? nullptr : recorded(move.own)) {
      own->arrived = now_;
      own->is_protected = false;
    }
  }
  // The successor may have it, although EC2 still calls it available.
  if (KeptDisk* copy = split_off(disk, move.copy, DiskState::kRetiring)) {
    copy->place = Place(move.successor);
    copy->arrived = now_;
  }
  if (blames_successor) disk.avoided[move.successor] = now_;
  const std::string text = fmt::format("The disk of {} has not gone to {}, because {}{}", disk.place.name,
                                       move.successor, why, why.ends_with('.') ? "" : ".");
  if (!move.request.empty()) book_.outcomes[move.request] = {true, text};
  disk.state = DiskState::kWaiting;
  disk.missed = 0;
  note(disk, "failed", text);
  explain(disk, "It waits for another attempt.");
  if (is_in_service(disk.place.name) && !disk.volume.empty()) go_home(disk);
}

// The attachment is the fence. Only a node that has released a disk, or that EC2 is shutting down, loses it.
void DiskPass::follow_orders(const KeptDisk& disk, const std::string& volume) {
  const EbsVolume* known = volume_of(volume);
  if (known == nullptr || disk.state == DiskState::kDeleted) return;
  if (known->state == EbsVolume::kAvailable) {
    const bool is_due =
        disk.move.step == DiskStep::kAttach ? volume == target_of(disk) : disk.state == DiskState::kKept;
    const std::string& node = disk.state == DiskState::kKept ? disk.place.name : disk.move.successor;
    if (is_due && is_in_service(node) && has_obeyed(node) && book_.orders.at(node).volume == volume)
      call({.kind = DiskCall::kAttach, .volume = volume, .instance = node}, kMoveRetrySeconds);
    return;
  }
  const std::string& node = known->instance;
  const auto given = book_.orders.find(node);
  const bool is_unwanted = given != book_.orders.end() && given->second.volume != volume;
  if (is_unwanted && known->state != EbsVolume::kDetaching && (has_obeyed(node) || !view_.policy.wait_for_release))
    return call({.kind = DiskCall::kDetach, .volume = volume, .instance = node}, kDetachRetrySeconds);
  // A node that gets its own disk back has no other attempt to fall back on.
  const bool is_stuck = known->state == EbsVolume::kAttaching && disk.state == DiskState::kKept && has_obeyed(node);
  if (is_stuck && answer_of(node)->mounted.empty()) {
    const auto began = book_.tried.find(key_of({.kind = DiskCall::kAttach, .volume = volume}));
    if (began == book_.tried.end() || now_ - began->second >= kStaleFactSeconds)
      call({.kind = DiskCall::kDetach, .volume = volume, .instance = node}, kDetachRetrySeconds);
    return;
  }
  const Instance* instance = listed(node);
  const bool is_shutting_down =
      instance != nullptr && instance->lifecycle.starts_with("Terminat") && instance->lifecycle != "Terminating:Wait";
  if (!disk.is_away() || !(is_shutting_down || (is_unwanted && has_obeyed(node)))) return;
  if (now_ - book_.tried.try_emplace(fmt::format("free {} {}", volume, node), now_).first->second >=
      kShutdownWaitSeconds)
    call({.kind = DiskCall::kForceDetach, .volume = volume, .instance = node}, kShutdownWaitSeconds);
}

}  // namespace terrace::node
