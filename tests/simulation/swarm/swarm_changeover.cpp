// The roll from old agents to new ones, and a worker that writes to etcd whatever could do harm.
#include <algorithm>

#include "node/swarm/swarm_documents.h"
#include "simulation/swarm/swarm_world.h"

namespace terrace::simulation {

// Gives the nodes of `role` the other agent, one at a time: in place, or by a successor that is launched first.
Task<void> SwarmWorld::roll_group(std::string role, bool to_old) {
  launches_old_[role] = to_old;
  for (size_t i = 0; i < machines_.size() && !over_; ++i) {
    SwarmMachine& machine = machines_[i];
    if (!machine.alive || machine.role != role || machine.is_old == to_old) continue;
    if (draw() < 0.5) {
      launch(role);
      co_await loop_.sleep(draw_duration(30, 40));
      if (machine.alive) co_await depart(machine, machine.incarnation, Leaving::kScaleIn);
      co_await loop_.sleep(draw_duration(10, 20));
    } else {
      say(machine.id + (to_old ? " gets the old agent" : " gets the new agent"));
      machine.is_old = to_old;
      if (machine.on) loop_.spawn(restart(machine, ++machine.incarnation, draw_duration(0.5, 3)));
      // The last old agent is gone, and a forged key waits for the first new one.
      if (chaos.forger && is_guarded_ && role == "etcd" && chaos.managers == 1 && state_) {
        SwarmState forged = *state_;
        ++forged.generation;
        set_key(to_text(forged));
      }
      co_await loop_.sleep(draw_duration(10, 30));
    }
    if (to_old) break;
  }
}

Task<void> SwarmWorld::roll() {
  co_await loop_.sleep(draw_duration(90, 150));
  const std::string first = draw() < 0.5 ? "etcd" : "worker";
  const std::string second = first == "etcd" ? "worker" : "etcd";
  co_await roll_group(first, false);
  co_await roll_group(second, false);
  if (chaos.downgrade && chaos.managers > 1 && !chaos.forger) {
    const std::string role = "etcd";
    co_await loop_.sleep(draw_duration(10, 60));
    co_await roll_group(role, true);
    co_await loop_.sleep(draw_duration(10, 60));
    co_await roll_group(role, false);
  }
  is_rolling_ = false;
}

void SwarmWorld::forge_key(const SwarmMachine& victim) {
  SwarmState forged = state_.value_or(SwarmState{});
  switch (draw_below(9)) {
    case 0:
      forged.id = "another";
      break;
    case 1:
      forged.generation = draw() < 0.5 ? forged.generation + 1 : UINT64_MAX;
      break;
    case 2:
      forged = SwarmState{draw() < 0.5 ? "" : forged.id, forged.generation + 1, victim.id, "", {}, {}};
      break;
    case 3:
      forged.managers = {{victim.id, victim.address}};
      break;
    case 4:
      for (const SwarmMachine& each : machines_) forged.orphans.insert(each.id);
      break;
    case 5:
      forged.token = "another";
      break;
    case 6:
      if (!snapshots_.empty())
        forged = snapshots_[static_cast<size_t>(draw_below(static_cast<int>(snapshots_.size())))].first;
      break;
    case 7:
      return set_key(R"({"generation": "many")");
    default:
      return set_key("");
  }
  set_key(to_text(forged));
}

void SwarmWorld::forge_entry(const SwarmMachine& victim) {
  const auto known = registry_.find(victim.id);
  if (known == registry_.end()) return;
  node::SwarmPeer forged = known->second.peer;
  if (!forged.membership) forged.membership.emplace();
  const SwarmMachine* other = pick();
  switch (draw_below(8)) {
    case 0:
      forged.role = draw() < 0.5 ? "admiral" : victim.role == "etcd" ? "worker" : "etcd";
      break;
    case 1:
      forged.leaving = static_cast<Leaving>(draw_below(4));
      break;
    case 2:
      forged.membership = SwarmMembership{};
      break;
    case 3:
      forged.membership->node = other->data && draw() < 0.5 ? other->data->node : "node-0";
      forged.address = other->address;
      break;
    case 4:
      forged.membership->manager = !forged.membership->manager;
      break;
    case 5:
      forged.membership->record.generation = UINT64_MAX;
      break;
    case 6:
      forged.instance = "i-forged";
      forged.role = "etcd";
      break;
    default:
      registry_.erase(known);
      return;
  }
  forged_[forged.instance] = {forged, now() + draw_duration(1, 240)};
}

// Old agents trust etcd, so the forger starts when the last of them is gone and the bucket has the state.
Task<void> SwarmWorld::forge() {
  bool has_begun = false;
  while (!over_ && !(calm_ && !is_rolling_)) {
    co_await loop_.sleep(draw_duration(0.2, 15));
    const bool is_complete = object_ || !policy_.state_in_bucket;
    has_begun = has_begun || (!is_rolling_ && is_complete && now() > std::chrono::seconds(60));
    const SwarmMachine* victim = pick();
    if (!has_begun || victim == nullptr || !etcd_responds(*victim)) continue;
    ++faults_;
    const double kind = draw();
    if (kind < 0.4) {
      say("a worker forges the key");
      forge_key(*victim);
    } else if (kind < 0.9) {
      say("a worker forges the entry of " + victim->id);
      forge_entry(*victim);
    } else if (kind < 0.95) {
      say("a worker fills the registry");
      registry_too_large_until_ = now() + draw_duration(1, 120);
    } else {
      say("a worker deletes all keys");
      set_key("");
      registry_.clear();
    }
  }
}

}  // namespace terrace::simulation
