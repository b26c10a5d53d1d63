// A model of Docker's swarm: managers that share a log while a majority is connected, a list of nodes, and workers that
// find a manager by the addresses they know. Background work runs once a second.
#include <algorithm>

#include "simulation/swarm/swarm_world.h"

namespace terrace::simulation {

using node::Engine;
using node::SwarmEntry;

namespace {

constexpr Duration kStarting = std::chrono::seconds(2);

std::string token_of(const Raft& raft) {
  return "token of " + raft.swarm;
}

}  // namespace

bool SwarmWorld::is_up(const SwarmMachine& machine) const {
  return machine.alive && machine.on && machine.frozen_until <= now() && machine.started + kStarting <= now();
}

SwarmMachine* SwarmWorld::machine_with(const std::string& entry) const {
  const auto found = by_entry_.find(entry);
  SwarmMachine* machine = found == by_entry_.end() ? nullptr : found->second;
  return machine != nullptr && machine->alive && machine->data && machine->data->node == entry ? machine : nullptr;
}

SwarmMachine* SwarmWorld::machine_at(const std::string& address) const {
  const auto found = by_address_.find(address);
  return found != by_address_.end() && found->second->alive ? found->second : nullptr;
}

bool SwarmWorld::has_quorum(const Raft& raft, const SwarmMachine& from) const {
  size_t heard = 0;
  for (const std::string& member : raft.members) {
    const SwarmMachine* each = machine_with(member);
    if (each != nullptr && each->data->raft.get() == &raft && is_up(*each) && each->side == from.side) ++heard;
  }
  return 2 * heard > raft.members.size();
}

SwarmMachine* SwarmWorld::leader(Raft& raft) {
  if (!raft.leader.empty()) {
    SwarmMachine& each = *by_id_.at(raft.leader);
    const bool leads = is_up(each) && each.data && each.data->raft.get() == &raft &&
                       raft.members.contains(each.data->node) && has_quorum(raft, each);
    if (leads) return raft.elected <= now() ? &each : nullptr;
  }
  raft.leader.clear();
  for (SwarmMachine& each : machines_) {
    const bool may = is_up(each) && each.data && each.data->raft.get() == &raft &&
                     raft.members.contains(each.data->node) && has_quorum(raft, each);
    if (!may || (!raft.leader.empty() && draw() < 0.5)) continue;
    raft.leader = each.id;
    raft.elected = now() + draw_duration(0.1, 15);
  }
  return nullptr;
}

SwarmMachine* SwarmWorld::leader_for(const SwarmMachine& machine) {
  if (!is_up(machine) || !machine.data || machine.data->raft == nullptr || !machine.data->manager) return nullptr;
  Raft& raft = *machine.data->raft;
  if (!raft.members.contains(machine.data->node)) return nullptr;
  SwarmMachine* current_leader = leader(raft);
  return current_leader != nullptr && current_leader->side == machine.side ? current_leader : nullptr;
}

Engine SwarmWorld::poll(SwarmMachine& machine) {
  Engine engine;
  if (!machine.data) return engine;
  const EngineData& data = *machine.data;
  engine.node = data.node;
  engine.managers.assign(data.known.begin(), data.known.end());
  engine.state = data.connected ? Engine::State::kActive : Engine::State::kPending;
  if (machine.started + kStarting > now()) {
    engine.state = Engine::State::kPending;
    return engine;
  }
  engine.manager = data.manager;
  const SwarmMachine* current_leader = leader_for(machine);
  if (current_leader == nullptr) return engine;
  const Raft& raft = *data.raft;
  engine.has_leader = true;
  engine.state = Engine::State::kActive;
  engine.swarm = raft.swarm;
  engine.token = token_of(raft);
  engine.heartbeat = raft.heartbeat;
  machine.reachable.clear();
  for (const auto& [id, entry] : raft.entries) {
    SwarmEntry shown = entry;
    const SwarmMachine* owner = machine_with(id);
    shown.ready = owner != nullptr && is_up(*owner) && owner->side == current_leader->side &&
                  owner->data->raft == data.raft && owner->data->connected;
    shown.manager = raft.members.contains(id);
    // Any manager that listens at the entry's address makes it look reachable.
    const SwarmMachine* there = machine_at(entry.address);
    shown.reachable = shown.manager && there != nullptr && is_up(*there) && there->side == current_leader->side &&
                      there->data && there->data->manager;
    shown.leader = current_leader->data->node == id;
    if (shown.reachable) machine.reachable.insert(id);
    engine.entries.push_back(std::move(shown));
  }
  return engine;
}

Status<> SwarmWorld::init(SwarmMachine& machine, bool force) {
  if (!force && machine.data) return Failure{"This node is already part of a swarm."};
  if (force && (!machine.data || !machine.data->manager)) return Failure{"This node is not a swarm manager."};
  if (machine.role != "etcd") violated(machine.id + " is a worker, and starts a swarm");
  check_undisturbed(&machine, " starts a swarm");
  auto raft = std::make_shared<Raft>();
  if (force) {
    ++forces_;
    *raft = *machine.data->raft;
    // The manager's own log may end before its demotion and removal.
    SwarmEntry& mine = raft->entries[machine.data->node];
    mine.id = machine.data->node;
    mine.address = machine.address;
    mine.promoted = true;
  } else {
    raft->swarm = "swarm-" + std::to_string(++swarms_);
    EngineData data;
    data.node = "node-" + std::to_string(next_node_++);
    by_entry_[data.node] = &machine;
    SwarmEntry entry;
    entry.id = data.node;
    entry.address = machine.address;
    entry.promoted = entry.drained = true;
    raft->entries[entry.id] = entry;
    machine.data = data;
  }
  EngineData& data = *machine.data;
  raft->members = {data.node};
  raft->leader = machine.id;
  raft->elected = now();
  data.raft = raft;
  data.manager = data.connected = true;
  data.known = {machine.address};
  say(machine.id + (force ? " goes on alone with " : " begins ") + raft->swarm);
  return {};
}

Status<> SwarmWorld::join(SwarmMachine& machine, const std::vector<std::string>& addresses, const std::string& token) {
  if (machine.data) return Failure{"This node is already part of a swarm."};
  EngineData data;
  data.node = "node-" + std::to_string(next_node_++);
  by_entry_[data.node] = &machine;
  for (const std::string& address : addresses) {
    SwarmMachine* there = machine_at(address);
    if (there == nullptr || there->side != machine.side || leader_for(*there) == nullptr) continue;
    const std::shared_ptr<Raft>& raft = there->data->raft;
    if (token != token_of(*raft)) return Failure{"A valid join token is necessary to join this cluster"};
    SwarmEntry entry;
    entry.id = data.node;
    entry.address = machine.address;
    entry.drained = true;
    raft->entries[entry.id] = entry;
    data.raft = raft;
    data.known.insert(address);
    machine.data = data;
    return {};
  }
  data.known.insert(addresses.begin(), addresses.end());
  machine.data = data;
  return Failure{"Timeout was reached before node joined."};
}

// Leaves the swarm, and checks that this did not discard the last manager's data.
void SwarmWorld::leave(SwarmMachine& machine) {
  const auto has_data = [&](const SwarmMachine& each) {
    const bool is_manager = each.alive && each.data && each.data->manager && each.data->raft != nullptr;
    return is_manager && state_ && each.data->raft->swarm == state_->id;
  };
  if (machine.data && machine.data->raft != nullptr) check_undisturbed(&machine, " leaves");
  const bool had_data = has_data(machine);
  machine.data.reset();
  machine.record.reset();
  if (had_data && std::none_of(machines_.begin(), machines_.end(), has_data))
    violated(machine.id + " leaves, and was the last manager");
}

Status<> SwarmWorld::change(SwarmMachine& machine, const SwarmEntry& entry) {
  if (leader_for(machine) == nullptr) return Failure{"The swarm does not have a leader."};
  Raft& raft = *machine.data->raft;
  const auto found = raft.entries.find(entry.id);
  if (found == raft.entries.end()) return Failure{"node " + entry.id + " not found"};
  const bool is_member = raft.members.contains(entry.id);
  if (found->second.promoted && !entry.promoted && !is_member) return Failure{"can't demote node " + entry.id};
  if (found->second.promoted && !entry.promoted) {
    size_t left = 0;
    for (const std::string& each : machine.reachable)
      if (each != entry.id) ++left;
    if (2 * left <= raft.members.size() - 1) violated("without " + entry.id + " the managers have no quorum");
  }
  if (const SwarmMachine* owner = machine_with(entry.id)) {
    const auto role = entry.labels.find("role");
    if (role != entry.labels.end() && role->second != owner->role) violated(owner->id + " is labeled " + role->second);
    if (owner->role != "etcd" && entry.promoted) violated(owner->id + " is a worker, and is promoted");
    if (owner->role == "etcd" && !entry.drained) violated(owner->id + " is an etcd node, and gets tasks");
    if (entry.drained && !found->second.drained) check_undisturbed(owner, " is drained");
    if (!entry.promoted && found->second.promoted) check_undisturbed(owner, " is demoted");
  }
  found->second.labels = entry.labels;
  found->second.drained = entry.drained;
  found->second.promoted = entry.promoted;
  return {};
}

Status<> SwarmWorld::remove(SwarmMachine& machine, const std::string& entry) {
  if (leader_for(machine) == nullptr) return Failure{"The swarm does not have a leader."};
  Raft& raft = *machine.data->raft;
  if (raft.members.contains(entry)) return Failure{"node " + entry + " is a cluster manager"};
  check_undisturbed(machine_with(entry), " is removed");
  raft.entries.erase(entry);
  return {};
}

// Applies one pending promotion or demotion, as raft's leader does.
void SwarmWorld::apply_roles(const std::shared_ptr<Raft>& raft) {
  const SwarmMachine* current_leader = leader(*raft);
  if (current_leader == nullptr) return;
  std::set<std::string> addresses;
  for (const std::string& member : raft->members) addresses.insert(raft->entries[member].address);
  for (const auto& [id, entry] : raft->entries) {
    SwarmMachine* owner = machine_with(id);
    const bool is_there = owner != nullptr && is_up(*owner) && owner->side == current_leader->side;
    const bool is_member = raft->members.contains(id);
    if (entry.promoted && !is_member && is_there && owner->data->raft == raft && draw() < 0.6) {
      if (addresses.contains(entry.address)) violated(owner->id + " becomes a manager at the address of another");
      raft->members.insert(id);
      owner->data->manager = true;
      say(owner->id + " is a manager");
      return;
    }
    if (entry.promoted || !is_member) continue;
    Raft after = *raft;
    after.members.erase(id);
    size_t heard = 0;
    for (const std::string& member : after.members) {
      const SwarmMachine* other = machine_with(member);
      if (other != nullptr && is_up(*other) && other->side == current_leader->side && other->data->raft == raft)
        ++heard;
    }
    const bool keeps = 2 * heard > after.members.size();
    if (!keeps) continue;
    raft->members.erase(id);
    if (is_there) owner->data->manager = false;
    say((owner == nullptr ? id : owner->id) + " is no manager any more");
    return;
  }
}

std::vector<std::shared_ptr<Raft>> SwarmWorld::rafts() const {
  std::vector<std::shared_ptr<Raft>> found;
  for (const SwarmMachine& each : machines_) {
    if (!each.alive || !each.data || each.data->raft == nullptr) continue;
    if (std::find(found.begin(), found.end(), each.data->raft) == found.end()) found.push_back(each.data->raft);
  }
  return found;
}

Task<void> SwarmWorld::heartbeat() {
  while (!over_) {
    co_await loop_.sleep(std::chrono::seconds(1));
    const std::vector<std::shared_ptr<Raft>> all = rafts();
    for (const std::shared_ptr<Raft>& raft : all) apply_roles(raft);
    for (SwarmMachine& machine : machines_) {
      if (!is_up(machine) || !machine.data) continue;
      EngineData& data = *machine.data;
      if (data.manager) {
        const SwarmMachine* current_leader = leader_for(machine);
        if (current_leader == nullptr) continue;
        data.connected = true;
      }
      // Reconnects through any known manager, even one that has forced a new cluster.
      const std::set<std::string> known = data.known;
      for (const std::string& address : known) {
        SwarmMachine* there = machine_at(address);
        if (there == nullptr || there->side != machine.side || leader_for(*there) == nullptr) continue;
        const std::shared_ptr<Raft>& raft = there->data->raft;
        if (!raft->entries.contains(data.node) || (data.manager && data.raft != raft)) continue;
        data.raft = raft;
        data.connected = true;
        data.known.clear();
        for (const std::string& member : raft->members) data.known.insert(raft->entries[member].address);
        break;
      }
    }
    for (SwarmMachine& machine : machines_) {
      const bool renews = machine.alive && machine.on && machine.frozen_until <= now() && etcd_responds(machine);
      if (renews) renew(machine);
    }
  }
}

}  // namespace terrace::simulation
