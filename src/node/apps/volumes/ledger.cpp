#include "node/apps/volumes/ledger.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "base/age.h"
#include "node/apps/volumes/disk_places.h"
#include "node/apps/volumes/first_starts.h"
#include "node/apps/volumes/homes.h"
#include "node/apps/volumes/known_data.h"

namespace terrace::node {

namespace {

constexpr int64_t kInventoryDelaySeconds = 60;  // until a node's report is sure to show a change
constexpr size_t kMaxFoundCopies = 10'000;      // so that the ledger stays below its limit

void note_loss(const VolumeView& view, VolumeCopy& copy, std::string sentence) {
  copy.loss = std::move(sentence);
  copy.loss_request = view.request_of(copy.app);
}

// Only a service without terrace's hold has a task where the ledger has no copy for it.
void note_stray_task(const VolumeView& view, const VolumeUser& user, const Place& place, bool is_held,
                     VolumeLedger& ledger) {
  const std::vector<Place> places = places_of(user, ledger);
  if (std::ranges::count(places, place) > 0) return;
  for (const std::string& volume : user.volumes) {
    const VolumeCopy* there = copy_on(ledger, volume, place);
    if (is_held && there != nullptr && !there->is_found) continue;
    VolumeCopy& copy = adopt_copy(ledger, user.app, volume, place);
    if (places.size() < user.wanted_nodes()) {
      copy.services[user.name] = user.wanted_nodes();
    } else {
      note_loss(
          view, copy,
          fmt::format("{} of {} has run on {} with another copy of {}.", user.name, user.app, place.name, volume));
    }
  }
}

// Returns the volumes that running tasks have open.
PlacedVolumes follow_tasks(const VolumeView& view, VolumeLedger& ledger) {
  std::map<std::string, VolumeUsers> users;
  for (const auto& [app, record] : view.records) users[app] = users_in(view.docker.services, app);
  std::map<std::string, const Service*> services;
  for (const Service& service : view.docker.services) services[service.id] = &service;
  std::map<std::string, std::string> instances = instances_by_node(view.docker.nodes);
  std::map<std::pair<Place, std::string>, int64_t> last_use;  // by place and volume
  PlacedVolumes open;
  for (const SwarmTask& task : view.docker.tasks) {
    if (task.spec.mounts.empty() || task.state < TaskState::kStarting || task.state == TaskState::kRejected) continue;
    const Place place(instances[task.node_id]);
    for (const std::string& volume : task.spec.volumes) {
      int64_t& time = last_use[{place, volume}];
      time = std::max(time, task.should_run() ? view.now + 1 : whole_seconds(task.status_time));
      if (task.should_run()) open[place].insert(volume);
    }
    if (place == Place()) continue;
    const Service* service = services[task.service_id];
    const VolumeUser* user = service == nullptr ? nullptr : find_user(users[service->app], service->name);
    if (user != nullptr && task.should_run() && task.spec.volumes == service->task.volumes &&
        view.reach(place).node != nullptr && !has_given_disk_away(view, place))
      note_stray_task(view, *user, place, label_number(service->labels, kHeldLabel) > 0, ledger);
  }
  for (VolumeCopy& copy : ledger.copies) {
    if (!copy.is_empty || !copy.is_live()) continue;
    // A task does not tell its instance once the swarm has removed its node.
    const Place place = view.node_of(copy.place.name) == nullptr ? Place() : copy.place;
    if (last_use[{place, copy.name}] > copy.since) copy.is_empty = false;
  }
  return open;
}

// `real` is null if the node does not have the volume.
void compare_copy(const VolumeView& view, VolumeCopy& copy, const NodeVolume* real, bool is_open) {
  if (real != nullptr && !real->is_empty && view.now - copy.since >= kInventoryDelaySeconds) copy.is_empty = false;
  if (real != nullptr && real->identity.empty()) return;  // its disk is full
  if (copy.identity.empty() || copy.is_empty) copy.identity = real == nullptr ? "" : real->identity;
  const bool is_same = real == nullptr ? copy.identity.empty() : real->identity == copy.identity;
  if (!is_same && !is_open && awaited_data(view, copy)) {
    copy.state = CopyState::kLost;
    copy.is_missing = true;
  } else if (real != nullptr) {
    if (std::exchange(copy.is_missing, false)) copy.state = CopyState::kUnused;
    if (is_same) return;
    std::string loss = fmt::format("{} of {} was removed from {}, and created again without its data.", copy.name,
                                   copy.app, copy.place.name);
    // Later backups have the new volume.
    if (const AppBackup* backup = view.backup_for(copy))
      loss +=
          fmt::format(" \"terrace apps restore {} {} -volume={}\" restores that.", backup->app, backup->id, copy.name);
    copy.identity = real->identity;
    copy.born = view.now;
    note_loss(view, copy, std::move(loss));
  }
}

void compare_inventories(const VolumeView& view, PlacedVolumes open, VolumeLedger& ledger) {
  std::set<std::string> disposable;  // a volume keeps the labels that it was created with
  for (const Service& service : view.docker.services) {
    for (const Mount& mount : service.task.mounts) {
      if (mount.type == Mount::kVolume && !mount.holds_data && !service.app.empty()) disposable.insert(mount.source);
    }
  }
  for (const Service& service : view.docker.services) {
    for (const std::string& volume : service.task.volumes) disposable.erase(volume);
  }
  const auto real_of = [&](const VolumeCopy& copy) -> const NodeVolume* {
    const VolumeInventory& inventory = *view.inventory_of(copy.place);
    return inventory.contains(copy.name) ? &inventory.at(copy.name) : nullptr;
  };
  std::erase_if(ledger.copies, [&](const VolumeCopy& copy) {
    if (disposable.contains(copy.name) && view.is_settled(copy.app)) return true;
    if (view.inventory_of(copy.place) == nullptr) return false;
    const bool has_files = real_of(copy) != nullptr && !real_of(copy)->is_empty;
    const bool is_erased = copy.state == CopyState::kObsolete && copy.is_empty;
    return copy.is_found ? !has_files : is_erased && has_files && view.now - copy.since >= kInventoryDelaySeconds;
  });
  PlacedVolumes known;
  for (VolumeCopy& copy : ledger.copies) {
    known[copy.place].insert(copy.name);
    if (view.inventory_of(copy.place) != nullptr && !copy.is_found && (copy.is_live() || copy.is_missing))
      compare_copy(view, copy, real_of(copy), open[copy.place].contains(copy.name));
  }
  for (const auto& [instance, report] : view.reports) {
    const Place place(instance);
    if (view.inventory_of(place) == nullptr || !view.reach(place).is_ready() || !view.policy.keep_unused_copies)
      continue;
    for (const auto& [name, real] : *view.inventory_of(place)) {
      if (real.is_empty || known[place].contains(name) || disposable.contains(name)) continue;
      if (ledger.copies.size() < kMaxFoundCopies)
        ledger.copies.push_back({.app = real.app, .name = name, .place = place, .is_found = true});
    }
  }
}

void follow_terminations(const VolumeView& view, VolumeLedger& ledger) {
  std::erase_if(ledger.copies, [&](const VolumeCopy& copy) {
    return view.reach(copy.place).is_gone() && (copy.is_found || !(copy.may_have_data() || copy.is_lost()));
  });
  for (VolumeCopy& copy : ledger.copies) {
    const Reach reach = view.reach(copy.place);
    // An instance may only have been missing from its group. A leader of 0.4.0 knows no kept disks.
    if (copy.is_lost() && !copy.is_missing && reach.is_ready()) copy.state = CopyState::kUnused;
    if (copy.is_lost() && !copy.is_missing && reach.is_away() && !is_outside_disk(view, copy))
      copy.state = CopyState::kUnused;
    if (!reach.is_gone()) continue;
    // A node whose disk is lost may not have told of its last tasks.
    if (copy.state == CopyState::kInUse && view.disk_of(copy.place) != nullptr) copy.is_empty = false;
    copy.state = CopyState::kLost;
    // Only that keeps its tasks from a node that is still shutting down.
    const SwarmNode* node = view.node_of(copy.place.name);
    copy.is_missing = copy.is_missing && node != nullptr && node->is_up();
  }
}

// A restore does not follow a disk. A new volume that it has yet to fill must not come back as if it had the data.
void follow_unfilled_copies(const VolumeView& view, const DataJob& job, VolumeLedger& ledger) {
  for (size_t i = job.next; job.is_active() && i < job.steps.size(); ++i) {
    const DataStep& swap = job.steps[i];
    const Reach reach = view.reach(swap.place);
    const bool may_come_back = reach.is_away() || (reach.is_gone() && view.disk_of(swap.place) != nullptr);
    if (swap.kind != DataStep::kSwap || !may_come_back) continue;
    for (const DataStep& claim : job.steps) {
      if (claim.kind != DataStep::kClaim || claim.place != swap.place) continue;
      for (const std::string& volume : claim.volumes) {
        VolumeCopy* copy = own_copy(ledger, job.request.app, volume, swap.place);
        if (copy == nullptr || copy->is_empty || !swap.volumes.contains(volume)) continue;
        copy->state = CopyState::kLost;
        copy->is_missing = true;
        copy->identity = "unfilled";  // which no node reports
      }
    }
  }
}

// The copy that a volume has moved from is no waste once its successor is lost.
void keep_predecessors(const std::string& app, VolumeLedger& ledger) {
  for (VolumeCopy& copy : ledger.copies) {
    if (copy.app != app || copy.state != CopyState::kObsolete || copy.is_empty) continue;
    const auto is_successor = [&](const VolumeCopy& other) { return other.is_lost() && other.id == copy.id; };
    if (std::ranges::any_of(ledger.copies, is_successor))
      copy = {.app = app, .name = copy.name, .place = copy.place, .is_found = true};
  }
}

// A volume that no service mounts remembers its last ones, for a rollback.
void note_use(const VolumeUsers& users, const std::string& app, VolumeLedger& ledger) {
  const std::set<std::string> mounted = volumes_of(users);
  for (VolumeCopy& copy : ledger.copies) {
    if (!copy.belongs_to(app)) continue;
    if (copy.is_live()) copy.state = CopyState::kUnused;
    if (!mounted.contains(copy.name)) continue;
    std::erase_if(copy.services, [&](const auto& each) {
      const VolumeUser* user = find_user(users, each.first);
      return user == nullptr || !user->volumes.contains(copy.name);
    });
    for (const VolumeUser& user : users) {
      if (copy.is_live() && copy.services.contains(user.name) && (user.replicas > 0 || user.is_idle))
        copy.state = CopyState::kInUse;
    }
  }
  for (const std::string& volume : mounted) renumber(ledger, app, volume);
}

void forget_needless_copies(const VolumeView& view, const VolumeUsers& users, const std::string& app,
                            VolumeLedger& ledger) {
  const std::set<std::string> mounted = volumes_of(users);
  std::set<std::string> needless;  // IDs
  for (VolumeCopy& copy : ledger.copies) {
    if (!copy.belongs_to(app) || (mounted.contains(copy.name) && !copy.services.empty())) continue;
    const bool has_other_owner = std::ranges::any_of(ledger.copies, [&](const VolumeCopy& other) {
      return other.name == copy.name && other.place == copy.place && other.app != app && other.is_live() &&
             (other.state == CopyState::kInUse || (&other < &copy && !other.is_empty));
    });
    const bool is_forgone = copy.is_lost() && !copy.is_missing && copy.services.empty() && copy.number > 1;
    if (has_other_owner || is_forgone || !view.policy.keep_unused_copies) {
      needless.insert(copy.id);
    } else if (copy.is_empty && copy.is_live() && view.reach(copy.place).is_ready()) {
      make_obsolete(copy, 0);
    }
  }
  std::erase_if(ledger.copies,
                [&](const VolumeCopy& each) { return each.belongs_to(app) && needless.contains(each.id); });
}

}  // namespace

void follow_fills(const DataBook& book, VolumeLedger& ledger) {
  for (VolumeCopy& copy : ledger.copies) {
    if (copy.state == CopyState::kFilling) copy.state = CopyState::kObsolete;
  }
  for (const DataJob& job : book.jobs) {
    for (size_t i = 0; i < job.steps.size(); ++i) {
      const DataStep& step = job.steps[i];
      if (step.kind != DataStep::kClaim || !job.error.empty()) continue;
      for (const std::string& volume : step.volumes) {
        // Until the claim has passed, any files there are somebody else's.
        const bool is_claimed = i < job.next;
        VolumeCopy* copy = copy_on(ledger, volume, step.place);
        if (copy == nullptr || (copy->is_found && is_claimed))
          copy = &put_copy(
              ledger, {.app = "", .name = volume, .place = step.place, .state = CopyState::kFilling, .is_empty = true});
        if (!copy->is_leftover()) continue;
        *copy = {.app = job.request.app,
                 .name = volume,
                 .place = step.place,
                 .state = CopyState::kFilling,
                 .is_empty = copy->is_empty && !is_claimed};
      }
    }
  }
}

std::vector<Obstacle> settle_app(const VolumeView& view, const std::string& app, VolumeLedger& ledger) {
  const PlacementRequest request{app, users_in(view.docker.services, app)};
  note_use(request.users, app, ledger);
  std::vector<Obstacle> obstacles = place_groups(view, request, ledger);
  note_use(request.users, app, ledger);
  forget_needless_copies(view, request.users, app, ledger);
  return obstacles;
}

Obstacles update_ledger(const VolumeView& view, const DataBook* book, VolumeLedger& ledger) {
  follow_disks(view, ledger);
  std::set<std::string> apps;
  for (VolumeCopy& copy : ledger.copies) {
    apps.insert(copy.app);
    if (copy.loss_request != view.request_of(copy.app)) copy.loss = copy.loss_request = "";
  }
  if (book != nullptr) {
    take_over_obsolete(ledger, book->obsolete, view.now);
    follow_fills(*book, ledger);
  }
  follow_first_starts(view, ledger);
  compare_inventories(view, follow_tasks(view, ledger), ledger);
  follow_terminations(view, ledger);
  Obstacles obstacles;
  if (book == nullptr) return obstacles;
  for (const auto& [app, record] : view.records) apps.insert(app);
  for (const DataJob& job : book->jobs) {
    follow_unfilled_copies(view, job, ledger);
    if (job.holds) apps.erase(job.request.app);
  }
  for (const std::string& app : apps) {
    keep_predecessors(app, ledger);
    if (view.is_settled(app)) obstacles[app] = settle_app(view, app, ledger);
  }
  return obstacles;
}

}  // namespace terrace::node
