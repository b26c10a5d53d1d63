#include "node/apps/volumes/node_choice.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "docker/placement.h"
#include "node/apps/tasks/capacity.h"
#include "node/apps/volumes/disk_places.h"

namespace terrace::node {

namespace {

constexpr uint64_t kSpareDiskBytes = 64U << 20U;
constexpr size_t kMaxNodesNamed = 5;

struct NodeUse {
  Resources reserved;
  std::set<std::string> ports;

  void add(const Resources& each, uint64_t tasks, const std::set<std::string>& more) {
    reserved.cpu += each.cpu * static_cast<int64_t>(tasks);
    reserved.memory += each.memory * static_cast<int64_t>(tasks);
    if (tasks > 0) ports.insert(more.begin(), more.end());
  }
};

// Returns what the tasks take of each instance, without those of `users`.
std::map<std::string, NodeUse> use_by_others(const DockerView& docker, const VolumeUsers& users) {
  std::map<std::string, const Service*> services;
  for (const Service& service : docker.services) {
    const VolumeUser* user = find_user(users, service.name);
    if (user == nullptr || user->app != service.app) services[service.id] = &service;
  }
  std::map<std::string, std::string> instances = instances_by_node(docker.nodes);
  std::map<std::string, NodeUse> use;
  for (const SwarmTask& task : docker.tasks) {
    const auto found = services.find(task.service_id);
    if (found == services.end() || !task.should_run()) continue;
    const Service& service = *found->second;
    // A deploy takes the port from a service that it replaces.
    const bool is_own = !users.empty() && service.app == users.front().app;
    use[instances[task.node_id]].add(service.task.reserved, 1, is_own ? std::set<std::string>() : host_ports(service));
  }
  return use;
}

std::map<std::string, NodeUse> use_next_to(const VolumeView& view, const VolumeLedger& ledger, const NodeNeed& need) {
  std::map<std::string, NodeUse> use = use_by_others(view.docker, need.neighbors);
  for (const VolumeUser& user : need.neighbors) {
    if (find_user(need.users, user.name) != nullptr) continue;
    const std::vector<Place> places = places_of(user, ledger);
    for (const Place& place : places)
      use[view.reach(place).instance].add(user.reserved, user.replicas / places.size(), user.ports);
  }
  return use;
}

// Leaves room for the largest run.
NodeUse use_of(const VolumeUsers& users) {
  NodeUse use;
  Resources run;
  for (const VolumeUser& user : users) {
    if (user.is_idle) run = {std::max(run.cpu, user.reserved.cpu), std::max(run.memory, user.reserved.memory)};
    if (!user.is_idle) use.add(user.reserved, std::max<uint64_t>(user.replicas, 1), user.ports);
  }
  use.add(run, 1, {});
  return use;
}

std::optional<Space> disk_of(const VolumeView& view, const std::string& instance) {
  const auto report = view.reports.find(instance);
  const NodeLoad load = report == view.reports.end() ? NodeLoad() : report->second.node.value_or(NodeLoad());
  for (const char* label : {"data", "docker", "system"}) {
    if (load.disks.contains(label)) return load.disks.at(label);
  }
  return std::nullopt;
}

uint64_t free_bytes(const Space& disk) {
  return disk.size - std::min(disk.size, disk.used);
}

// Returns a predicate that says why the node does not fit, or an empty string.
std::string misfit(const SwarmNode& node, const NodeNeed& need, const NodeUse& taken, std::optional<Space> disk) {
  for (const VolumeUser& user : need.users) {
    if (!satisfies(node, user.constraints)) return "does not meet the constraints of " + user.name;
  }
  if (const Place place(node.instance); need.forbidden.contains(place)) return need.forbidden.at(place);
  const NodeUse needed = use_of(need.users);
  Resources free = node.size;
  free -= taken.reserved;
  if (node.size.memory > 0 && needed.reserved.memory > std::max<int64_t>(free.memory, 0))
    return fmt::format("has no room for reservations of {} MiB", needed.reserved.memory / (1 << 20));
  if (node.size.cpu > 0 && needed.reserved.cpu > std::max<int64_t>(free.cpu, 0))
    return fmt::format("has no room for reservations of {} CPUs", static_cast<double>(needed.reserved.cpu) / 1e9);
  if (overlap(taken.ports, needed.ports)) return "has one of the host ports in use";
  if (disk && (need.bytes > 0 || !need.users.empty()) && free_bytes(*disk) < need.bytes + kSpareDiskBytes)
    return fmt::format("has only {} MiB free on its disk", free_bytes(*disk) >> 20U);
  return {};
}

}  // namespace

Result<Place, NoNode> choose_node(const VolumeView& view, const VolumeLedger& ledger, const NodeNeed& need) {
  std::map<std::string, NodeUse> use = use_next_to(view, ledger, need);
  std::map<Place, size_t> copies;
  for (const VolumeCopy& copy : ledger.copies) copies[copy.place] += copy.is_live() ? 1 : 0;
  std::set<std::tuple<bool, bool, bool, size_t, int64_t, Place>> choices;
  std::vector<std::string> reasons;
  NoNode none;
  const std::set<Place> taken = places_with_copies(view, ledger);
  for (const SwarmNode& node : view.docker.nodes) {
    const std::string& instance = node.instance;
    const Place place(instance);
    if (instance.empty() || node.role == "etcd" || view.reach(place).node == nullptr) continue;
    if (!need.only.empty() && instance != need.only) continue;
    const std::optional<Space> disk = disk_of(view, instance);
    const std::string why = misfit(node, need, use[instance], disk);
    const bool is_reserved = awaits_disk(view, node, taken.contains(place));
    if (why.empty() && node.is_schedulable() && view.reach(place).is_ready() && !is_reserved) {
      const uint64_t free = disk ? free_bytes(*disk) - need.bytes : 0;
      choices.emplace(need.avoided.contains(instance), node.role != "worker", disk && free < disk->size / 5,
                      copies[place], -static_cast<int64_t>(free), place);
      continue;
    }
    none.may_pass = none.may_pass || why.empty();
    const char* wait = is_reserved ? "is reserved for the disk of another node" : "is not ready";
    if (reasons.size() < kMaxNodesNamed) reasons.push_back(instance + " " + (why.empty() ? wait : why));
  }
  if (!choices.empty()) return std::get<Place>(*choices.begin());
  if (reasons.empty())
    reasons.push_back(need.only.empty() ? "the swarm has no worker" : need.only + " is no worker of the swarm");
  none.why = fmt::format("{}", fmt::join(reasons, "; "));
  none.fits_new_worker = std::ranges::any_of(possible_workers(view.docker), [&](const SwarmNode& worker) {
    return misfit(worker, need, {}, std::nullopt).empty();
  });
  return Failure{std::move(none)};
}

std::optional<uint64_t> free_disk_bytes(const VolumeView& view, const Place& place) {
  const std::optional<Space> disk = disk_of(view, view.reach(place).instance);
  return disk ? std::optional(free_bytes(*disk)) : std::nullopt;
}

uint64_t room_for(const VolumeView& view, const VolumeUser& user, const Place& place) {
  uint64_t room = std::min(user.per_node, user.replicas);
  const SwarmNode* node = view.reach(place).node;
  if (node == nullptr) return room;
  Resources free = node->size;
  free -= use_by_others(view.docker, {user})[node->instance].reserved;
  for (const auto amount : {&Resources::cpu, &Resources::memory}) {
    if (user.reserved.*amount > 0)
      room = std::min(room, static_cast<uint64_t>(std::max<int64_t>(free.*amount / user.reserved.*amount, 1)));
  }
  return room;
}

}  // namespace terrace::node
