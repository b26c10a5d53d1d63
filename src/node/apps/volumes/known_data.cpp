#include "node/apps/volumes/known_data.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "app/volumes/folders.h"
#include "base/file_system.h"
#include "records/data/disks.h"

namespace terrace::node {

namespace {

Obstacle unknown_backups(const std::string& volume) {
  return {Obstacle::kUnknownBackups, fmt::format("it is not known yet whether {} has a backup", volume), {}, "", true};
}

Obstacle backed_up_data(const VolumeCopy& copy, const AppBackup& backup, const std::string& fate) {
  const bool is_own = backup.app == copy.app;
  const bool is_for_lost = is_own && copy.is_lost(), was_replaced = backup.was_replaced(copy.name);
  // Without its ID, a restore may pass such a backup over: it may have replaced another of the lost volumes.
  const bool needs_id = backup.kind == BackupKind::kBeforeRestore;
  return {
      Obstacle::kMissingData,
      fmt::format("{} {}, and the backup {}{} has {}", copy.name, fate, backup.id, is_own ? "" : " of " + backup.app,
                  was_replaced ? "the data that a restore replaced" : "its data"),
      {copy.name},
      "terrace apps restore " + backup.app + (needs_id ? " " + backup.id : "") + (is_for_lost ? " -lost" : "")};
}

// A partial backup may lack the first copy of a volume, and have another.
std::optional<Obstacle> backed_up_replica(const AppBackups& backups, const VolumeCopy& copy, int64_t deleted) {
  if (!backups.contains(copy.app)) return std::nullopt;
  for (const AppBackup& backup : std::views::reverse(backups.at(copy.app))) {
    const std::vector<BackedUpCopy> saved = copies_in(backup, copy.name);
    if (saved.empty() || backup.time <= deleted) continue;
    return Obstacle{Obstacle::kMissingData,
                    fmt::format("{} is on no node, and the backup {} has only a further replica's copy, which a "
                                "restore takes with -node={}",
                                copy.name, backup.id, saved.front().part->instance),
                    {copy.name}};
  }
  return std::nullopt;
}

// Returns whether the user had the copy at this path, also under an earlier name of the service. A copy that it no
// longer mounts also counts in a folder above or below.
bool was_at(const VolumeCopy& copy, const VolumeUsers& users, const VolumeUser& user, const std::string& path) {
  return std::ranges::any_of(copy.paths, [&](const std::string& each) {
    const std::string service = each.substr(0, each.find(':'));
    const std::string earlier = each.substr(each.find(':') + 1);
    const bool is_nested = earlier.starts_with(path + "/") || path.starts_with(earlier + "/");
    return (earlier == path || (is_nested && !user.volumes.contains(copy.name))) &&
           (service == user.name || (find_user(users, service) == nullptr && !volumes_of(users).contains(copy.name)));
  });
}

// Returns the data that the user had at a path, or an empty string.
std::string predecessor_at(const VolumeView& view, const PlacementRequest& request, const VolumeLedger& ledger,
                           const VolumeUser& user, const std::string& path) {
  for (const VolumeCopy& copy : ledger.copies) {
    if (!copy.belongs_to(user.app) || copy.is_empty || (copy.is_lost() && !awaited_data(view, copy))) continue;
    if (copy.name != user.mounts.at(path) && !was_at(copy, request.users, user, path)) continue;
    const bool can_keep = is_named_volume(copy.name) && is_named_volume(user.mounts.at(path));
    return fmt::format("{} on {}{}", copy.name, copy.place.name,
                       can_keep ? fmt::format(" (to keep that, mount a volume with name: {})", copy.name) : "");
  }
  // Versions from before 0.4.0 have volumes without names, and images have their own.
  for (const Service* service : view.services_of(user.app)) {
    if (service->name != user.name) continue;
    const auto is_nameless = [&](const Mount& each) {
      return each.holds_data && each.source.empty() && clean_path(each.target) == path;
    };
    if (std::ranges::any_of(service->task.mounts, is_nameless) ||
        image_volumes_of(view.reports, service->full_name).contains(path))
      return "a volume without a name, which is deleted with its task";
  }
  return {};
}

// Another application may define it as a volume that the ledger does not list, such as one of EFS.
bool is_present(const VolumeView& view, const VolumeLedger& ledger, const std::string& volume) {
  const auto is_copy = [&](const VolumeCopy& copy) { return copy.name == volume && copy.is_live(); };
  const auto mounts = [&](const Service& each) {
    const bool has_tasks = !each.is_replicated() || each.replicas > 0;  // a restore first deploys none
    return has_tasks && std::ranges::count(each.task.mounts, volume, &Mount::source) > 0;
  };
  return std::ranges::any_of(ledger.copies, is_copy) || std::ranges::any_of(view.docker.services, mounts);
}

}  // namespace

std::optional<Obstacle> known_data(const VolumeView& view, const PlacementRequest& request, const VolumeLedger& ledger,
                                   const VolumeUser& user, const std::string& volume) {
  if (!view.policy.wait_for_known_data) return std::nullopt;
  for (const VolumeCopy& copy : ledger.copies) {
    // Applications share a named volume. A folder may be on another node for each.
    const bool is_shared = is_named_volume(volume) && copy.number == 1;
    if (copy.name != volume || !copy.is_lost() || (copy.app != user.app && !is_shared)) continue;
    if (std::optional<Obstacle> awaited = awaited_data(view, copy)) return awaited;
  }
  const auto is_on_a_node = [&](const VolumeCopy& copy) { return copy.name == volume && copy.is_live(); };
  if (is_named_volume(volume) || (is_saved_folder(volume) && std::ranges::none_of(ledger.copies, is_on_a_node))) {
    if (view.backups == nullptr) return unknown_backups(volume);
    const VolumeCopy copy{user.app, volume, {}};
    const AppBackup* backup = view.backup_for(copy);
    const int64_t deleted = ledger.deleted.contains(volume) ? ledger.deleted.at(volume) : -1;
    if (backup != nullptr && deleted < backup->time) return backed_up_data(copy, *backup, "is on no node");
    if (std::optional<Obstacle> replica = backed_up_replica(*view.backups, copy, deleted)) return replica;
  }
  for (const auto& [path, name] : user.mounts) {
    const std::string before =
        request.is_change && name == volume ? predecessor_at(view, request, ledger, user, path) : "";
    if (!before.empty())
      return Obstacle{Obstacle::kMissingData,
                      fmt::format("{} would get a new {} at {}, in place of {}", user.name, volume, path, before),
                      {volume}};
  }
  if (request.external.contains(volume) && !is_present(view, ledger, volume))
    return Obstacle{
        Obstacle::kMissingData, fmt::format("no node has files in the external volume {}", volume), {volume}};
  return std::nullopt;
}

std::optional<Obstacle> awaited_data(const VolumeView& view, const VolumeCopy& lost) {
  if (!(is_named_volume(lost.name) || is_on_data_disk(lost.name)) || !view.policy.wait_for_known_data)
    return std::nullopt;
  if (can_be_saved(lost.name) && view.backups == nullptr) return unknown_backups(lost.name);
  const std::string fate = (lost.is_missing ? "was removed from " : "was on the terminated node ") + lost.place.name;
  if (const AppBackup* backup = view.backup_for(lost)) return backed_up_data(lost, *backup, fate);
  if (lost.is_empty) return std::nullopt;
  return Obstacle{Obstacle::kMissingData, fmt::format("{} {}, and has no backup", lost.name, fate), {lost.name}};
}

std::set<std::string> unsaved_losses(const VolumeView& view, const VolumeLedger& ledger, const std::string& app) {
  std::set<std::string> unsaved, saved;
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.app != app || !copy.is_lost() || view.backups == nullptr) continue;
    (view.backup_for(copy) == nullptr ? unsaved : saved).insert(copy.name);
  }
  std::erase_if(unsaved, [&](const std::string& name) { return saved.contains(name); });
  return unsaved;
}

void add_missing_data(std::optional<Obstacle>& all, const Obstacle& more) {
  if (!all) {
    all = more;
  } else if (!overlap(all->volumes, more.volumes)) {
    all->why += "; " + more.why;
    all->volumes.insert(more.volumes.begin(), more.volumes.end());
    if (all->command.empty()) all->command = more.command;
  }
}

}  // namespace terrace::node
