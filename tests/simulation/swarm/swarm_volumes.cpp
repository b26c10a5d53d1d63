#include "simulation/swarm/swarm_volumes.h"

#include <algorithm>

#include "app/render/render.h"
#include "app/volumes/copies.h"
#include "base/age.h"
#include "docker/placement.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/capacity.h"
#include "node/apps/volumes/holds.h"
#include "node/apps/volumes/homes.h"
#include "node/apps/volumes/ledger.h"

namespace terrace::simulation {

namespace {

using Json = nlohmann::json;

constexpr Duration kSpareTime = std::chrono::minutes(2);

struct Definition {
  const char* name;
  uint64_t replicas;
  bool has_volume;
};
constexpr Definition kDefinitions[] = {{"db", 1, true}, {"queue", 2, true}, {"web", 2, false}};

Json service_of(const Definition& definition, const std::vector<std::string>& holds) {
  Json task{{"Resources", {{"Reservations", {{"MemoryBytes", 1}}}}}, {"Placement", {{"Constraints", holds}}}};
  if (definition.has_volume) task["ContainerSpec"]["Mounts"][0] = {{"Type", "volume"}, {"Source", definition.name}};
  const Json labels{
      {docker::kStackLabel, "shop"}, {docker::kDeployLabel, "d"}, {docker::kHeldLabel, std::to_string(holds.size())}};
  return {{"ID", definition.name},
          {"Spec",
           {{"Name", std::string("shop_") + definition.name},
            {"Labels", labels},
            {"Mode", {{"Replicated", {{"Replicas", definition.replicas}}}}},
            {"TaskTemplate", std::move(task)}}}};
}

}  // namespace

VolumeWorld::VolumeWorld(uint64_t seed, node::VolumePolicy policy, bool trace, void (*focus)(SwarmChaos&))
    : SwarmWorld(seed, node::SwarmPolicy{}, trace, focus), volume_policy_(policy) {
  chaos.workers = 2 + draw_below(3);
}

std::vector<std::string> VolumeWorld::run() {
  loop_.spawn(schedule());
  return SwarmWorld::run();
}

// ---- Docker ---------------------------------------------------------------------------------------------------------

std::vector<docker::SwarmNode> VolumeWorld::nodes_of(Raft& raft) {
  const SwarmMachine* current_leader = leader(raft);
  Json nodes = Json::array();
  for (const auto& [id, entry] : raft.entries) {
    const SwarmMachine* owner = machine_with(id);
    const bool is_ready = current_leader != nullptr && owner != nullptr && is_up(*owner) &&
                          owner->side == current_leader->side && owner->data->connected;
    nodes.push_back({{"ID", id},
                     {"Spec", {{"Availability", entry.drained ? "drain" : "active"}, {"Labels", entry.labels}}},
                     {"Description", {{"Resources", {{"MemoryBytes", 100}}}}},
                     {"Status", {{"State", is_ready ? "ready" : "down"}}}});
  }
  return docker::parse_nodes(nodes);
}

docker::DockerView VolumeWorld::docker_view(Raft& raft) {
  docker::DockerView docker;
  docker.nodes = nodes_of(raft);
  for (const auto& [name, service] : raft.services) {
    docker.services.push_back(docker::parse_service(service.object));
    for (size_t slot = 0; slot < service.entries.size(); ++slot) {
      const std::string& entry = service.entries[slot];
      docker.tasks.push_back({.service_id = name,
                              .node_id = entry,
                              .slot = slot + 1,
                              .state = entry.empty() ? docker::TaskState::kPending : docker::TaskState::kRunning,
                              .desired = docker::TaskState::kRunning,
                              .spec = docker.services.back().task});
    }
  }
  return docker;
}

// Leaves a task where it is, or else starts it on any node that its constraints allow.
void VolumeWorld::place(const Raft& raft, const std::vector<docker::SwarmNode>& nodes, SimulatedService& service,
                        std::string& entry) {
  std::vector<std::string> allowed;
  const docker::TaskSpec task = docker::parse_task_spec(service.object["Spec"]["TaskTemplate"]);
  for (const docker::SwarmNode& each : nodes) {
    if (each.is_schedulable() && docker::satisfies(each, task.constraints)) allowed.push_back(each.id);
  }
  if (std::ranges::count(allowed, entry) > 0) return;
  entry = allowed.empty() ? "" : allowed[static_cast<size_t>(draw_below(static_cast<int>(allowed.size())))];
  const SwarmMachine* machine = machine_with(entry);
  if (machine == nullptr || &service != &raft.services.at("db") || machine == data_) return;
  say("db starts on " + machine->id);
  if (is_recorded_ && data_->alive && !data_->is_departing)
    violated("db starts on an empty volume, although " + data_->id + " has its data");
  if (!std::exchange(may_start_empty_, false) && is_recorded_) violated("db starts on an empty volume, unasked");
  losses_ += is_recorded_ ? 1 : 0;
  data_ = machine;
  is_recorded_ = false;
}

Task<void> VolumeWorld::schedule() {
  while (!over_) {
    co_await loop_.sleep(std::chrono::seconds(5));
    for (const std::shared_ptr<Raft>& raft : rafts()) {
      if (leader(*raft) == nullptr) continue;
      const std::vector<docker::SwarmNode> nodes = nodes_of(*raft);
      for (auto& [name, service] : raft->services) {
        // A deploy replaces the tasks.
        if (draw() < 0.02) std::ranges::fill(service.entries, "");
        // An operator scales db to 0 for a while.
        if (name == "db" && draw() < 0.01) {
          service.entries.resize(1 - service.entries.size());
          service.object["Spec"]["Mode"]["Replicated"]["Replicas"] = service.entries.size();
        }
        for (std::string& entry : service.entries) place(*raft, nodes, service, entry);
      }
    }
  }
}

// ---- The leader -----------------------------------------------------------------------------------------------------

// A new service waits for its place, which the next pass gives it.
void VolumeWorld::deploy(Raft& raft, const docker::DockerView& docker) {
  for (const auto& [node, labels] : node::hold_labels(docker, ledger_, app::users_in(docker.services, "shop"), true))
    raft.entries.at(node->id).labels = labels;
  for (const docker::Service& service : docker.services) {
    if (std::optional<Json> spec = node::held_spec(docker, ledger_, service); spec && volume_policy_.hold_tasks)
      raft.services.at(service.id).object["Spec"] = std::move(*spec);
  }
  for (const Definition& each : kDefinitions) {
    if (raft.services.contains(each.name)) continue;
    const std::vector<std::string> holds(each.has_volume && volume_policy_.hold_tasks ? 1 : 0,
                                         "node.labels.instance == none");
    raft.services[each.name] = {service_of(each, holds), std::vector<std::string>(each.replicas)};
  }
}

void VolumeWorld::record(const docker::DockerView& docker) {
  const node::GroupListing groups = listing();
  const std::set<std::string> unlisted = node::GoneInstances::unlisted(ledger_, docker, groups);
  std::set<std::string> terminated = unlisted;
  std::erase_if(terminated, [&](const std::string& instance) { return !is_terminated(instance); });
  const std::set<std::string> gone = gone_.observe(volume_policy_, groups, unlisted, std::move(terminated));
  AppRecords records;
  records["shop"].phase = AppPhase::kRunning;
  const app::AppBackups backups;
  const DataBook book;
  const node::WorkerReports reports;
  const node::VolumeView view{whole_seconds(now()), docker, records, reports, gone, &backups};
  node::Obstacles obstacles = node::update_ledger(view, &book, ledger_);
  // An operator runs "volumes create" for whatever is lost.
  for (const node::Obstacle& each : obstacles["shop"]) {
    if (each.kind != node::Obstacle::kMissingData) continue;
    may_start_empty_ = may_start_empty_ || each.volumes.contains("db");
    node::place_groups(view, {"shop", app::users_in(docker.services, "shop"), each.volumes}, ledger_);
  }
  ledger_.homes = node::homes_of(ledger_);
  const bool runs = std::ranges::any_of(docker.tasks, [&](const docker::SwarmTask& task) {
    return task.service_id == "db" && data_ != nullptr && machine_with(task.node_id) == data_;
  });
  if (!runs || is_recorded_ || gone.contains(data_->id)) return;
  if (app::own_copy(ledger_, "shop", "db", Place(data_->id)) == nullptr)
    return violated("the ledger does not have db on " + data_->id);
  is_recorded_ = true;
}

void VolumeWorld::scale_in(const docker::DockerView& docker) {
  const NodeVolumes volumes = node::volumes_by_instance(ledger_, docker);
  const std::string spare = node::spare_worker(docker, volumes, volume_policy_).value_or("");
  if (spare != spare_) spare_since_ = now();
  spare_ = spare;
  if (spare.empty() || calm_ || now() - spare_since_ < kSpareTime) return;
  SwarmMachine& machine = *by_id_.at(spare);
  if (!machine.alive || machine.is_departing) return;
  const bool has_volume = std::ranges::any_of(docker.tasks, [&](const docker::SwarmTask& task) {
    return task.service_id != "web" && machine_with(task.node_id) == &machine;
  });
  if (has_volume || &machine == data_) violated(spare + " is terminated as spare, and has a volume");
  ++scale_ins_;
  spare_.clear();
  loop_.spawn(depart(machine, machine.incarnation, Leaving::kScaleIn));
}

void VolumeWorld::rebalance(Raft& raft, const docker::DockerView& docker) {
  for (const node::Imbalance& imbalance : node::imbalances(docker, volume_policy_)) {
    const std::string service = imbalance.service->id;
    if (!rebalanced_.emplace(service, imbalance.node).second) continue;
    if (service != "web") violated(service + " has a volume, and is rebalanced");
    std::ranges::fill(raft.services.at(service).entries, "");
    return;
  }
}

Task<void> VolumeWorld::reconcile_applications(SwarmMachine& machine, bool became_leader) {
  if (became_leader) gone_ = node::GoneInstances();
  if (leader_for(machine) != &machine || !aws_responds(machine)) co_return;
  Raft& raft = *machine.data->raft;
  const docker::DockerView docker = docker_view(raft);
  record(docker);
  deploy(raft, docker);
  rebalance(raft, docker);
  scale_in(docker);
}

}  // namespace terrace::simulation
