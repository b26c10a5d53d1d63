#include "node/apps/data/data_view.h"

#include <algorithm>

#include <re2/re2.h>

#include "base/json_fields.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/service_labels.h"
#include "node/apps/tasks/volume_lock.h"
#include "node/repair/volume_watch.h"
#include "node/swarm/departures.h"

namespace terrace::node {

bool is_named_volume(const std::string& name) {
  static const RE2 kName(R"([a-zA-Z0-9][\w.-]*)");
  return name.size() < kMaxVolumeNameBytes && RE2::FullMatch(name, kName);
}

nlohmann::json own_constraints(const nlohmann::json& service) {
  nlohmann::json all =
      list_at(object_at(object_at(object_at(service, "Spec"), "TaskTemplate"), "Placement"), "Constraints");
  for (uint64_t held = number_at(spec_labels(service), kHeldLabel); held > 0 && !all.empty(); --held)
    all.erase(all.size() - 1);
  return all;
}

uint64_t wanted_replicas(const nlohmann::json& service) {
  return spec_labels(service).contains(kStoppedLabel) ? number_at(spec_labels(service), kStoppedLabel)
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

const nlohmann::json* DataView::node_of(const std::string& instance) const {
  const nlohmann::json* found = nullptr;
  // A node that has joined again is listed twice for a while.
  for (const nlohmann::json& node : docker.nodes) {
    if (instance_of_node(node) == instance && (found == nullptr || is_schedulable(node))) found = &node;
  }
  return found;
}

bool DataView::is_ready(const std::string& instance) const {
  const nlohmann::json* node = node_of(instance);
  return node != nullptr && is_schedulable(*node);
}

std::vector<const nlohmann::json*> DataView::services_of(const std::string& app) const {
  std::vector<const nlohmann::json*> found;
  for (const nlohmann::json& service : docker.services) {
    if (text_at(spec_labels(service), kStackLabel) == app) found.push_back(&service);
  }
  return found;
}

std::vector<const nlohmann::json*> DataView::users_of(const std::string& app,
                                                      const std::set<std::string>& volumes) const {
  std::vector<const nlohmann::json*> found = services_of(app);
  std::erase_if(found, [&](const nlohmann::json* service) { return !overlap(data_volumes_of(*service), volumes); });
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
  const auto is_other = [&](const nlohmann::json& service) {
    const bool can_stop = text_at(spec_labels(service), kStackLabel) == app &&
                          object_at(object_at(service, "Spec"), "Mode").contains("Replicated");
    return !can_stop && !spec_labels(service).contains(kRunLabel) && data_volumes_of(service).contains(volume);
  };
  return std::any_of(docker.services.begin(), docker.services.end(), is_other) ||
         std::ranges::any_of(ledger,
                             [&](const VolumeHome& home) { return home.app != app && home.volumes.contains(volume); });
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
