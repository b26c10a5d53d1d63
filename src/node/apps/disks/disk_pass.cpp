#include "node/apps/disks/disk_pass.h"

#include <algorithm>
#include <array>
#include <ranges>

#include <fmt/format.h>

#include "node/apps/volumes/disk_places.h"

namespace terrace::node {

namespace {

constexpr size_t kMaxDiskEvents = 200;
constexpr int64_t kTryRememberedSeconds = 3600;

}  // namespace

void add_event(DiskBook& book, DiskEvent event) {
  const auto is_same = [&](const DiskEvent& each) {
    return each.text == event.text && event.time - each.time < kTryRememberedSeconds;
  };
  if (event.kind == "failed" && std::ranges::any_of(book.events, is_same)) return;
  if (book.events.size() >= kMaxDiskEvents) book.events.erase(book.events.begin());
  book.events.push_back(std::move(event));
}

std::string key_of(const DiskCall& call) {
  static constexpr std::array kVerbs = {"keep", "detach", "force", "attach", "snapshot", "create", "delete", "delete"};
  return fmt::format("{} {}", kVerbs.at(call.kind), call.snapshot.empty() ? call.volume : call.snapshot);
}

std::string recover_command(const KeptDisk& disk) {
  return "terrace apps volumes recover " + disk.place.name;
}

DiskPass::DiskPass(const DiskView& view, DiskBook book)
    : view_(view),
      now_(view.swarm.now),
      plan_{std::move(book)},
      disks_(plan_.book.disks.begin(), plan_.book.disks.end()),
      taken_(places_with_copies(view.swarm, view.ledger)) {
  taken_.insert(view.wanted.begin(), view.wanted.end());
}

DiskPlan DiskPass::run() && {
  std::erase_if(book_.tried, [&](const auto& each) { return std::abs(now_ - each.second) >= kTryRememberedSeconds; });
  std::erase_if(book_.unkept,
                [&](const auto& each) { return !taken_.contains(Place(each.first)) || listed(each.first) == nullptr; });
  for (const Place& place : taken_) keep(place);
  for (KeptDisk& disk : disks_) {
    explain(disk, "");
    if (disk.former != Place() && has_followed(disk, view_.ledger)) disk.former = {};
    if (disk.has_copies()) note_outside(disk);
  }
  take_requests();
  for (KeptDisk& disk : disks_) {
    follow_volume(disk);
    follow_node(disk);
    note_freed(disk);
    if (disk.state == DiskState::kWaiting) find_successor(disk);
    if (disk.state == DiskState::kMoving) move(disk);
    if (disk.state == DiskState::kLost) follow_loss(disk);
    if (disk.state == DiskState::kRetiring && disk.volume.empty()) find_stray(disk);
    if (disk.state == DiskState::kRetiring) delete_when_saved(disk);
    keep_snapshots(disk);
  }
  for (const KeptDisk& disk : disks_) {
    for (const std::string* volume : {&disk.volume, &disk.move.copy}) follow_orders(disk, *volume);
    if (disk.is_away()) follow_orders(disk, disk.spare);  // a successor may have tried it
    prune_snapshots(disk);
  }
  // A node remembers its last order.
  std::erase_if(book_.orders, [&](const auto& each) { return listed(each.first) == nullptr && is_gone(each.first); });
  disks_.remove_if([&](const KeptDisk& disk) {
    return disk.state == DiskState::kDeleted && now_ - disk.since > kStaleFactSeconds && !volume_of(disk.volume) &&
           std::ranges::count(view_.facts.snapshots, disk.volume, &EbsSnapshot::volume) == 0;
  });
  book_.disks.assign(disks_.begin(), disks_.end());
  return std::move(plan_);
}

const EbsVolume* DiskPass::volume_of(const std::string& id) const {
  const auto found = view_.facts.volumes.find(id);
  return found == view_.facts.volumes.end() || found->second.state == EbsVolume::kDeleting ? nullptr : &found->second;
}

const DiskAnswer* DiskPass::answer_of(const std::string& instance) const {
  const auto found = view_.answers.find(instance);
  return found == view_.answers.end() ? nullptr : &found->second;
}

const Instance* DiskPass::listed(const std::string& instance) const {
  for (const auto& [role, group] : view_.groups.groups) {
    if (const Instance* found = group.find(instance)) return found;
  }
  return nullptr;
}

bool DiskPass::is_gone(const std::string& instance) const {
  const Instance* known = listed(instance);
  return view_.swarm.gone.contains(instance) || view_.terminated.contains(instance) ||
         (known != nullptr && known->lifecycle.starts_with("Terminat"));
}

bool DiskPass::is_in_service(const std::string& instance) const {
  return listed(instance) != nullptr && !listed(instance)->leaving() && !is_gone(instance);
}

// A leader of 0.4.0 calls the copies on a kept disk lost. A service may write before the ledger learns of its task.
bool DiskPass::has_data(const KeptDisk& disk) const {
  return disk.former != Place() || std::ranges::any_of(view_.ledger.copies, [&](const VolumeCopy& copy) {
           const bool is_blank =
               copy.is_missing || (copy.state == CopyState::kUnused && copy.is_empty && copy.services.empty());
           return copy.place == disk.place && !is_blank && !disk.outside.contains(copy.name) &&
                  needs_disk(view_.swarm, copy);
         });
}

KeptDisk* DiskPass::disk_in(const std::string& instance) {
  const auto found = std::ranges::find_if(disks_, [&](const KeptDisk& each) {
    return each.place.name == instance && (each.has_copies() || each.state == DiskState::kLost);
  });
  return found == disks_.end() ? nullptr : &*found;
}

KeptDisk* DiskPass::recorded(const std::string& volume) {
  const auto found = std::ranges::find(disks_, volume, &KeptDisk::volume);
  return found == disks_.end() ? nullptr : &*found;
}

KeptDisk& DiskPass::record(const std::string& volume, const std::string& instance, const std::string& role) {
  KeptDisk& disk = disks_.emplace_back(KeptDisk{.volume = volume, .place = Place(instance), .role = role, .zone = ""});
  disk.since = now_;
  if (const EbsVolume* known = volume_of(volume)) std::tie(disk.zone, disk.gib) = std::tie(known->zone, known->gib);
  return disk;
}

// Gives a further volume of a disk an entry of its own.
KeptDisk* DiskPass::split_off(const KeptDisk& disk, const std::string& volume, DiskState state) {
  if (volume.empty()) return nullptr;
  KeptDisk& other = record(volume, disk.place.name, disk.role);
  if (volume == disk.volume) {
    std::tie(other.zone, other.gib, other.snapshot) = std::tie(disk.zone, disk.gib, disk.snapshot);
    std::tie(other.arrived, other.freed) = std::tie(disk.arrived, disk.freed);
  }
  const bool retires = state == DiskState::kRetiring;
  enter(other, state,
        fmt::format("The disk {} {}.", volume,
                    retires ? "is no longer needed" : "is no longer used, and stays until an operator deletes it"));
  return &other;
}

void DiskPass::enter(KeptDisk& disk, DiskState state, const std::string& text) {
  disk.state = state;
  disk.since = now_;
  disk.missed = 0;
  explain(disk, "");
  note(disk, to_string(state), text);
}

void DiskPass::note(const KeptDisk& disk, const char* kind, const std::string& text) {
  add_event(book_, {now_, kind, disk.volume, disk.place.name, text});
}

void DiskPass::explain(KeptDisk& disk, std::string why, std::string command, bool needs_operator) const {
  const auto events = std::views::reverse(book_.events);
  const auto last = std::ranges::find(events, disk.volume, &DiskEvent::volume);
  if (!why.empty() && last != events.end() && last->kind == "failed" && now_ - last->time < kTryRememberedSeconds)
    why += " " + last->text;
  std::tie(disk.why, disk.command, disk.needs_operator) =
      std::tuple(std::move(why), std::move(command), needs_operator);
}

// The time changes the book, so a leader that has been replaced fails to store it, and makes no call.
void DiskPass::call(DiskCall call, int64_t retry_seconds) {
  const auto [tried, is_first] = book_.tried.try_emplace(key_of(call), now_);
  if (!is_first && now_ - tried->second < retry_seconds) return;
  tried->second = now_;
  plan_.calls.push_back(std::move(call));
}

// The time keeps the numbers growing if the book is lost.
void DiskPass::order(const std::string& instance, const std::string& volume, std::set<std::string> images) {
  const auto [known, is_first] = book_.orders.try_emplace(instance);
  if (!is_first && known->second.volume == volume) return;
  const DiskAnswer* answer = answer_of(instance);
  const uint64_t last = std::max(known->second.number, answer == nullptr ? 0 : answer->order);
  known->second = {std::max(last + 1, static_cast<uint64_t>(now_)), volume, std::move(images)};
}

bool DiskPass::has_obeyed(const std::string& instance) const {
  const DiskAnswer* answer = answer_of(instance);
  return answer != nullptr && book_.orders.contains(instance) && answer->order == book_.orders.at(instance).number &&
         answer->is_released;
}

bool DiskPass::stays_missing(KeptDisk& disk, const std::string& volume) const {
  if (volume_of(volume) != nullptr) {
    disk.missed = 0;
  } else if (disk.missed == 0) {
    disk.missed = now_;
  }
  return disk.missed != 0 && now_ - disk.missed >= kStaleFactSeconds;
}

}  // namespace terrace::node
