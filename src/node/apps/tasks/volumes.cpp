#include "node/apps/tasks/volumes.h"

#include <algorithm>

namespace terrace::node {

namespace {

using Names = std::set<std::string>;

}  // namespace

bool overlap(const Names& a, const Names& b) {
  return std::ranges::any_of(a, [&](const std::string& each) { return b.contains(each); });
}

Names GoneInstances::unlisted(const VolumeLedger& ledger, const DockerView& docker, const GroupListing& listing) {
  Names instances;
  for (const auto& [node, instance] : instances_by_node(docker.nodes)) instances.insert(instance);
  for (const VolumeCopy& copy : ledger.copies) {
    if (!copy.is_lost() || copy.is_missing) instances.insert(copy.place.name);
  }
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) instances.erase(each.id);
  }
  return instances;
}

Names GoneInstances::observe(const VolumePolicy& policy, const GroupListing& listing, const Names& unlisted,
                             Names terminated) {
  Names gone = std::move(terminated);
  std::erase_if(unlisted_since_, [&](const auto& each) { return !unlisted.contains(each.first); });
  for (const std::string& instance : unlisted) {
    const Duration since = unlisted_since_.try_emplace(instance, listing.time).first->second;
    if (listing.time - since >= policy.unlisted_timeout) gone.insert(instance);
  }
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) {
      if (each.lifecycle.starts_with("Terminat")) gone.insert(each.id);
    }
  }
  return gone;
}

bool restarts_for_login(const Service& service, const std::vector<SwarmTask>& tasks) {
  return label_number(service.labels, kHeldLabel) > 0 && std::ranges::any_of(tasks, [&](const SwarmTask& task) {
           return task.service_id == service.id && task.is_running() &&
                  task.spec.constraints != service.task.constraints;
         });
}

NodeVolumes volumes_by_instance(const VolumeLedger& ledger, const DockerView& docker) {
  NodeVolumes volumes = ledger.guarded();
  const std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  for (const SwarmTask& task : docker.tasks) {
    const auto instance = instances.find(task.node_id);
    if (instance == instances.end()) continue;
    for (const std::string& name : task.spec.volumes) volumes[instance->second].insert(name);
  }
  return volumes;
}

}  // namespace terrace::node
