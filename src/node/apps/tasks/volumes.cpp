#include "node/apps/tasks/volumes.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/slots.h"
#include "node/apps/versions/changes.h"
#include "node/docker/labels.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;
using Names = std::set<std::string>;

constexpr std::string_view kOnInstance = "node.labels.instance == ";

bool runs_tasks(const SwarmNode& node) {
  return node.role != "etcd";
}

Names without(const Names& all, const Names& removed) {
  Names rest;
  std::ranges::set_difference(all, removed, std::inserter(rest, rest.end()));
  return rest;
}

// Returns the instances that a service is held to.
Names places_of(const VolumeHome& home) {
  Names places = home.instances;
  if (home.awaits_restore) places.insert(home.gone.begin(), home.gone.end());
  return places;
}

// Returns nullopt for a service that has no data, or whose tasks belong to their nodes anyway.
std::optional<DataService> data_service(const Service& service) {
  if (service.task.volumes.empty() || service.is_global() || !service.labels.contains(kDeployLabel))
    return std::nullopt;
  return DataService{service.app, service.name, service.task.volumes,
                     service.replicas + label_number(service.labels, kStoppedLabel) + service.completions,
                     service.own_constraints()};
}

// Returns the service's own home. A new or renamed service has that of another with the same volume.
const VolumeHome* home_of(const DataService& service, const VolumeLedger& ledger) {
  const auto rank = [&](const VolumeHome& home) {
    if (home.app != service.app || !overlap(home.volumes, service.volumes)) return 0;
    return 1 + (home.service == service.name ? 1 : 0) + (places_of(home).empty() ? 0 : 2);
  };
  const auto best = std::ranges::max_element(ledger, {}, rank);
  return best == ledger.end() || rank(*best) == 0 ? nullptr : &*best;
}

// Returns the instances of a service's tasks, once the task of every replica runs or has completed.
std::optional<Names> settled_instances(const DataService& service, const TaskList& tasks,
                                       const std::map<std::string, std::string>& instances) {
  Names found;
  uint64_t count = 0;
  for (const Slot& slot : slots_of(tasks, false)) {
    const SwarmTask* task = slot.task;
    const TaskState state = task->state;
    const bool has_run = state == TaskState::kRunning ? task->should_run() : state == TaskState::kComplete;
    const auto instance = instances.find(task->node_id);
    if (!has_run || instance == instances.end() || task->spec.volumes != service.volumes) continue;
    found.insert(instance->second);
    ++count;
  }
  return count > 0 && count >= service.replicas ? std::optional(found) : std::nullopt;
}

std::string loss_text(const DataService& service, const VolumeHome& before, const Names& now) {
  const Names gone = without(before.gone, now);
  const Names left = without(before.instances, now);
  const Names entered = without(without(now, before.instances), before.gone);
  if (gone.empty() && (left.empty() || entered.empty())) return {};
  return fmt::format("{} of {} runs on {} without the data that it had in {}. That data {} {}.", service.name,
                     service.app, fmt::join(entered.empty() ? now : entered, ", "), fmt::join(service.volumes, ", "),
                     gone.empty() ? "is still on" : "was on the terminated node",
                     fmt::join(gone.empty() ? left : gone, ", "));
}

void record_home(VolumeLedger& ledger, const DataService& service, Names instances, const Names& existing,
                 const std::string& request) {
  VolumeHome next{
      service.app, service.name, service.volumes, std::max<uint64_t>(service.replicas, 1), std::move(instances), {}, {},
      {}};
  const auto is_own = [&](const VolumeHome& home) {
    return home.app == service.app && home.service == service.name && overlap(home.volumes, service.volumes);
  };
  const auto own = std::ranges::find_if(ledger, is_own);
  const VolumeHome* before = own == ledger.end() ? home_of(service, ledger) : &*own;
  // Two services that exist side by side may each have their own copy of a volume.
  if (before != nullptr && (own != ledger.end() || !existing.contains(before->app + "_" + before->service)))
    next.loss = loss_text(service, *before, next.instances);
  if (next.loss.empty() && own != ledger.end()) next.loss = own->loss;
  if (!next.loss.empty()) next.loss_request = request;
  if (before != nullptr) next.moved = before->moved;
  // The last reports of a node that is gone don't bring it back, nor do the other replicas.
  if (own != ledger.end() && own->awaits_restore && std::ranges::includes(places_of(*own), next.instances)) return;
  if (own == ledger.end()) {
    ledger.push_back(std::move(next));
  } else {
    *own = std::move(next);
  }
}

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

VolumeLedger ledger_from_holds(const DockerView& docker) {
  VolumeLedger ledger;
  for (const Service& service : docker.services) {
    const std::optional<DataService> data = data_service(service);
    const std::vector<std::string>& all = service.task.constraints;
    if (!data || all == data->constraints) continue;
    Names instances;
    for (const SwarmNode& node : docker.nodes) {
      if (runs_tasks(node) && satisfies(node, all)) instances.insert(node.instance);
    }
    // The node of a single hold may have left the swarm.
    const std::string& last = all.back();
    if (last.starts_with(kOnInstance)) instances = {last.substr(kOnInstance.size())};
    instances.erase("");
    ledger.push_back(
        {data->app, data->name, data->volumes, std::max<uint64_t>(data->replicas, 1), instances, {}, {}, {}});
  }
  return ledger;
}

Names GoneInstances::unlisted(const VolumeLedger& ledger, const GroupListing& listing) {
  Names instances;
  for (const VolumeHome& home : ledger) instances.insert(home.instances.begin(), home.instances.end());
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) instances.erase(each.id);
  }
  return instances;
}

Names GoneInstances::observe(const VolumePolicy& policy, const VolumeLedger& ledger, const GroupListing& listing,
                             Names terminated) {
  Names gone = std::move(terminated);
  const Names missing = unlisted(ledger, listing);
  std::erase_if(unlisted_since_, [&](const auto& each) { return !missing.contains(each.first); });
  for (const std::string& instance : missing) {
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

VolumeLedger next_ledger(VolumeLedger ledger, const DockerView& docker, const Names& gone,
                         const std::map<std::string, std::string>& requests,
                         const std::function<bool(const VolumeHome&)>& can_return) {
  for (VolumeHome& home : ledger) {
    const auto request = requests.find(home.app);
    if (request != requests.end() && request->second == home.loss_request) continue;
    home.loss.clear();
    home.loss_request.clear();
  }
  Names existing;
  std::map<std::string, std::string> patterns;  // the idle service of each run, by id
  for (const Service& service : docker.services) {
    existing.insert(service.full_name);
    patterns[service.id] = label_text(service.labels, kRunOfLabel);
  }
  std::map<std::string, TaskList> tasks;  // by service
  for (const SwarmTask& task : docker.tasks) {
    const std::string& service = task.service_id;
    if (task.desired != TaskState::kRemove)
      tasks[patterns[service].empty() ? service : patterns[service]].push_back(&task);
  }
  const std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  for (const Service& service : docker.services) {
    const std::optional<DataService> data = data_service(service);
    if (!data || !requests.contains(data->app)) continue;
    TaskList& own = tasks[service.id];
    const VolumeHome* home = home_of(*data, ledger);
    const Duration moved = std::chrono::seconds(home == nullptr ? 0 : home->moved);
    std::erase_if(own, [&](const SwarmTask* task) { return task->created < moved; });
    if (std::optional<Names> places = settled_instances(*data, own, instances))
      record_home(ledger, *data, std::move(*places), existing, requests.at(data->app));
  }
  for (VolumeHome& home : ledger) {
    std::ranges::set_intersection(home.instances, gone, std::inserter(home.gone, home.gone.end()));
    home.instances = without(home.instances, gone);
    home.awaits_restore = !home.gone.empty() && can_return && can_return(home);
  }
  std::erase_if(ledger, [&](const VolumeHome& home) {
    return home.instances.empty() && !home.awaits_restore && !requests.contains(home.app);
  });
  return ledger;
}

std::vector<std::string> holds_for(const DataService& service, const VolumeLedger& ledger,
                                   const std::vector<SwarmNode>& nodes) {
  const VolumeHome* home = home_of(service, ledger);
  if (home == nullptr) return {};
  const Names places = places_of(*home);
  if (places.empty() || (!home->awaits_restore && (!home->gone.empty() || service.replicas > home->tasks))) return {};
  Names others;
  for (const SwarmNode& node : nodes) {
    const std::string& instance = node.instance;
    const bool is_allowed = satisfies(node, service.constraints);
    if (places.contains(instance) && !is_allowed) return {};
    if (!places.contains(instance) && !instance.empty() && is_allowed && runs_tasks(node)) others.insert(instance);
  }
  if (places.size() == 1) return {std::string(kOnInstance) + *places.begin()};
  // Constraints have no "or".
  std::vector<std::string> holds;
  for (const std::string& instance : others) holds.push_back("node.labels.instance != " + instance);
  return holds;
}

uint64_t count_nodes_for(const DataService& service, const VolumeLedger& ledger, const std::vector<SwarmNode>& nodes) {
  const VolumeHome* home = home_of(service, ledger);
  if (home != nullptr && home->gone.empty() && !home->instances.empty() && service.replicas <= home->tasks)
    return home->instances.size();
  return static_cast<uint64_t>(std::ranges::count_if(
      nodes, [&](const SwarmNode& node) { return node.is_schedulable() && satisfies(node, service.constraints); }));
}

std::optional<Json> held_spec(const VolumePolicy& policy, const Service& service, const VolumeLedger& ledger,
                              const std::vector<SwarmNode>& nodes) {
  const std::optional<DataService> data = data_service(service);
  if (!data || !policy.hold_tasks) return std::nullopt;
  const std::vector<std::string> holds = holds_for(*data, ledger, nodes);
  std::vector<std::string> constraints = data->constraints;
  for (const std::string& each : holds) constraints.push_back(each);
  if (constraints == service.task.constraints) return std::nullopt;
  Json spec = service.spec;
  spec["TaskTemplate"]["Placement"]["Constraints"] = std::move(constraints);
  spec["Labels"][kHeldLabel] = std::to_string(holds.size());
  return spec;
}

bool restarts_for_login(const Service& service, const std::vector<SwarmTask>& tasks) {
  return label_number(service.labels, kHeldLabel) > 0 && std::ranges::any_of(tasks, [&](const SwarmTask& task) {
           return task.service_id == service.id && task.is_running() &&
                  task.spec.constraints != service.task.constraints;
         });
}

NodeVolumes volumes_by_instance(const VolumeLedger& ledger, const DockerView& docker) {
  NodeVolumes volumes;
  for (const VolumeHome& home : ledger) {
    for (const std::string& instance : home.instances)
      volumes[instance].insert(home.volumes.begin(), home.volumes.end());
  }
  const std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  for (const SwarmTask& task : docker.tasks) {
    const auto instance = instances.find(task.node_id);
    if (instance == instances.end()) continue;
    for (const std::string& name : task.spec.volumes) volumes[instance->second].insert(name);
  }
  return volumes;
}

Names data_mounts_in(const std::string& app, const Json& document, const Json& service) {
  Json spec;
  for (const Json& mount : list_at(service, "volumes"))
    spec["ContainerSpec"]["Mounts"].push_back(docker_mount(app, document, mount));
  return parse_task_spec(spec).volumes;
}

}  // namespace terrace::node
