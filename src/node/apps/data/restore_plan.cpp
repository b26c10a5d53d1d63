// The steps of a restore: finds a node for each copy of its request.
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/backups/restored_copies.h"
#include "app/volumes/copies.h"
#include "app/volumes/folders.h"
#include "base/try.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/data_report.h"
#include "node/apps/data/ledger_changes.h"
#include "node/apps/volumes/known_data.h"
#include "node/apps/volumes/ledger.h"
#include "node/apps/volumes/rollout.h"

namespace terrace::node {

namespace {

using RestoredCopies = std::vector<RestoredCopy>;

Result<RestoredCopies> requested_copies(const DataView& view, const DataRequest& request, const AppBackup& source) {
  if (request.copies) return *request.copies;
  RestoreTarget target{request.app, users_in(view.docker.services, request.app), volume_reports(view)};
  for (const std::string& volume : source.volumes())
    target.names[volume] = renamed_volume(volume, source.app, request.app);
  // An application that the restore has deployed does not have its replicas yet.
  for (VolumeUser& user : target.users) {
    if (!request.first.version.empty() && target.users.size() == 1) user.replicas = source.parts.size();
  }
  Result<RestoredCopies> copies = match_copies(source, target);
  if (!copies.ok()) return Failure{sentences_of(copies.error()) + " This may need the present version of terrace"};
  if (copies->empty() && !source.parts.empty() && !source.database)
    return Failure{"the backup has no data that " + request.app + " uses"};
  return copies;
}

// Plays the restore on a ledger of its own.
class RestorePlacement {
 public:
  RestorePlacement(const DataView& view, std::string app, const AppBackup& source, RestoredCopies copies)
      : app_(std::move(app)),
        source_(source),
        open_(std::move(copies)),
        ledger_(view.ledger),
        view_{view, ledger_, view.stacks} {}

  // Returns the steps of the kind kFetch.
  Result<DataSteps> run() {
    TRY(replace_present_copies());
    TRY(replace_lost_replicas());
    TRY(add_first_copies());
    TRY(add_further_copies());
    for (const Obstacle& obstacle : settle_app(view_, app_, ledger_)) {
      // Its tasks go on waiting for what no restore can bring back.
      const bool is_beyond_help = obstacle.kind == Obstacle::kMissingData &&
                                  std::ranges::includes(unsaved_losses(view_, ledger_, app_), obstacle.volumes);
      if (!is_beyond_help) TRY(failure_of(obstacle));
    }
    return steps_;
  }

 private:
  Status<> failure_of(const Obstacle& obstacle) const {
    if (obstacle.kind == Obstacle::kNoNode || obstacle.may_pass) return fail_with(kLacksNode, obstacle.why);
    if (obstacle.kind == Obstacle::kConflict)
      return Failure{obstacle.why + (obstacle.command.empty() ? "" : fmt::format(". Run \"{}\"", obstacle.command))};
    return Failure{fmt::format("this restore does not have {}: {}. Restore that one, or first run \"{}\"",
                               fmt::join(obstacle.volumes, ", "), obstacle.why,
                               create_command(app_, obstacle.volumes))};
  }

  const VolumeCopy* replaced_by(const RestoredCopy& copy) const {
    for (const VolumeCopy* each : copies_of(ledger_, app_, copy.name)) {
      if (copy.is_new ? each->number == copy.number : each->id == copy.id) return each;
    }
    return nullptr;
  }

  // A part has only the sum of its volumes.
  uint64_t bytes_of(const RestoredCopy& copy) const {
    const auto part = std::ranges::find(source_.parts, copy.snapshot, &BackupPart::snapshot);
    return part == source_.parts.end() ? 0 : part->bytes / std::max<size_t>(part->volumes.size(), 1);
  }

  void put(const RestoredCopy& copy, const Place& place) {
    const auto is_same = [&](const DataStep& step) { return step.place == place && step.snapshot == copy.snapshot; };
    if (std::ranges::none_of(steps_, is_same)) steps_.push_back({DataStep::kFetch, place, {}, copy.snapshot});
    DataStep& step = *std::ranges::find_if(steps_, is_same);
    step.volumes.insert(copy.name);
    step.copies.push_back(copy);
    note_restored(ledger_, app_, copy, place, source_.time, view_.now);
    std::erase(open_, copy);
  }

  Status<> put_on_new_node(const RestoredCopies& copies, VolumeUsers users) {
    NodeNeed need{std::move(users)};
    std::set<std::string> volumes;
    for (const RestoredCopy& copy : copies) {
      volumes.insert(copy.name);
      need.bytes += bytes_of(copy);
    }
    const Place place = TRY(node_for_copies(view_, app_, volumes, std::move(need)));
    for (const RestoredCopy& copy : copies) put(copy, place);
    return {};
  }

  RestoredCopies open_copies(const auto& is_wanted) const {
    RestoredCopies found;
    std::ranges::copy_if(open_, std::back_inserter(found), is_wanted);
    return found;
  }

  Status<> replace_present_copies() {
    for (const RestoredCopy& copy : RestoredCopies(open_)) {
      const VolumeCopy* present = replaced_by(copy);
      const bool is_as_asked = copy.is_new ? present == nullptr || present->is_empty : present != nullptr;
      if (!is_as_asked || !volumes_of(users_).contains(copy.name))
        return Failure{"the volume " + copy.name + " has changed since the operation. Run the same command again"};
      if (present == nullptr) continue;
      if (view_.is_tied(*present))
        return Failure{"another application, a global service or another mount uses the files of " + copy.name};
      if (present->is_lost() && !present->is_missing) continue;
      const Place place = present->place;
      TRY(require_ready(view_, place, {copy.name}));
      put(copy, place);
    }
    return {};
  }

  // A folder goes where the volumes of its services go.
  std::set<std::string> group_of(const std::string& volume, const Place& place) const {
    for (std::set<std::string>& group : view_.groups_on(app_, place)) {
      for (const std::string& each : volumes_of(view_.users_on(app_, place, group))) {
        if (is_saved_folder(each)) group.insert(each);
      }
      if (group.contains(volume)) return group;
    }
    return {volume};
  }

  // Each of several copies keeps its services, and so needs a node of its own.
  Status<> replace_lost_replicas() {
    for (const RestoredCopy& first : RestoredCopies(open_)) {
      if (first.is_new || !replaced_by(first)->is_lost() || copies_of(ledger_, app_, first.name).size() == 1) continue;
      const Place gone = replaced_by(first)->place;
      const std::set<std::string> group = group_of(first.name, gone);
      const auto was_there = [&](const RestoredCopy& copy) {
        return !copy.is_new && group.contains(copy.name) && replaced_by(copy)->place == gone;
      };
      TRY(put_on_new_node(open_copies(was_there), view_.users_on(app_, gone, group)));
    }
    return {};
  }

  Status<> add_first_copies() {
    const RestoredCopies first = open_copies([](const RestoredCopy& copy) { return !copy.is_new || copy.number == 1; });
    PlacementRequest request{app_, users_, unsaved_losses(view_, ledger_, app_)};  // only to find the nodes
    for (const RestoredCopy& copy : first) request.restored[copy.name] = bytes_of(copy);
    VolumeLedger placed = ledger_;
    for (const Obstacle& obstacle : place_groups(view_, request, placed)) TRY(failure_of(obstacle));
    for (const RestoredCopy& copy : first) {
      const Place place = copies_of(placed, app_, copy.name).at(0)->place;
      TRY(require_ready(view_, place, {copy.name}));
      put(copy, place);
    }
    return {};
  }

  Status<> add_further_copies() {
    while (!open_.empty()) {
      const RestoredCopy first = open_.front();
      VolumeUsers users = users_;
      std::erase_if(users, [&](const VolumeUser& user) { return !user.volumes.contains(first.name); });
      for (VolumeUser& user : users) user.replicas = 1;
      const auto is_with_it = [&](const RestoredCopy& copy) {
        return copy.snapshot == first.snapshot && volumes_of(users).contains(copy.name);
      };
      // Only the services with replicas go there, and the backup tells which those were.
      const RestoredCopies copies = open_copies(is_with_it);
      for (const BackedUpCopy& saved : copies_in(source_, first.source)) {
        if (saved.id == first.id && !saved.services.empty())
          std::erase_if(users, [&](const VolumeUser& user) { return !saved.services.contains(user.name); });
      }
      TRY(put_on_new_node(copies, users));
    }
    return {};
  }

  std::string app_;
  const AppBackup& source_;
  RestoredCopies open_;  // those without a node
  VolumeLedger ledger_;
  DataView view_;
  VolumeUsers users_ = users_in(view_.docker.services, app_);
  DataSteps steps_;
};

// Another restore may have come first, and the services may have written since.
Status<> check_still_lost(const DataView& view, const std::string& app, const RestoredCopies& copies) {
  for (const RestoredCopy& copy : copies) {
    for (const VolumeCopy* present : copies_of(view.ledger, app, copy.name)) {
      if (present->id == copy.id && present->is_live() && !present->is_empty)
        return Failure{"the volume " + copy.name + " is no longer lost"};
    }
  }
  return {};
}

// The command has left such folders out, but a deploy may have come since.
Status<> check_folders(const DataView& view, DataRequest request, const RestoredCopies& copies) {
  request.copies = copies;
  const std::vector<VolumeReport> present = volume_reports(view);
  for (const RestoredCopy& copy : copies) {
    const std::string why = why_folder_stays(copy, request, present);
    if (!why.empty()) return Failure{fmt::format("{} must not be replaced, because {}", copy.name, why)};
  }
  return {};
}

// Returns the bytes that a step is sure to put on its node's own disk. A part has only the sum of its volumes.
uint64_t certain_bytes(const DataView& view, const DataRequest& request, const DataStep& fetch) {
  const std::vector<BackupPart>& parts = request.source.value().parts;
  const auto part = std::ranges::find(parts, fetch.snapshot, &BackupPart::snapshot);
  if (part == parts.end() || fetch.volumes.size() < part->volumes.size()) return 0;
  for (const Service* service : view.users_of(request.app, fetch.volumes)) {
    for (const Mount& mount : service->task.mounts) {
      if (fetch.volumes.contains(mount.source) && mount.volume_options.contains("DriverConfig")) return 0;
    }
  }
  return part->bytes;
}

Status<> check_room(const DataView& view, const DataRequest& request, const DataSteps& fetches) {
  std::map<Place, uint64_t> needs;
  for (const DataStep& fetch : fetches) needs[fetch.place] += certain_bytes(view, request, fetch);
  for (const auto& [place, bytes] : needs) {
    const uint64_t room = free_disk_bytes(view, place).value_or(bytes);
    if (room < bytes)
      return Failure{
          fmt::format("the backup needs {} MiB next to the present files, and {} has {} MiB left. Make "
                      "room there, or first move the volumes with \"terrace apps volumes move\"",
                      bytes >> 20U, place.name, room >> 20U)};
  }
  return {};
}

// Returns the steps that try, while the application still runs, what the later ones need: their nodes, their images,
// the bucket and the snapshots.
Result<DataSteps> plan_lookups(const DataView& view, const DataRequest& request, const DataSteps& later) {
  const AppBackup& source = request.source.value();
  const BackupPart any = source.parts.empty() ? source.database.value_or(BackupPart()) : source.parts.front();
  DataSteps steps;
  for (const DataStep& step : later) {
    if (step.kind == DataStep::kDump) steps.push_back({DataStep::kPull, step.place});
    if (step.kind == DataStep::kFetch) steps.push_back({DataStep::kCheck, step.place, {}, step.snapshot});
    if (step.kind == DataStep::kSave) TRY(require_ready(view, step.place, step.volumes));
  }
  for (const DataStep& step : later) {
    const auto is_on_its_node = [&](const DataStep& each) { return opens_snapshot(each) && each.place == step.place; };
    const bool saves = step.kind == DataStep::kSave || (step.kind == DataStep::kSaveDump && !source.database);
    if (saves && !any.snapshot.empty() && std::ranges::none_of(steps, is_on_its_node))
      steps.push_back({DataStep::kCheck, step.place, {}, any.snapshot});
  }
  const auto has_tasks = [](const Service* service) { return service->is_replicated() && service->replicas > 0; };
  return std::ranges::any_of(view.services_of(request.app), has_tasks) ? steps : DataSteps();
}

void add_as(DataSteps& steps, const DataSteps& places, DataStep::Kind kind) {
  for (DataStep step : places) {
    step.kind = kind;
    steps.push_back(std::move(step));
  }
}

}  // namespace

Result<DataSteps> plan_restore(const DataView& view, const DataRequest& request) {
  const std::string& app = request.app;
  const AppBackup& source = request.source.value();
  if (!view.is_deployed(app)) return Failure{app + " is not deployed"};
  if (source.database && !view.has_database(app)) return Failure{app + " has no database"};
  RestoredCopies copies = TRY(requested_copies(view, request, source));
  if (request.scope.is_for_lost) TRY(check_still_lost(view, app, copies));
  TRY(check_folders(view, request, copies));
  const DataSteps fetches = TRY(RestorePlacement(view, app, source, std::move(copies)).run());
  TRY(check_room(view, request, fetches));
  DataSteps steps;
  for (const DataStep& fetch : fetches) {
    std::set<std::string> added = fetch.volumes;
    std::erase_if(added, [&](const std::string& volume) {
      const VolumeCopy* present = own_copy(view.ledger, app, volume, fetch.place);
      return present != nullptr && present->is_live() && !present->is_empty;
    });
    std::ranges::copy(plan_claim(view, fetch.place, added), std::back_inserter(steps));
  }
  const Place loader = source.database ? TRY(any_node(view)) : Place();
  const DataStep fetch_dump{DataStep::kFetchDump, loader, {}, source.database.value_or(BackupPart()).snapshot};
  // The dump is read once while the application still runs.
  if (source.database) steps.insert(steps.end(), {fetch_dump, {DataStep::kConnect, loader}});
  const auto has_files = [&](const VolumeCopy& copy) {
    return copy.belongs_to(app) && copy.is_live() && !copy.is_empty;
  };
  const bool has_data = std::ranges::any_of(view.ledger.copies, has_files) || view.has_database(app);
  const bool backs_up = has_data && !request.skips_backup;
  DataSteps later = backs_up ? TRY(plan_backup(view, app, false)) : DataSteps();
  add_as(later, fetches, DataStep::kFetch);
  std::ranges::copy(TRY(plan_lookups(view, request, later)), std::back_inserter(steps));
  steps.push_back({DataStep::kStop});
  std::ranges::copy(later, std::back_inserter(steps));
  // That backup's dump takes the place of this one, so that a node needs room for only one.
  if (source.database && !request.imported && backs_up) steps.push_back(fetch_dump);
  // The database goes first: it can still refuse.
  if (source.database) steps.push_back({DataStep::kLoad, loader});
  add_as(steps, fetches, DataStep::kSwitch);
  add_as(steps, fetches, DataStep::kSwap);
  steps.push_back({DataStep::kRedeploy});
  if (source.database) steps.push_back({DataStep::kDiscard, loader});
  return steps;
}

}  // namespace terrace::node
