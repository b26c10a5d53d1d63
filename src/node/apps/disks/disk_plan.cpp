#include "node/apps/disks/disk_plan.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "node/apps/disks/disk_pass.h"
#include "node/apps/volumes/disk_places.h"

namespace terrace::node {

namespace {

constexpr int64_t kIdlePlanSeconds = 60;
constexpr int64_t kSlowPlanSeconds = 10;
constexpr int64_t kHurrySeconds = 600;  // CloudTrail records each request, so what lasts longer is polled slowly

std::string denial_text(const Error& error) {
  return fmt::format("IAM does not let the etcd nodes keep it ({}). Run \"terrace up etcd\".", error.message);
}

}  // namespace

DiskPlan plan_disks(const DiskView& view, DiskBook book) {
  return DiskPass(view, std::move(book)).run();
}

void note_result(DiskBook& book, const DiskCall& call, const Result<std::string>& result, int64_t now) {
  static constexpr std::array kActions = {"Keeping",   "Detaching",     "Detaching",
                                          "Attaching", "A snapshot of", "Creating a volume from",
                                          "Deleting",  "Deleting"};
  const auto is_meant = [&](const KeptDisk& each) {
    if (call.kind == DiskCall::kCreate) return each.move.token == call.token;
    return each.volume == call.volume || each.spare == call.volume || each.move.copy == call.volume;
  };
  const auto disk = std::ranges::find_if(book.disks, is_meant);
  if (disk == book.disks.end()) return;
  if (result.ok()) {
    if (call.kind == DiskCall::kCreate) disk->move.copy = *result;
    return;
  }
  const Error& error = result.error();
  if (call.kind == DiskCall::kKeep && error.code == Error::kDenied) {
    disk->is_protected = false;
    book.unkept[call.instance] = denial_text(error);
  }
  // A denial does not tell what an earlier call has created.
  if (call.kind == DiskCall::kCreate &&
      (error.code == Error::kRefused || (error.code == Error::kDenied && now == disk->move.since)))
    disk->move.token.clear();
  add_event(book, {now, "failed", disk->volume, disk->place.name,
                   fmt::format("{} {} has failed: {}{}", kActions.at(call.kind),
                               call.snapshot.empty() ? call.volume : call.snapshot, error.message,
                               error.message.ends_with('.') ? "" : ".")});
}

void note_denial(DiskBook& book, const std::set<Place>& places, const Error& error) {
  std::erase_if(book.unkept, [&](const auto& each) { return !places.contains(Place(each.first)); });
  for (const Place& place : places) {
    const KeptDisk* disk = book.disk_of(place);
    if (disk == nullptr || !disk->is_protected) book.unkept[place.name] = denial_text(error);
  }
}

DiskQuestions questions_of(const VolumeView& swarm, const VolumeLedger& ledger, const DiskBook& book,
                           const std::set<Place>& wanted, const DiskRequests& requests) {
  DiskQuestions asked;
  const auto plan_every = [&](int64_t seconds) { asked.pause = std::min(asked.pause.value_or(seconds), seconds); };
  const auto hurry_after = [&](int64_t time) { plan_every(swarm.now - time < kHurrySeconds ? 0 : kSlowPlanSeconds); };
  std::set<Place> taken = places_with_copies(swarm, ledger);
  taken.insert(wanted.begin(), wanted.end());
  for (const Place& place : taken) {
    const KeptDisk* disk = book.disk_of(place);
    if (disk != nullptr && disk->is_protected) continue;
    asked.instances.insert(place.name);
    if (swarm.reach(place).node == nullptr) continue;
    plan_every(book.unkept.contains(place.name) ? kIdlePlanSeconds : 0);
    asked.nodes.insert(place.name);
  }
  bool needs_successor = false;
  for (const KeptDisk& disk : book.disks) {
    plan_every(kIdlePlanSeconds);
    asked.volumes.insert({disk.volume, disk.spare, disk.move.copy});
    const SwarmNode* node = swarm.node_of(disk.place.name);
    const bool is_silent = node == nullptr || !node->is_up() || swarm.gone.contains(disk.place.name);
    const bool is_held = disk.has_copies() || disk.state == DiskState::kRetiring;
    if (is_held && (is_silent || disk.is_away()) && disk.freed == 0) asked.silent.insert(disk.place.name);
    if (disk.state == DiskState::kKept && !disk.spare.empty()) asked.nodes.insert(disk.place.name);
    if (disk.state == DiskState::kKept && is_silent)
      plan_every(disk.is_protected && swarm.gone.contains(disk.place.name) ? 0 : kSlowPlanSeconds);
    if (disk.state == DiskState::kRetiring && swarm.now - disk.since < kHurrySeconds) plan_every(kSlowPlanSeconds);
    if (disk.state == DiskState::kMoving) asked.nodes.insert(disk.move.successor);
    if (disk.is_away() || disk.former != Place()) hurry_after(std::max(disk.since, disk.move.since));
    needs_successor = needs_successor || (disk.is_away() && disk.move.step <= DiskStep::kSnapshot);
  }
  for (const SwarmNode& node : swarm.docker.nodes) {
    if (needs_successor && node.role != "etcd" && node.is_schedulable() && !taken.contains(Place(node.instance)))
      asked.nodes.insert(node.instance);
  }
  for (const auto& [instance, order] : book.orders) {
    if (swarm.node_of(instance) == nullptr || swarm.gone.contains(instance)) asked.silent.insert(instance);
    const auto report = swarm.reports.find(instance);
    const bool is_recent = swarm.now - static_cast<int64_t>(order.number) < kHurrySeconds;
    const bool is_done = report != swarm.reports.end() && report->second.disk == order.volume;
    if (is_recent || !is_done) asked.nodes.insert(instance);
    if (is_recent && !is_done && !order.volume.empty()) plan_every(0);
  }
  for (const DiskRequest& request : requests.requests) {
    if (book.outcomes.contains(request.id) && book.outcomes.at(request.id).has_ended) continue;
    hurry_after(request.time);
    if (request.kind == DiskRequest::kHandOver) asked.nodes.insert({request.instance, request.successor});
    if (request.kind == DiskRequest::kRecover) asked.silent.insert(request.instance);
  }
  asked.volumes.erase("");
  asked.nodes.erase("");
  return asked;
}

std::set<Place> unprotected_places(const VolumeView& swarm, const DiskBook& book, const VolumeLedger& stored,
                                   const VolumeLedger& next) {
  std::set<Place> places;
  for (const VolumeCopy& copy : next.copies) {
    const KeptDisk* disk = book.disk_of(copy.place);
    if (copy.is_found || (disk != nullptr && disk->is_protected) || book.unkept.contains(copy.place.name)) continue;
    if (swarm.reach(copy.place).node != nullptr && needs_disk(swarm, copy)) places.insert(copy.place);
  }
  // Tasks may run there already, and the ledger must go on following them.
  for (const VolumeCopy& copy : stored.copies) {
    if (places.contains(copy.place) && !copy.is_found && needs_disk(swarm, copy)) places.erase(copy.place);
  }
  return places;
}

}  // namespace terrace::node
