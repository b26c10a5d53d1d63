#include "node/apps/tasks/volumes.h"

#include <algorithm>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/stack.h"
#include "node/apps/versions/changes.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;
using Names = std::set<std::string>;

// Converts a mount of a Compose file to Docker's. Versions of older commands may have "SOURCE:TARGET:OPTIONS".
Json docker_mount(const std::string& app, const Json& document, Json mount) {
  if (mount.is_string()) {
    const std::vector<std::string> parts = split(mount.get<std::string>(), ':');
    const std::string source = parts.size() > 1 ? parts[0] : "";
    mount = {{"type", source.starts_with('/') ? "bind" : "volume"},
             {"source", source},
             {"target", parts.empty() ? "" : parts[parts.size() > 1 ? 1 : 0]},
             {"read_only", parts.size() > 2 && std::ranges::count(split(parts[2], ','), "ro") > 0}};
  }
  const std::string source = text_at(mount, "source");
  Json converted{{"Type", text_at(mount, "type")},
                 {"Source", source},
                 {"Target", text_at(mount, "target")},
                 {"ReadOnly", flag_at(mount, "read_only")}};
  if (text_at(mount, "type") != "volume" || source.empty()) return converted;
  const Json& definition = object_at(object_at(document, "volumes"), source.c_str());
  if (compose::is_shared_volume(definition)) converted["Type"] = "shared";  // also before its listing is applied
  converted["Source"] = docker_name(app, source, definition);
  converted["VolumeOptions"] = {
      {"Labels", object_at(definition, "labels")},
      {"DriverConfig", {{"Name", text_at(definition, "driver")}, {"Options", object_at(definition, "driver_opts")}}}};
  return converted;
}

}  // namespace

bool overlap(const Names& a, const Names& b) {
  return std::ranges::any_of(a, [&](const std::string& each) { return b.contains(each); });
}

Names GoneInstances::unlisted(const VolumeLedger& ledger, const DockerView& docker, const GroupListing& listing) {
  Names instances;
  for (const auto& [node, instance] : instances_by_node(docker.nodes)) instances.insert(instance);
  for (const VolumeCopy& copy : ledger.copies) {
    if (!copy.is_lost() || copy.is_missing) instances.insert(copy.instance);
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

TaskSpec mounts_in(const std::string& app, const Json& document, const Json& service) {
  Json spec;
  for (const Json& mount : list_at(service, "volumes"))
    spec["ContainerSpec"]["Mounts"].push_back(docker_mount(app, document, mount));
  return parse_task_spec(spec);
}

}  // namespace terrace::node
