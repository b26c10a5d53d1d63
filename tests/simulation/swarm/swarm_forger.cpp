// A worker that writes to etcd whatever could do harm.
#include <algorithm>

#include "node/swarm/swarm_documents.h"
#include "simulation/swarm/swarm_world.h"

namespace terrace::simulation {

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

// The forger starts when the bucket has the state.
Task<void> SwarmWorld::forge() {
  bool has_begun = false;
  while (!over_ && !calm_) {
    co_await loop_.sleep(draw_duration(0.2, 15));
    has_begun = has_begun || (object_ && now() > std::chrono::seconds(60));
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
