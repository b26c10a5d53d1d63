#include "node/apps/data/data_view.h"

#include <algorithm>

#include "app/volumes/copies.h"
#include "app/volumes/folders.h"
#include "app/volumes/storage.h"

namespace terrace::node {

namespace {

// The node does not matter, because a folder may be a mount that all nodes have.
bool has_other_name(const VolumeCopy& copy, const std::vector<Service>& services) {
  Storage files{Storage::kVolume, copy.name};
  for (const Service& service : services) {
    if (service.app != copy.app) continue;
    const auto own = std::ranges::find(service.task.mounts, copy.name, &Mount::source);
    if (own != service.task.mounts.end()) files = storage_of(*own);
  }
  const auto has_them = [&](const Mount& mount) {
    if (mount.type == Mount::kOther || (files.kind == Storage::kVolume && mount.folder.empty())) return false;
    return mount.source != copy.name && reaches(files, storage_of(mount), !mount.is_read_only);
  };
  return std::ranges::any_of(services, [&](const Service& service) {
    return std::ranges::any_of(service.task.mounts, has_them) && !service.labels.contains(kRunLabel);
  });
}

// A job stops the application's own bind mounts, unless they are global. See has_other_name() for the node.
bool has_other_user(const VolumeCopy& folder, const std::vector<Service>& services) {
  const Storage files = folder_storage(folder.name);
  return std::ranges::any_of(services, [&](const Service& service) {
    const bool is_stopped = service.app == folder.app && !service.is_global();
    return !service.labels.contains(kRunLabel) && std::ranges::any_of(service.task.mounts, [&](const Mount& mount) {
      if (mount.folder.empty() || (is_stopped && mount.type == Mount::kBind)) return false;
      return reaches(files, storage_of(mount), !mount.is_read_only);
    });
  });
}

}  // namespace

bool DataView::has_database(const std::string& app) const {
  const ListedApp* listed = stacks.find(app);
  return listed != nullptr && listed->database;
}

std::vector<const Service*> DataView::users_of(const std::string& app, const std::set<std::string>& volumes) const {
  std::vector<const Service*> found = services_of(app);
  std::erase_if(found, [&](const Service* service) { return !overlap(service->task.volumes, volumes); });
  return found;
}

VolumeUsers DataView::users_on(const std::string& app, const Place& place, const std::set<std::string>& volumes) const {
  VolumeUsers found;
  for (VolumeUser& user : users_in(docker.services, app)) {
    const auto has_it = [&](const std::string& volume) {
      const VolumeCopy* copy = own_copy(ledger, app, volume, place);
      return user.volumes.contains(volume) && copy != nullptr && copy->services.contains(user.name);
    };
    if (std::ranges::none_of(volumes, has_it)) continue;
    user.replicas /= std::max<size_t>(places_of(user, ledger).size(), 1);
    found.push_back(std::move(user));
  }
  return found;
}

bool DataView::has_running_job(const std::string& app) const {
  std::set<std::string> jobs;
  for (const Service* service : services_of(app)) {
    if (service->is_job() && !service->task.volumes.empty()) jobs.insert(service->id);
  }
  const std::set<std::string> ready = ready_node_ids(docker.nodes);
  return std::ranges::any_of(docker.tasks, [&](const SwarmTask& task) {
    return jobs.contains(task.service_id) && task.may_still_run() && ready.contains(task.node_id);
  });
}

bool DataView::is_saved(const VolumeCopy& copy) const {
  if (!copy.belongs_to(copy.app) || !copy.may_have_data()) return false;
  // Only a folder that tasks mount is sure to exist. Without it, the run would fail for the node's volumes, too.
  if (is_saved_folder(copy.name)) return !copy.is_empty && !users_on(copy.app, copy.place, {copy.name}).empty();
  return is_named_volume(copy.name);
}

PlacedVolumes DataView::saved_volumes(const std::string& app) const {
  PlacedVolumes found;
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.app == app && is_saved(copy)) found[copy.place].insert(copy.name);
  }
  return found;
}

std::set<std::string> DataView::unsaved_folders(const std::string& app) const {
  std::set<std::string> folders;
  for (const Service* service : services_of(app)) {
    for (const Mount& mount : service->task.mounts) {
      if (mount.type != Mount::kBind || !mount.holds_data || is_time_zone(mount)) continue;
      if (service->is_global() || !is_saved_folder(mount.source)) folders.insert(mount.source);
    }
  }
  return folders;
}

std::set<std::string> DataView::lost_volumes(const std::string& app) const {
  const std::set<std::string> mounted = volumes_of(users_in(docker.services, app));
  std::set<std::string> lost;
  if (records.contains(app) && !is_deployed(app)) lost = records.at(app).missing_volumes;
  for (const std::string& volume : mounted) {
    if (copies_of(ledger, app, volume).empty()) lost.insert(volume);
  }
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.app == app && copy.is_lost() && !copy.services.empty() && mounted.contains(copy.name))
      lost.insert(copy.name);
  }
  std::erase_if(lost, [](const std::string& each) { return !can_be_saved(each); });
  return lost;
}

bool DataView::is_tied(const VolumeCopy& copy) const {
  if (is_saved_folder(copy.name)) return has_other_user(copy, docker.services);
  if (is_named_volume(copy.name) && has_other_name(copy, docker.services)) return true;
  return std::ranges::any_of(docker.services, [&](const Service& service) {
    if (!service.task.volumes.contains(copy.name) || service.labels.contains(kRunLabel)) return false;
    if (service.app == copy.app) return service.mode == ServiceMode::kGlobal;
    const bool is_placed = !service.is_global() && service.labels.contains(kDeployLabel);
    return !is_placed || own_copy(ledger, service.app, copy.name, copy.place) != nullptr;
  });
}

std::vector<std::set<std::string>> DataView::groups_on(const std::string& app, const Place& place) const {
  // The last services of a volume count, too, so that a rollback finds its volumes together.
  std::map<std::string, VolumeUser> by_service;
  VolumeUsers users;
  for (const VolumeCopy& copy : ledger.copies) {
    if (!copy.belongs_to(app) || copy.place != place || !is_named_volume(copy.name)) continue;
    users.push_back({app, "", {copy.name}});
    for (const auto& [service, nodes] : copy.services) by_service[service].volumes.insert(copy.name);
  }
  for (auto& [service, user] : by_service) users.push_back(std::move(user));
  std::vector<std::set<std::string>> groups;
  for (const VolumeUsers& group : groups_of(users)) groups.push_back(volumes_of(group));
  return groups;
}

std::set<std::string> DataView::movable_volumes(const std::string& app, const Place& place) const {
  const auto stays = [&](const std::string& volume) {
    const VolumeCopy& copy = *own_copy(ledger, app, volume, place);
    return copy.is_lost() || is_tied(copy);
  };
  std::set<std::string> movable;
  for (std::set<std::string>& group : groups_on(app, place)) {
    if (std::ranges::none_of(group, stays)) movable.merge(group);
  }
  return movable;
}

int64_t DataView::backed_up(const VolumeCopy& copy) const {
  const AppBackup* backup = copy.belongs_to(copy.app) ? backup_for(copy) : nullptr;
  return backup != nullptr && (backup->time >= copy.born || copy.is_lost()) ? backup->time : 0;
}

}  // namespace terrace::node
