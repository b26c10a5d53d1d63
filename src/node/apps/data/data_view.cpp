#include "node/apps/data/data_view.h"

#include <algorithm>

#include <re2/re2.h>

#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/docker/labels.h"

namespace terrace::node {

bool is_named_volume(const std::string& name) {
  static const RE2 kName(R"([a-zA-Z0-9][\w.-]*)");
  return name.size() < kMaxVolumeNameBytes && RE2::FullMatch(name, kName);
}

uint64_t wanted_replicas(const Service& service) {
  return service.labels.contains(kStoppedLabel) ? label_number(service.labels, kStoppedLabel)
                                                : chosen_replicas(service);
}

bool DataView::is_deployed(const std::string& app) const {
  return records.contains(app) && records.at(app).phase != AppPhase::kRemoving;
}

bool DataView::is_settled(const std::string& app) const {
  return !records.contains(app) || terrace::is_settled(records.at(app).phase, !services_of(app).empty());
}

bool DataView::has_database(const std::string& app) const {
  const ListedApp* listed = stacks.find(app);
  return listed != nullptr && listed->database;
}

const SwarmNode* DataView::node_of(const std::string& instance) const {
  const SwarmNode* found = nullptr;
  // A node that has joined again is listed twice for a while.
  for (const SwarmNode& node : docker.nodes) {
    if (node.instance == instance && (found == nullptr || node.is_schedulable())) found = &node;
  }
  return found;
}

bool DataView::is_ready(const std::string& instance) const {
  const SwarmNode* node = node_of(instance);
  return node != nullptr && node->is_schedulable();
}

std::vector<const Service*> DataView::services_of(const std::string& app) const {
  std::vector<const Service*> found;
  for (const Service& service : docker.services) {
    if (service.app == app) found.push_back(&service);
  }
  return found;
}

std::vector<const Service*> DataView::users_of(const std::string& app, const std::set<std::string>& volumes) const {
  std::vector<const Service*> found = services_of(app);
  std::erase_if(found, [&](const Service* service) { return !overlap(service->task.volumes, volumes); });
  return found;
}

NodeVolumes DataView::volumes_of(const std::string& app) const {
  NodeVolumes found;
  for (const VolumeHome& home : ledger) {
    if (home.app != app) continue;
    for (const std::string& volume : home.volumes) {
      if (!is_named_volume(volume)) continue;
      for (const std::string& instance : home.instances) found[instance].insert(volume);
    }
  }
  return found;
}

std::set<std::string> DataView::lost_volumes(const std::string& app) const {
  std::set<std::string> lost;
  for (const VolumeHome& home : ledger) {
    if (home.app == app && home.awaits_restore && !users_of(app, home.volumes).empty())
      std::ranges::copy_if(home.volumes, std::inserter(lost, lost.end()), is_named_volume);
  }
  return lost;
}

bool DataView::has_other_users(const std::string& app, const std::string& volume) const {
  const auto is_other = [&](const Service& service) {
    const bool can_stop = service.app == app && service.is_replicated();
    return !can_stop && !service.labels.contains(kRunLabel) && service.task.volumes.contains(volume);
  };
  return std::ranges::any_of(docker.services, is_other) || std::ranges::any_of(ledger, [&](const VolumeHome& home) {
           return home.app != app && home.volumes.contains(volume);
         });
}

std::set<std::string> DataView::movable_volumes(const std::string& app, const std::string& instance) const {
  const std::set<std::string> volumes = volumes_of(app)[instance];
  const bool is_tied =
      std::ranges::any_of(volumes, [&](const std::string& each) { return has_other_users(app, each); });
  return is_tied ? std::set<std::string>() : volumes;
}

int64_t DataView::backed_up(const std::string& app, const std::string& volume) const {
  int64_t newest = 0;
  if (backups == nullptr || !backups->contains(app)) return newest;
  for (const AppBackup& backup : backups->at(app)) {
    if (backup.volumes().contains(volume)) newest = backup.time;
  }
  return newest;
}

}  // namespace terrace::node
