// What the node does whose engine leads the swarm: the list of nodes follows the cluster, one change a look.
#include <algorithm>

#include <fmt/format.h>

#include "node/swarm/swarm.h"

namespace terrace::node {

namespace {

using Kind = SwarmStep::Kind;

class Keeper {
 public:
  Keeper(const SwarmPolicy& policy, const SwarmView& view) : policy_(policy), view_(view), engine_(view.engine) {}

  SwarmStep keep() const {
    for (const SwarmEntry& each : engine_.entries) {
      if (std::optional<SwarmStep> step = remove_lost(each)) return *step;
    }
    for (const SwarmEntry& each : engine_.entries) {
      if (std::optional<SwarmStep> step = let_go(each)) return *step;
    }
    for (const SwarmEntry& each : engine_.entries) {
      if (std::optional<SwarmStep> step = describe(each)) return *step;
    }
    if (std::optional<SwarmStep> step = promote()) return *step;
    return follow();
  }

 private:
  static SwarmStep change(SwarmEntry entry, std::string why) {
    SwarmStep step;
    step.kind = Kind::kChange;
    step.why = std::move(why);
    step.entry = std::move(entry);
    return step;
  }

  const SwarmPeer* owner(const SwarmEntry& entry) const { return owner_of(view_, entry); }

  bool is_manager(const SwarmEntry& entry) const { return policy_.count_members ? entry.manager : entry.promoted; }

  // Whether the other managers keep a quorum without this one.
  bool can_spare(const SwarmEntry& entry) const {
    size_t others = 0;
    size_t reachable = 0;
    for (const SwarmEntry& each : engine_.entries) {
      if (each.id == entry.id || !is_manager(each)) continue;
      ++others;
      if (each.reachable) ++reachable;
    }
    return others > 0 && (!policy_.keep_quorum || 2 * reachable > others);
  }

  std::optional<SwarmStep> demote(const SwarmEntry& entry, std::string why) const {
    if (!can_spare(entry)) return std::nullopt;
    SwarmEntry worker = entry;
    worker.promoted = false;
    return change(std::move(worker), std::move(why));
  }

  static std::string name_of(const SwarmEntry& entry) {
    const auto label = entry.labels.find("instance");
    return label == entry.labels.end() ? entry.id : label->second;
  }

  std::optional<SwarmStep> remove_lost(const SwarmEntry& entry) const {
    if (entry.id == engine_.node) return std::nullopt;
    const bool is_gone = view_.gone.contains(name_of(entry));
    if (!is_gone && !view_.dead.contains(entry.id)) return std::nullopt;
    const std::string why = name_of(entry) + (is_gone ? " is gone" : " is down, and no node claims it");
    if (is_manager(entry)) return demote(entry, why);
    SwarmStep step;
    step.kind = Kind::kRemove;
    step.why = why;
    step.entry = entry;
    return step;
  }

  // A node of etcd that goes leaves the managers first; the last one stays.
  std::optional<SwarmStep> let_go(const SwarmEntry& entry) const {
    const SwarmPeer* peer = owner(entry);
    if (peer == nullptr || peer->leaving != Leaving::kScaleIn || !is_manager(entry)) return std::nullopt;
    return demote(entry, peer->instance + " goes");
  }

  std::optional<SwarmStep> describe(const SwarmEntry& entry) const {
    const SwarmPeer* peer = owner(entry);
    if (peer == nullptr) return std::nullopt;
    SwarmEntry wanted = entry;
    wanted.labels["instance"] = peer->instance;
    wanted.labels["role"] = peer->role;
    wanted.labels["zone"] = peer->zone;
    wanted.drained = peer->role == "etcd" || peer->leaving != Leaving::kNo;
    if (wanted.labels == entry.labels && wanted.drained == entry.drained) return std::nullopt;
    const char* work = wanted.drained ? " gets no tasks" : " gets tasks";
    return change(std::move(wanted), peer->instance + work);
  }

  std::optional<SwarmStep> promote() const {
    size_t managers = 0;
    size_t reachable = 0;
    std::set<std::string> addresses;
    for (const SwarmEntry& each : engine_.entries) {
      if (each.promoted && !each.manager && owner(each) != nullptr) return std::nullopt;  // it is on its way
      if (!is_manager(each)) continue;
      ++managers;
      if (each.reachable) ++reachable;
      addresses.insert(each.address);
    }
    const bool has_room = reachable == managers || reachable >= (managers + 1) / 2 + 1;
    if (!has_room) return std::nullopt;
    for (const SwarmEntry& each : engine_.entries) {
      const SwarmPeer* peer = owner(each);
      if (peer == nullptr || peer->role != "etcd" || peer->leaving == Leaving::kScaleIn) continue;
      // A successor at the address of a dead manager would make the dead one look alive.
      const bool has_predecessor = policy_.one_manager_an_address && addresses.contains(peer->address);
      if (each.promoted || !each.ready || has_predecessor) continue;
      // Who is a manager is listed, at any moment: whether enough can come back is counted by that list.
      if (!view_.state->managers.contains(peer->instance)) {
        SwarmStep step;
        step.kind = Kind::kWrite;
        step.why = peer->instance + " will become a manager";
        step.state = *view_.state;
        step.state.managers[peer->instance] = peer->address;
        return step;
      }
      SwarmEntry manager = each;
      manager.promoted = true;
      return change(std::move(manager), peer->instance + " becomes a manager");
    }
    return std::nullopt;
  }

  SwarmStep follow() const {
    SwarmState state = *view_.state;
    state.managers = managers_of(view_);
    state.token = engine_.token;
    state.strays.clear();
    for (const SwarmPeer& each : view_.peers) {
      const bool is_known = view_.missing.contains(each.instance) || view_.state->strays.contains(each.instance);
      if (is_known && lacks_entry(view_, each)) state.strays.insert(each.instance);
    }
    SwarmStep step;
    step.kind = state == *view_.state ? Kind::kKeep : Kind::kWrite;
    step.why = step.kind == Kind::kKeep ? "the swarm is healthy" : "the managers have changed";
    step.state = std::move(state);
    return step;
  }

  const SwarmPolicy& policy_;
  const SwarmView& view_;
  const Engine& engine_;
};

}  // namespace

SwarmStep keep(const SwarmPolicy& policy, const SwarmView& view) {
  return Keeper(policy, view).keep();
}

}  // namespace terrace::node
