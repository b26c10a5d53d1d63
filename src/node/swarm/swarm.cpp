#include "node/swarm/swarm.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::node {

using Kind = SwarmStep::Kind;

const SwarmEntry* Engine::find(const std::string& id) const {
  for (const SwarmEntry& each : entries)
    if (each.id == id) return &each;
  return nullptr;
}

bool Engine::leads() const {
  const SwarmEntry* mine = find(node);
  return has_leader && mine != nullptr && mine->leader;
}

// The state names a manager by its address if its instance was unknown (managers_of).
const SwarmPeer* SwarmView::find(const std::string& instance) const {
  for (const SwarmPeer& each : peers)
    if (each.instance == instance || each.address == instance) return &each;
  return nullptr;
}

const char* to_string(SwarmStep::Kind kind) {
  switch (kind) {
    case Kind::kWait:
      return "wait";
    case Kind::kWrite:
      return "write";
    case Kind::kRecord:
      return "record";
    case Kind::kInit:
      return "init";
    case Kind::kForce:
      return "force";
    case Kind::kJoin:
      return "join";
    case Kind::kLeave:
      return "leave";
    case Kind::kRemove:
      return "remove";
    case Kind::kChange:
    case Kind::kWorkers:
      return "change";
    case Kind::kReconcile:
      return "keep";
  }
  return "";
}

namespace {

bool is_manager_of(const SwarmPeer& peer, const std::string& swarm) {
  return peer.membership && peer.membership->manager && peer.membership->record.id == swarm;
}

// Returns whether a listed manager can still be one. It cannot if its instance is gone, or if it reports that it is not
// a manager.
bool can_return(const SwarmView& view, const std::string& instance) {
  const SwarmPeer* peer = view.find(instance);
  if (peer != nullptr && peer->membership) return is_manager_of(*peer, view.state->id);
  return !view.gone.contains(instance);
}

size_t count_returning_managers(const SwarmView& view) {
  return static_cast<size_t>(std::count_if(view.state->managers.begin(), view.state->managers.end(),
                                           [&](const auto& each) { return can_return(view, each.first); }));
}

// Returns whether it is known, and not just inferred from silence, that no other node has a manager's data.
bool are_others_certainly_lost(const SwarmView& view) {
  const auto is_lost = [&](const std::string& instance, const SwarmPeer* peer) {
    if (instance == view.me || view.terminated.contains(instance)) return true;
    return peer != nullptr && peer->contact == Contact::kDirect && peer->membership && peer->membership->node.empty();
  };
  return std::all_of(view.state->managers.begin(), view.state->managers.end(),
                     [&](const auto& each) { return is_lost(each.first, view.find(each.first)); }) &&
         std::all_of(view.peers.begin(), view.peers.end(),
                     [&](const SwarmPeer& each) { return !each.is_etcd() || is_lost(each.instance, &each); });
}

bool is_quorum_lost(const SwarmPolicy& policy, const SwarmView& view) {
  if (!view.state || !view.engine.manager || view.engine.has_leader) return false;
  return !policy.wait_for_managers || 2 * count_returning_managers(view) <= view.state->managers.size();
}

bool is_another_manager_up(const SwarmView& view) {
  return std::any_of(view.peers.begin(), view.peers.end(), [&](const SwarmPeer& each) {
    return each.is_etcd() && each.instance != view.me && is_manager_of(each, view.state->id);
  });
}

// Returns whether no other node can lead the swarm, whether the state lists it or not. After a restore, etcd's list of
// managers may be outdated.
bool has_no_other_manager(const SwarmView& view) {
  return view.state && !view.state->id.empty() && count_returning_managers(view) == 0 && !is_another_manager_up(view);
}

// Returns whether all managers that can return are up and still have no leader. After a restore etcd may list too few
// managers, and raft would wait for the others forever.
bool is_stuck(const SwarmView& view) {
  if (!view.state || !view.engine.manager || view.engine.has_leader) return false;
  return std::all_of(view.state->managers.begin(), view.state->managers.end(), [&](const auto& each) {
    const SwarmPeer* peer = view.find(each.first);
    return (peer != nullptr && peer->membership) || !can_return(view, each.first);
  });
}

// Returns whether this engine is unable to work in the swarm that the state names.
bool is_lost(const SwarmView& view) {
  const Engine& engine = view.engine;
  const bool is_listed = view.state && view.state->managers.contains(view.me);
  // A manager keeps its data while the others are silent: they may be lost.
  if (engine.manager) return view.state && !is_listed && !engine.has_leader && is_another_manager_up(view);
  if (view.state && view.state->forming == view.me) return engine.in_swarm();
  if (engine.state != Engine::State::kActive) return engine.in_swarm();
  if (!view.state || view.state->managers.empty()) return false;
  return std::none_of(view.state->managers.begin(), view.state->managers.end(), [&](const auto& each) {
    return std::find(engine.managers.begin(), engine.managers.end(), each.second) != engine.managers.end();
  });
}

// Returns how long an entry that is not ready is kept, or nullopt if its node may still use it.
std::optional<Duration> removal_delay(const SwarmPolicy& policy, const SwarmIndex& index, const SwarmEntry& entry) {
  // Raft notices a lost manager long before its heartbeats are overdue.
  const bool is_up = entry.ready && (!entry.manager || entry.reachable);
  if (is_up || index.owner(entry) != nullptr) return std::nullopt;
  if (!policy.wait_for_owners) return Duration{0};
  const SwarmPeer* peer = index.labeled(entry);
  if (peer == nullptr) return policy.grace_period;
  if (!peer->is_etcd()) return index.is_ready(*peer) ? std::optional(policy.grace_period) : std::nullopt;
  if (!peer->membership) return 2 * policy.grace_period;  // outlasts a reboot
  return peer->contact == Contact::kDirect ? policy.certain_grace_period : policy.grace_period;
}

}  // namespace

SwarmIndex::SwarmIndex(const SwarmView& view) : swarm_(view.engine.swarm) {
  for (const SwarmPeer& each : view.peers) {
    by_instance_[each.instance] = &each;
    if (each.is_etcd()) {
      if (each.membership && each.membership->record.id == swarm_) by_entry_[each.membership->node] = &each;
    } else if (!each.address.empty()) {
      // A terminating instance is still listed when its successor has taken its address.
      const SwarmPeer*& known = by_address_[each.address];
      if (known == nullptr || known->leaving == Leaving::kScaleIn) known = &each;
    }
  }
  for (const SwarmEntry& each : view.engine.entries) {
    entries_.insert(each.id);
    if (each.ready) ready_addresses_.insert(each.address);
  }
}

const SwarmPeer* SwarmIndex::owner(const SwarmEntry& entry) const {
  if (const auto found = by_entry_.find(entry.id); found != by_entry_.end()) {
    const SwarmPeer* peer = found->second;
    if (peer->contact == Contact::kDirect || peer->address == entry.address) return peer;
  }
  const auto found = by_address_.find(entry.address);
  return entry.ready && found != by_address_.end() ? found->second : nullptr;
}

const SwarmPeer* SwarmIndex::labeled(const SwarmEntry& entry) const {
  const auto label = entry.labels.find("instance");
  const auto found = label == entry.labels.end() ? by_instance_.end() : by_instance_.find(label->second);
  return found == by_instance_.end() ? nullptr : found->second;
}

bool SwarmIndex::lacks_entry(const SwarmStatus& status) const {
  return status.membership && !status.membership->node.empty() && status.membership->record.id == swarm_ &&
         !entries_.contains(status.membership->node);
}

void SwarmTimers::observe(const SwarmPolicy& policy, Duration now, SwarmView* view) {
  if (!view->docker_responds || !view->store_error.empty()) return;
  if (now - last_ > policy.max_poll_gap) since_.clear();
  last_ = now;
  std::map<std::string, Duration> since;
  const auto duration_of = [&](const std::string& condition, bool holds) {
    if (!holds) return Duration{0};
    const auto known = since_.find(condition);
    const Duration begin = known == since_.end() ? now : known->second;
    since.emplace(condition, begin);
    return now - begin;
  };
  // Timers that depend on the state restart when the state changes.
  const std::string state = std::to_string(view->revision);
  // These two do not depend on etcd, so they run while it waits for a restore.
  view->no_other_manager = duration_of("no other manager " + state, view->is_etcd && has_no_other_manager(*view));
  view->quorum_lost = duration_of("quorum lost " + state, is_quorum_lost(policy, *view));
  if (view->etcd_responds) {
    const bool has_manager = std::any_of(view->peers.begin(), view->peers.end(), [](const SwarmPeer& each) {
      return each.is_etcd() && each.membership && each.membership->manager;
    });
    view->without_managers = duration_of("without managers", !has_manager);
    view->lost = duration_of("lost", is_lost(*view));
    view->stuck = duration_of("stuck " + state, is_stuck(*view));
  }
  if (view->etcd_responds && view->engine.leads()) {
    const SwarmIndex index(*view);
    for (const SwarmEntry& each : view->engine.entries) {
      const std::optional<Duration> delay = removal_delay(policy, index, each);
      if (delay && duration_of("dead " + each.id, true) >= *delay) view->dead.insert(each.id);
    }
    for (const SwarmPeer& each : view->peers) {
      if (index.lacks_entry(each) && duration_of("missing " + each.instance, true) >= policy.grace_period)
        view->missing.insert(each.instance);
    }
  }
  since_ = std::move(since);
}

std::map<std::string, std::string> managers_of(const SwarmView& view) {
  // Falls back to the address if the instance is unknown. The group's listing can be searched by either.
  const auto name_of = [&](const std::string& address) {
    for (const SwarmPeer& each : view.peers)
      if (each.is_etcd() && each.address == address) return each.instance;
    if (view.state) {
      for (const auto& [instance, known] : view.state->managers)
        if (known == address) return instance;
    }
    return address;
  };
  std::map<std::string, std::string> managers;
  if (!view.engine.has_leader) {
    for (const std::string& address : view.engine.managers) managers[name_of(address)] = address;
    managers[view.me] = view.address;
    return managers;
  }
  const SwarmIndex index(view);
  for (const SwarmEntry& each : view.engine.entries) {
    const SwarmPeer* owner = index.owner(each);
    if (!each.manager && !(each.promoted && owner != nullptr)) continue;
    const auto label = each.labels.find("instance");
    if (owner != nullptr) {
      managers[owner->instance] = owner->address;
    } else {
      managers[label == each.labels.end() ? name_of(each.address) : label->second] = each.address;
    }
  }
  return managers;
}

namespace {

// Decides for one view. Each function covers some rows of the table.
class Decision {
 public:
  Decision(const SwarmPolicy& policy, const SwarmView& view) : policy_(policy), view_(view), engine_(view.engine) {}

  SwarmStep decide() const {
    if (!view_.docker_responds) return wait("Docker does not respond");
    if (!view_.etcd_responds) return wait("etcd is unreachable or has no quorum");
    if (!view_.store_error.empty()) return wait(view_.store_error);
    const bool is_newer = view_.record && (!view_.state || view_.state->generation < view_.record->generation);
    if (is_newer && view_.is_etcd && engine_.manager) return rewrite_state();
    if (!view_.state) return begin();
    const SwarmState& state = *view_.state;
    if (view_.is_etcd && state.forming == view_.me) return state.id.empty() ? form() : continue_alone();
    if (view_.is_etcd && view_.gone.contains(state.forming))
      return form_new_swarm(state.forming + " was forming the swarm and no longer exists");
    if (state.id.empty()) return wait(state.forming + " is forming the swarm");
    if (engine_.in_swarm()) return member();
    if (!state.forming.empty()) return wait(state.forming + " continues as the only manager");
    return join();
  }

 private:
  static SwarmStep act(Kind kind, std::string why) {
    SwarmStep step;
    step.kind = kind;
    step.why = std::move(why);
    return step;
  }
  static SwarmStep wait(std::string why) { return act(Kind::kWait, std::move(why)); }
  static SwarmStep leave(std::string why) { return act(Kind::kLeave, std::move(why)); }
  static SwarmStep write(SwarmState state, std::string why) {
    SwarmStep step = act(Kind::kWrite, std::move(why));
    step.state = std::move(state);
    return step;
  }
  static SwarmStep with_record(Kind kind, SwarmRecord record, std::string why) {
    SwarmStep step = act(kind, std::move(why));
    step.record = std::move(record);
    return step;
  }

  // Returns how long the other managers must have been lost.
  Duration loss_grace_period() const {
    if (!policy_.hurry_only_if_certain) return Duration{1};
    return are_others_certainly_lost(view_) ? policy_.certain_grace_period : policy_.grace_period;
  }

  uint64_t next_generation() const {
    uint64_t newest = std::max(view_.reported_generation, view_.state ? view_.state->generation : 0);
    if (view_.record) newest = std::max(newest, view_.record->generation);
    for (const SwarmPeer& each : view_.peers)
      if (each.is_etcd() && each.membership) newest = std::max(newest, each.membership->record.generation);
    return newest + 1;
  }

  // The orders for disks outlive a swarm.
  SwarmState fresh_state() const {
    SwarmState state;
    if (view_.state) state.disks = view_.state->disks;
    return state;
  }

  SwarmStep form_new_swarm(std::string why) const {
    SwarmState state = fresh_state();
    state.generation = next_generation();
    state.forming = view_.me;
    return write(std::move(state), std::move(why));
  }

  // Writes the state from this manager's engine, if it is missing or older than the engine's data.
  SwarmStep rewrite_state() const {
    const bool is_outdated = std::any_of(view_.peers.begin(), view_.peers.end(), [&](const SwarmPeer& each) {
      return each.contact == Contact::kDirect && each.is_etcd() && each.membership && each.membership->manager &&
             each.membership->record.generation > view_.record->generation;
    });
    if (is_outdated) return wait("another manager has newer data");
    SwarmState state = fresh_state();
    state.id = view_.record->id;
    state.generation = view_.record->generation;
    state.token = engine_.token;
    if (state.token.empty() && view_.state && view_.state->id == state.id) state.token = view_.state->token;
    state.managers = managers_of(view_);
    return write(std::move(state), "the stored state is missing, or older than this swarm");
  }

  SwarmStep begin() const {
    if (!view_.is_etcd) return wait("there is no swarm yet");
    if (view_.leaving != Leaving::kNo) return wait("this node is leaving");
    // An earlier swarm's manager may be among the etcd nodes that have not reported their own status.
    const bool is_uncertain = std::any_of(view_.peers.begin(), view_.peers.end(), [](const SwarmPeer& each) {
      return each.is_etcd() && (each.contact != Contact::kDirect || !each.membership);
    });
    Duration grace_period = policy_.forming_grace_period;
    if (view_.reported_generation > 0 || view_.record)
      grace_period = is_uncertain ? policy_.unlisted_timeout : policy_.grace_period;
    if (view_.without_managers < grace_period) return wait("checking for a manager");
    return form_new_swarm("there is no swarm yet");
  }

  // Creates the new swarm, which the state assigns to this node.
  SwarmStep form() const {
    const SwarmState& state = *view_.state;
    if (!engine_.in_swarm())
      return with_record(Kind::kInit, SwarmRecord{"", state.generation}, "this node is forming the swarm");
    const bool has_begun = view_.record && view_.record->generation == state.generation;
    if (!has_begun) return leave("a new swarm is needed");
    if (!engine_.leads())
      return view_.lost >= policy_.grace_period ? leave("the new swarm has not started") : starting();
    SwarmState formed = fresh_state();
    formed.id = view_.record->id;
    formed.generation = state.generation;
    formed.token = engine_.token;
    formed.managers = {{view_.me, view_.address}};
    return write(std::move(formed), "the swarm is formed");
  }

  static SwarmStep starting() { return wait("Docker is starting"); }

  // Recovers the swarm from this manager's data, after the other managers were lost.
  SwarmStep continue_alone() const {
    const SwarmState& state = *view_.state;
    const bool is_in_it = engine_.in_swarm() && view_.record && view_.record->id == state.id;
    if (!is_in_it) return form_new_swarm("the last manager's data is lost");
    if (!engine_.manager) {
      // A starting engine reports its manager role late.
      if (view_.lost < policy_.grace_period) return starting();
      return form_new_swarm("the last manager is no longer a manager");
    }
    if (view_.record->generation < state.generation || !engine_.has_leader)
      return with_record(Kind::kForce, SwarmRecord{state.id, state.generation}, "the other managers are lost");
    SwarmState alone = state;
    alone.forming.clear();
    alone.orphans.clear();
    alone.token = engine_.token;
    alone.managers = {{view_.me, view_.address}};
    return write(std::move(alone), "this manager continues alone");
  }

  // Decides for an engine that is in a swarm.
  SwarmStep member() const {
    const SwarmState& state = *view_.state;
    if (!view_.record || view_.record->id != state.id) return leave("this node is not in the cluster's swarm");
    if (view_.record->generation != state.generation) {
      // The engine may hold a lost manager's data even if it does not report that role.
      if (view_.is_etcd) return leave("the swarm continued without this manager");
      return with_record(Kind::kRecord, SwarmRecord{state.id, state.generation},
                         "the swarm continued with one manager");
    }
    if (policy_.notify_orphans && state.orphans.contains(view_.me)) return leave("no manager knows this node");
    if (policy_.leave_when_lost && view_.lost >= (engine_.manager ? policy_.unlisted_timeout : policy_.grace_period))
      return leave("this node cannot find a manager of the swarm");
    if (engine_.manager && !view_.is_etcd) return wait("this node is not an etcd node, and will be demoted");
    if (engine_.manager && !engine_.has_leader) return without_leader();
    if (engine_.leads()) return decide_as_leader(policy_, view_);
    // Any manager may do this, because the stranger may be the leader.
    if (std::optional<SwarmStep> step = demote_stranger(policy_, view_)) return *step;
    const bool is_demoted = view_.is_etcd && engine_.state == Engine::State::kActive && !engine_.manager;
    if (is_demoted && view_.leaving == Leaving::kScaleIn) return leave("this node is leaving");
    if (view_.lost > Duration{0}) return wait("this node is looking for a manager of the swarm");
    SwarmStep step = wait("everything is as it should be");
    step.reason = Reason::kSteady;
    return step;
  }

  SwarmStep without_leader() const {
    const SwarmState& state = *view_.state;
    if (!state.managers.contains(view_.me)) {
      if (view_.no_other_manager < policy_.grace_period) return wait("the swarm continued without this manager");
      SwarmState known = state;
      known.managers = managers_of(view_);
      return write(std::move(known), "none of the listed managers is left, and this node is a manager");
    }
    const size_t left = count_returning_managers(view_);
    if (view_.quorum_lost < loss_grace_period() && view_.stuck < policy_.stuck_timeout)
      return wait(fmt::format("the swarm has no leader: {} of {} managers can recover", left, state.managers.size()));
    SwarmState alone = state;
    alone.forming = view_.me;
    if (policy_.raise_generation_first) alone.generation = next_generation();
    return write(std::move(alone), fmt::format("only {} of {} managers can recover", left, state.managers.size()));
  }

  SwarmStep join() const {
    const SwarmState& state = *view_.state;
    if (view_.leaving != Leaving::kNo) return wait("this node is leaving");
    if (view_.is_etcd && view_.no_other_manager >= loss_grace_period())
      return form_new_swarm("no manager of the swarm is left");
    if (state.orphans.contains(view_.me)) return wait("the swarm's leader still lists this node's old entry");
    SwarmStep step = with_record(Kind::kJoin, SwarmRecord{state.id, state.generation}, "this node is not in a swarm");
    for (const auto& [instance, address] : state.managers)
      if (can_return(view_, instance)) step.addresses.push_back(address);
    if (step.addresses.empty()) return wait("no manager of the swarm is running");
    return step;
  }

  const SwarmPolicy& policy_;
  const SwarmView& view_;
  const Engine& engine_;
};

}  // namespace

SwarmStep decide(const SwarmPolicy& policy, const SwarmView& view) {
  SwarmStep step = Decision(policy, view).decide();
  if (view.is_confirmed || step.kind == Kind::kWait || step.kind == Kind::kReconcile) return step;
  step.needs_confirmation = true;
  if (step.kind == Kind::kWorkers) {
    // Draining is always safe, and must not wait for AWS.
    std::erase_if(step.changed, [](const SwarmEntry& each) { return !each.drained && !each.is_handing_over(); });
    step.removed.clear();
  } else {
    step.kind = Kind::kWait;
    step.why = "AWS does not respond, so this step waits: " + step.why;
  }
  return step;
}

}  // namespace terrace::node
