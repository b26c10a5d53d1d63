#include "node/repair/volume_watch.h"

#include <algorithm>
#include <array>

namespace terrace::node {

namespace {

constexpr Duration kUnlistedTimeout = std::chrono::minutes(30);  // until an instance's volumes are forgotten
constexpr Duration kInstanceKept = std::chrono::hours(24);       // so that the record does not bring them back
constexpr size_t kMaxVolumeNames = 5;                            // for each node; one is enough to protect it

}  // namespace

SwarmSurvey survey_of(const std::vector<SwarmNode>& nodes, const std::vector<SwarmTask>& tasks,
                      const GroupListing& listing) {
  std::map<std::string, std::string> by_address;
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) {
      if (!each.address.empty() && !each.leaving()) by_address[each.address] = each.id;
    }
  }
  SwarmSurvey survey;
  std::map<std::string, std::set<std::string>> owners;  // by Docker's id of the node
  for (const SwarmNode& node : nodes) {
    const auto listed = by_address.find(node.advertised_address());
    const std::string& label = node.instance;
    // The label or the address is enough to protect an instance. Whatever allows a replacement needs both.
    std::set<std::string>& instances = owners[node.id];
    if (!label.empty()) instances.insert(label);
    if (listed != by_address.end()) instances.insert(listed->second);
    if (node.is_up()) survey.ready.insert(instances.begin(), instances.end());
    survey.managers += node.is_manager ? 1 : 0;
    if (listed == by_address.end() || listed->second != label) continue;
    survey.joined.insert(label);
    if (node.is_reachable) survey.reachable_managers.insert(label);
  }
  for (const SwarmTask& task : tasks) {
    const auto owner = owners.find(task.node_id);
    if (owner == owners.end()) continue;
    for (const std::string& name : task.spec.volumes) {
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
    while (known.size() > kMaxVolumeNames) {
      // A folder outside of the data disk protects the node even if that disk is kept.
      const auto spare = std::find_if(known.rbegin(), known.rend(), [](const std::string& each) {
        return !each.starts_with('/') || is_on_data_disk(each);
      });
      known.erase(std::prev(spare == known.rend() ? known.end() : spare.base()));
    }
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
