#include "simulation/volumes/model_swarm.h"

#include <algorithm>

#include "docker/placement.h"

namespace terrace::simulation {

using docker::Service;
using docker::SwarmNode;
using docker::SwarmTask;
using docker::TaskState;

// The order of the IDs says nothing about age.
std::string ModelSwarm::new_instance() {
  return "i-" + std::to_string(scenario_.draw_below(10)) + std::to_string(instances_++);
}

void ModelSwarm::join(const std::string& instance, const std::string& zone) {
  if (std::ranges::count(docker.nodes, instance, &SwarmNode::id) > 0) return;
  docker.nodes.push_back({.id = instance,
                          .instance = instance,
                          .role = "worker",
                          .labels = {{"instance", instance}, {"zone", zone}},
                          .state = SwarmNode::State::kReady});
}

void ModelSwarm::stop_docker(const std::string& instance) {
  for (SwarmNode& node : docker.nodes) {
    if (node.id == instance) node.state = SwarmNode::State::kDown;
  }
}

void ModelSwarm::add_worker(const std::string& zone) {
  const std::string id = new_instance();
  join(id, zone);
  disks[id] = {};
}

void ModelSwarm::replace_worker(const std::string& instance) {
  scenario_.say(instance + " is terminated");
  const auto node = std::ranges::find(docker.nodes, instance, &SwarmNode::id);
  const std::string zone = node->labels.at("zone");
  docker.nodes.erase(node);
  disks.erase(instance);
  terminated.insert(instance);
  add_worker(zone);
}

void ModelSwarm::rebuild() {
  docker.services.clear();
  docker.tasks.clear();
  for (SwarmNode& node : docker.nodes) node.labels = {{"instance", node.id}, {"zone", node.labels.at("zone")}};
}

void ModelSwarm::put_service(const nlohmann::json& spec) {
  Service service = docker::parse_service_spec(spec);
  service.id = service.full_name;
  if (service.completions > 0) open_jobs_.insert(service.id);
  const auto known = std::ranges::find(docker.services, service.id, &Service::id);
  (known == docker.services.end() ? docker.services.emplace_back() : *known) = std::move(service);
}

void ModelSwarm::remove_services(const std::string& app, const nlohmann::json& kept) {
  std::erase_if(docker.services, [&](const Service& each) { return each.app == app && !kept.contains(each.name); });
}

std::string ModelSwarm::pick_node(const Service& service, const std::vector<std::string>& constraints) {
  std::set<std::tuple<uint64_t, double, std::string>> choices;
  for (const SwarmNode& node : docker.nodes) {
    const auto tasks = static_cast<uint64_t>(std::ranges::count_if(
        docker.tasks, [&](const SwarmTask& task) { return task.service_id == service.id && task.node_id == node.id; }));
    if (node.is_schedulable() && docker::satisfies(node, constraints) && tasks < docker::max_tasks_per_node(service))
      choices.emplace(tasks, scenario_.draw(), node.id);
  }
  return choices.empty() ? "" : std::get<std::string>(*choices.begin());
}

void ModelSwarm::use_volumes(const Service& service, const std::vector<std::string>& instances, bool is_complete) {
  for (const docker::Mount& mount : service.task.mounts) {
    std::set<int> seen;
    for (const std::string& instance : instances) {
      Mark& mark = disks.at(instance)[mount.source];
      judge_.touch(service.full_name, mount.source, mark, !mount.is_read_only);
      seen.insert(mark.line);
    }
    // Replicas without a lock crowd on the nodes that are up.
    const bool may_crowd =
        instances.size() > 1 && service.ports.empty() && !service.labels.contains("terrace.colocate");
    if (is_complete && !may_crowd) judge_.compare(service.full_name, mount.source, seen);
    if (service.labels.contains("terrace.colocate") && seen.size() > 1)
      scenario_.violated("the replicas of " + service.full_name + " have several copies");
  }
}

bool ModelSwarm::run_once(const Service& service, const std::vector<std::string>& constraints) {
  const std::string instance = pick_node(Service{.id = "run"}, constraints);
  if (instance.empty()) return false;
  scenario_.say("  a run of " + service.full_name + " is on " + instance);
  use_volumes(service, {instance}, true);
  docker.tasks.push_back({.node_id = instance,
                          .state = TaskState::kComplete,
                          .desired = TaskState::kShutdown,
                          .spec = service.task,
                          .status_time = std::chrono::seconds(now + 1)});
  return true;
}

void ModelSwarm::schedule_service(const Service& service) {
  if (service.completions > 0 && open_jobs_.contains(service.id) && run_once(service, service.task.constraints))
    open_jobs_.erase(service.id);
  std::vector<std::string> instances;
  std::erase_if(docker.tasks, [&](const SwarmTask& task) {
    if (task.service_id != service.id) return false;
    const auto node = std::ranges::find(docker.nodes, task.node_id, &SwarmNode::id);
    const bool stays = node != docker.nodes.end() && node->is_up() && docker::allows(service, *node) &&
                       task.spec.volumes == service.task.volumes && instances.size() < service.replicas &&
                       (service.ports.empty() || std::ranges::count(instances, task.node_id) == 0);
    if (stays) instances.push_back(task.node_id);
    return !stays;
  });
  while (instances.size() < service.replicas) {
    const std::string instance = pick_node(service, service.task.constraints);
    if (instance.empty()) break;
    scenario_.say("  " + service.full_name + " starts on " + instance);
    instances.push_back(instance);
    docker.tasks.push_back({.service_id = service.id,
                            .node_id = instance,
                            .state = TaskState::kRunning,
                            .desired = TaskState::kRunning,
                            .spec = service.task});
  }
  if (!instances.empty()) use_volumes(service, instances, instances.size() == service.replicas);
}

void ModelSwarm::schedule() {
  // Docker forgets tasks soon.
  std::erase_if(docker.tasks, [&](const SwarmTask& task) {
    return std::ranges::count(docker.services, task.service_id, &Service::id) == 0 &&
           task.status_time < std::chrono::seconds(now - 60);
  });
  for (const Service& service : docker.services) schedule_service(service);
}

bool ModelSwarm::has_all_tasks(const std::string& app) const {
  return std::ranges::all_of(docker.services, [&](const Service& service) {
    if (service.app != app) return true;
    if (service.completions > 0) return !open_jobs_.contains(service.id);
    return std::cmp_equal(std::ranges::count(docker.tasks, service.id, &SwarmTask::service_id), service.replicas);
  });
}

void ModelSwarm::report_volumes(const std::string& instance, const std::string& identity) {
  node::VolumeInventory& inventory = reports[instance].inventory.emplace();
  for (const auto& [name, mark] : disks.at(instance)) inventory[name] = {identity, "", mark.line == 0};
}

void ModelSwarm::report_volumes() {
  reports.clear();
  for (const auto& [instance, volumes] : disks) report_volumes(instance, instance);
}

}  // namespace terrace::simulation
