#include "node/repair/volume_watch.h"

#include <algorithm>
#include <array>

#include "base/json_fields.h"
#include "compose/labels.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kUnlistedTimeout = std::chrono::minutes(30);  // until an instance's volumes are forgotten
constexpr Duration kInstanceKept = std::chrono::hours(24);       // so that the record does not bring them back
constexpr size_t kMaxVolumeNames = 5;                            // for each node; one is enough to protect it

bool is_local_volume(const Json& mount) {
  const Json& driver = object_at(object_at(mount, "VolumeOptions"), "DriverConfig");
  const std::string name = text_at(driver, "Name");
  const std::string type = text_at(object_at(driver, "Options"), "type");
  const bool is_elsewhere = type == "nfs" || type == "nfs4" || type == "efs" || type == "cifs" || type == "tmpfs";
  if (text_at(object_at(object_at(mount, "VolumeOptions"), "Labels"), compose::kDisposableLabel) == "true")
    return false;
  // A plugin may keep its data on the node, too.
  return !(name.empty() || name == "local") || !is_elsewhere;
}

// Sockets, devices and the kernel's files are not kept on a disk.
bool is_on_disk(const std::string& path) {
  return std::ranges::none_of(std::array{"/dev/", "/proc/", "/run/", "/sys/", "/var/run/"},
                              [&](const char* folder) { return (path + "/").starts_with(folder); });
}

}  // namespace

std::set<std::string> data_mounts(const Json& spec) {
  std::set<std::string> names;
  if (object_at(object_at(spec, "ContainerSpec"), "Labels").contains(kDataRunLabel)) return names;
  for (const Json& mount : list_at(object_at(spec, "ContainerSpec"), "Mounts")) {
    const std::string type = text_at(mount, "Type");
    const bool is_bind = type.empty() || type == "bind";
    const std::string source = text_at(mount, "Source");
    if (is_bind ? flag_at(mount, "ReadOnly") || !is_on_disk(source) : type != "volume" || !is_local_volume(mount))
      continue;
    names.insert((source.empty() ? text_at(mount, "Target") : source).substr(0, kMaxVolumeNameBytes));
  }
  return names;
}

SwarmSurvey survey_of(const Json& nodes, const Json& tasks, const GroupListing& listing) {
  std::map<std::string, std::string> by_address;
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) {
      if (!each.address.empty() && !each.leaving()) by_address[each.address] = each.id;
    }
  }
  SwarmSurvey survey;
  std::map<std::string, std::set<std::string>> owners;  // by Docker's id of the node
  for (const Json& node : nodes) {
    const Json& manager = object_at(node, "ManagerStatus");
    const Json& status = object_at(node, "Status");
    const std::string address = text_at(manager.empty() ? status : manager, "Addr");
    const auto listed = by_address.find(address.substr(0, address.find(':')));
    const std::string label = text_at(object_at(object_at(node, "Spec"), "Labels"), "instance");
    // The label or the address is enough to protect an instance. Whatever allows a replacement needs both.
    std::set<std::string>& instances = owners[text_at(node, "ID")];
    if (!label.empty()) instances.insert(label);
    if (listed != by_address.end()) instances.insert(listed->second);
    if (text_at(status, "State") == "ready") survey.ready.insert(instances.begin(), instances.end());
    survey.managers += manager.empty() ? 0 : 1;
    if (listed == by_address.end() || listed->second != label) continue;
    survey.joined.insert(label);
    if (text_at(manager, "Reachability") == "reachable") survey.reachable_managers.insert(label);
  }
  for (const Json& task : tasks) {
    const auto owner = owners.find(text_at(task, "NodeID"));
    if (owner == owners.end()) continue;
    for (const std::string& name : data_mounts(object_at(task, "Spec"))) {
      for (const std::string& instance : owner->second) survey.volumes[instance].insert(name);
    }
  }
  return survey;
}

void VolumeWatch::remember(const NodeVolumes& volumes, Duration now) {
  for (const auto& [instance, names] : volumes) {
    if (now - listed_.try_emplace(instance, now).first->second >= kUnlistedTimeout) continue;
    std::set<std::string>& known = volumes_[instance];
    known.insert(names.begin(), names.end());
    while (known.size() > kMaxVolumeNames) known.erase(std::prev(known.end()));
  }
}

void VolumeWatch::observe(const RepairPolicy& policy, Duration now, const GroupListing& listing,
                          const SwarmSurvey* survey) {
  if (!surveyed_ || now - *surveyed_ > policy.max_watch_gap) {
    watched_.clear();
    has_baseline_ = false;
    since_ = now;
  }
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) {
      const bool is_new = listed_.insert_or_assign(each.id, now).second;
      if (is_new && has_baseline_) watched_.insert(each.id);
    }
  }
  if (survey != nullptr) {
    surveyed_ = survey->time;
    has_baseline_ = has_baseline_ || listing.time >= since_;
    watched_.insert(survey->joined.begin(), survey->joined.end());
    remember(survey->volumes, now);
  }
  std::erase_if(listed_, [&](const auto& each) {
    if (now - each.second < kUnlistedTimeout) return false;
    volumes_.erase(each.first);
    watched_.erase(each.first);
    return now - each.second >= kInstanceKept;
  });
}

}  // namespace terrace::node
