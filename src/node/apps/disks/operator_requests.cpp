// What operators ask for a disk. DiskBook::outcomes has each request that was taken, so none is taken twice.
#include <algorithm>

#include <fmt/format.h>

#include "node/apps/disks/disk_pass.h"

namespace terrace::node {

namespace {

constexpr int64_t kDiskRequestSeconds = 600;  // until a leader has taken it, and a recovery's instance is gone
constexpr int64_t kGiveUpSeconds = 3600;

}  // namespace

void DiskPass::take_requests() {
  const std::vector<DiskRequest>& requests = view_.requests.requests;
  std::erase_if(book_.outcomes, [&](const auto& each) {
    return !requests.empty() && std::ranges::count(requests, each.first, &DiskRequest::id) == 0;
  });
  for (const DiskRequest& request : requests) {
    const bool is_new = !book_.outcomes.contains(request.id);
    if (!is_new && (book_.outcomes.at(request.id).has_ended || request.kind != DiskRequest::kRecover)) continue;
    DiskOutcome outcome{.has_ended = true};
    if (request.kind == DiskRequest::kGiveUp) {
      if (KeptDisk* disk = disk_in(request.instance))
        disk->given_up = std::max(disk->given_up, request.time + kGiveUpSeconds);
    } else if (is_new && now_ - request.time >= kDiskRequestSeconds) {
      outcome.error = "The swarm had no leader for ten minutes after the operation.";
    } else if (request.kind == DiskRequest::kRecover) {
      outcome = recover(request);
    } else if (const Status<> begun = hand_over(request); begun.ok()) {
      outcome.has_ended = false;
    } else if (begun.error().code != Error::kConflict || now_ - request.time >= kDiskRequestSeconds / 2) {
      outcome.error = begun.error().message;
    } else {
      continue;
    }
    book_.outcomes[request.id] = std::move(outcome);
  }
}

// Fails with kConflict if the obstacle may pass.
Status<> DiskPass::hand_over(const DiskRequest& request) {
  const std::string &instance = request.instance, &successor = request.successor;
  KeptDisk* disk = disk_in(instance);
  if (disk == nullptr || disk->state != DiskState::kKept || !is_in_service(instance))
    return Failure{instance + " has no kept disk."};
  if (!disk->spare.empty()) return Failure{instance + " was launched with an agent that can't hand its disk over."};
  const DiskAnswer* answer = answer_of(instance);
  if (answer == nullptr || disk->former != Place() || has_job(disk->place) || has_run(instance))
    return fail_with(Error::kConflict, instance + (answer == nullptr ? " does not respond." : " has a job or a run."));
  if (std::ranges::any_of(disks_, [&](const KeptDisk& each) { return each.move.successor == instance; }))
    return fail_with(Error::kConflict, instance + " takes another disk.");
  if (!disk->is_protected) return fail_with(Error::kConflict, "The disk of " + instance + " is not kept yet.");
  if (answer->mounted != disk->volume || !answer->has_volumes || !answer->is_btrfs)
    return Failure{instance + " does not have its volumes on a data disk with btrfs."};
  if (listed(successor) == nullptr || listed(successor)->zone != disk->zone)
    return Failure{fmt::format("{} is not in {}.", successor, disk->zone)};
  if (const std::string why = misfit(*disk, successor); !why.empty())
    return fail_with(taken_.contains(Place(successor)) ? Error::kRefused : Error::kConflict,
                     fmt::format("{} {}.", successor, why));
  if (const std::string why = drawback(*disk, successor); !why.empty())
    return fail_with(has_run(successor) ? Error::kConflict : Error::kRefused, fmt::format("{} {}.", successor, why));
  disk->since = now_;
  begin_move(*disk, successor, request.id);
  return {};
}

DiskOutcome DiskPass::recover(const DiskRequest& request) {
  KeptDisk* disk = disk_in(request.instance);
  if (disk == nullptr) {
    const auto has_arrived = [&](const DiskEvent& each) {
      return each.kind == "arrived" && each.instance == request.instance &&
             each.time >= request.time - kDiskRequestSeconds;
    };
    if (std::ranges::any_of(book_.events, has_arrived)) return {.has_ended = true};
    return {true, fmt::format("No volume waits for a disk of {}.", request.instance)};
  }
  if (disk->volume.empty() && !request.snapshot.empty()) {
    if (disk->is_away()) return {};
    if (request.time <= disk->since)
      return {true, fmt::format("No node can mount the snapshot {}.", disk->snapshot.id)};
  }
  if (disk->arrived > request.time)
    return {true,
            fmt::format("{} has got its disk after the operation. That disk goes to another node.", request.instance)};
  if (now_ - request.time >= 2 * kDiskRequestSeconds) return {true, request.instance + " was not terminated."};
  if (disk->state == DiskState::kKept && !is_gone(request.instance)) return {};
  if (is_in_service(request.instance)) return {};
  if (!request.snapshot.empty() && disk->snapshot.id.empty())
    return {true, fmt::format("The snapshot {} no longer exists.", request.snapshot)};
  if (disk->state == DiskState::kMoving) abandon_move(*disk, "an operator has given it up", false);
  split_off(*disk, std::exchange(disk->spare, {}), DiskState::kSuperseded);
  split_off(*disk, disk->volume, DiskState::kSuperseded);
  disk->volume.clear();
  disk->freed = 0;
  disk->is_protected = true;
  disk->avoided.clear();
  if (request.snapshot.empty()) {
    enter(*disk, DiskState::kDeleted, fmt::format("An operator has given up the volumes of {}.", request.instance));
    return {.has_ended = true};
  }
  enter(*disk, DiskState::kWaiting,
        fmt::format("The volumes of {} go back to the snapshot {} of {}.", request.instance, disk->snapshot.id,
                    rfc3339(std::chrono::seconds(disk->snapshot.time))));
  return {};
}

}  // namespace terrace::node
