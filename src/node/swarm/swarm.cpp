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

const SwarmPeer* SwarmView::find(const std::string& instance) const {
  for (const SwarmPeer& each : peers)
    if (each.instance == instance) return &each;
  return nullptr;
}

const char* to_string(Leaving leaving) {
  switch (leaving) {
    case Leaving::kNo:
      return "";
    case Leaving::kScaleIn:
      return "scale-in";
    case Leaving::kSpot:
      return "spot";
    case Leaving::kReboot:
      return "reboot";
  }
  return "";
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
      return "change";
    case Kind::kKeep:
      return "keep";
  }
  return "";
}

namespace {

bool is_manager_of(const SwarmPeer& peer, const std::string& swarm) {
  return peer.claim && peer.claim->manager && peer.claim->record.id == swarm;
}

// Whether an instance that the state lists as a manager may still be one, or be one again: all may but those that are
// gone, and those that say themselves that they are none.
bool can_come_back(const SwarmView& view, const std::string& instance) {
  const SwarmPeer* peer = view.find(instance);
  if (peer != nullptr && peer->claim) return is_manager_of(*peer, view.state->id);
  return !view.gone.contains(instance);
}

size_t count_who_can_come_back(const SwarmView& view) {
  return static_cast<size_t>(std::count_if(view.state->managers.begin(), view.state->managers.end(),
                                           [&](const auto& each) { return can_come_back(view, each.first); }));
}

bool is_outnumbered(const SwarmPolicy& policy, const SwarmView& view) {
  if (!view.state || !view.engine.manager || view.engine.has_leader) return false;
  return !policy.wait_for_managers || 2 * count_who_can_come_back(view) <= view.state->managers.size();
}

// Whether nobody else is left who can lead the swarm: none that the state lists, and none that it should list. After a
// restore etcd may know older managers than there are.
bool is_hopeless(const SwarmView& view) {
  if (!view.state || view.state->id.empty() || count_who_can_come_back(view) > 0) return false;
  return std::none_of(view.peers.begin(), view.peers.end(), [&](const SwarmPeer& each) {
    return each.instance != view.me && is_manager_of(each, view.state->id);
  });
}

// Whether all managers that can come back are there, and have no leader: after a restore etcd may list fewer than there
// are, and the others are waited for in vain.
bool is_stuck(const SwarmView& view) {
  if (!view.state || !view.engine.manager || view.engine.has_leader) return false;
  return std::all_of(view.state->managers.begin(), view.state->managers.end(), [&](const auto& each) {
    const SwarmPeer* peer = view.find(each.first);
    return (peer != nullptr && peer->claim) || !can_come_back(view, each.first);
  });
}

// Whether my engine is in no state to work in the swarm that the state names.
bool is_lost(const SwarmView& view) {
  const Engine& engine = view.engine;
  const bool is_listed = view.state && view.state->managers.contains(view.me);
  if (engine.manager) return view.state && !is_listed && !engine.has_leader && !is_hopeless(view);
  if (view.state && view.state->forming == view.me) return engine.in_swarm();
  if (engine.state != Engine::State::kActive) return engine.in_swarm();
  if (!view.state || view.state->managers.empty()) return false;
  return std::none_of(view.state->managers.begin(), view.state->managers.end(), [&](const auto& each) {
    return std::find(engine.managers.begin(), engine.managers.end(), each.second) != engine.managers.end();
  });
}

}  // namespace

const SwarmPeer* owner_of(const SwarmView& view, const SwarmEntry& entry) {
  for (const SwarmPeer& each : view.peers)
    if (each.claim && each.claim->node == entry.id && each.claim->record.id == view.engine.swarm) return &each;
  return nullptr;
}

bool lacks_entry(const SwarmView& view, const SwarmPeer& peer) {
  return peer.claim && !peer.claim->node.empty() && peer.claim->record.id == view.engine.swarm &&
         view.engine.find(peer.claim->node) == nullptr;
}

void SwarmMemory::observe(const SwarmPolicy& policy, Duration now, SwarmView* view) {
  if (!view->docker_answers || !view->etcd_answers) return;
  if (now - last_ > policy.gap) since_.clear();
  last_ = now;
  std::map<std::string, Duration> since;
  const auto lasts = [&](const std::string& what, bool holds) {
    if (!holds) return Duration{0};
    const auto known = since_.find(what);
    const Duration begin = known == since_.end() ? now : known->second;
    since.emplace(what, begin);
    return now - begin;
  };
  // What was decided by an older state has to be so for as long again under the new one.
  const std::string state = std::to_string(view->revision);
  const bool has_manager = std::any_of(view->peers.begin(), view->peers.end(),
                                       [](const SwarmPeer& each) { return each.claim && each.claim->manager; });
  view->without_managers = lasts("without managers", !has_manager);
  view->lost = lasts("lost", is_lost(*view));
  view->hopeless = lasts("hopeless " + state, is_hopeless(*view));
  view->outnumbered = lasts("outnumbered " + state, is_outnumbered(policy, *view));
  view->stuck = lasts("stuck " + state, is_stuck(*view));
  if (view->engine.leads()) {
    const Duration patience = policy.wait_for_claims ? policy.patience : Duration{0};
    for (const SwarmEntry& each : view->engine.entries) {
      const bool is_dead = !each.ready && owner_of(*view, each) == nullptr;
      const Duration dead = lasts("dead " + each.id, is_dead);
      if (is_dead && dead >= patience) view->dead.insert(each.id);
    }
    for (const SwarmPeer& each : view->peers) {
      const Duration missing = lasts("missing " + each.instance, lacks_entry(*view, each));
      if (missing >= policy.patience) view->missing.insert(each.instance);
    }
  }
  since_ = std::move(since);
}

std::map<std::string, std::string> managers_of(const SwarmView& view) {
  // By its address where nobody has told of it: the group's listings know that, too.
  const auto name_of = [&](const std::string& address) {
    for (const SwarmPeer& each : view.peers)
      if (each.address == address) return each.instance;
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
  for (const SwarmEntry& each : view.engine.entries) {
    const SwarmPeer* owner = owner_of(view, each);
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

// One decision over one view; the functions are rows of the table.
class Decision {
 public:
  Decision(const SwarmPolicy& policy, const SwarmView& view) : policy_(policy), view_(view), engine_(view.engine) {}

  SwarmStep decide() const {
    if (!view_.docker_answers) return wait("Docker does not answer");
    if (!view_.etcd_answers) return wait("etcd does not answer with a quorum");
    const bool is_newer = view_.record && (!view_.state || view_.state->generation < view_.record->generation);
    if (is_newer) return write_again();
    if (!view_.state) return begin();
    const SwarmState& state = *view_.state;
    if (state.forming == view_.me) return state.id.empty() ? form() : go_on_alone();
    if (view_.is_etcd && view_.gone.contains(state.forming))
      return form_anew(state.forming + " was forming the swarm and is gone");
    if (state.id.empty()) return wait(state.forming + " forms the swarm");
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

  uint64_t next_generation() const {
    uint64_t newest = view_.state ? view_.state->generation : 0;
    if (view_.record) newest = std::max(newest, view_.record->generation);
    for (const SwarmPeer& each : view_.peers)
      if (each.claim) newest = std::max(newest, each.claim->record.generation);
    return newest + 1;
  }

  SwarmStep form_anew(std::string why) const {
    SwarmState state;
    state.generation = next_generation();
    state.forming = view_.me;
    return write(std::move(state), std::move(why));
  }

  // What etcd says is older than my data: it went back to a snapshot.
  SwarmStep write_again() const {
    if (!engine_.manager) return wait("etcd knows an older swarm than this node: its managers write it again");
    SwarmState state;
    state.id = view_.record->id;
    state.generation = view_.record->generation;
    state.token = engine_.token;
    if (state.token.empty() && view_.state && view_.state->id == state.id) state.token = view_.state->token;
    state.managers = managers_of(view_);
    return write(std::move(state), "etcd knows an older swarm than this one");
  }

  SwarmStep begin() const {
    if (!view_.is_etcd) return wait("there is no swarm yet");
    if (view_.leaving != Leaving::kNo) return wait("this node is leaving");
    // After a restore from a time before the swarm its last managers may take a while to come.
    const bool is_forgotten = std::any_of(view_.peers.begin(), view_.peers.end(), [](const SwarmPeer& each) {
      return each.claim && !each.claim->record.id.empty();
    });
    const Duration patience = is_forgotten ? policy_.unlisted_limit : policy_.forming_patience;
    if (view_.without_managers < patience) return wait("checking for a manager");
    return form_anew("there is no swarm yet");
  }

  // The new swarm is mine to begin.
  SwarmStep form() const {
    const SwarmState& state = *view_.state;
    if (!engine_.in_swarm())
      return with_record(Kind::kInit, SwarmRecord{"", state.generation}, "this node forms the swarm");
    const bool has_begun = view_.record && view_.record->generation == state.generation;
    if (!has_begun) return leave("a new swarm is needed");
    if (!engine_.leads()) return view_.lost >= policy_.patience ? leave("the new swarm has not started") : starting();
    SwarmState formed;
    formed.id = view_.record->id;
    formed.generation = state.generation;
    formed.token = engine_.token;
    formed.managers = {{view_.me, view_.address}};
    return write(std::move(formed), "the swarm is formed");
  }

  static SwarmStep starting() { return wait("the engine is starting"); }

  // The other managers are lost, and this one has their data.
  SwarmStep go_on_alone() const {
    const SwarmState& state = *view_.state;
    const bool is_of_it = engine_.in_swarm() && view_.record && view_.record->id == state.id;
    if (!is_of_it) return form_anew("the last manager's data is lost");
    if (!engine_.manager) {
      // An engine that starts says late that it is one.
      if (view_.lost < policy_.patience) return starting();
      return form_anew("the last manager is no longer a manager");
    }
    if (view_.record->generation < state.generation || !engine_.has_leader)
      return with_record(Kind::kForce, SwarmRecord{state.id, state.generation}, "the other managers are lost");
    SwarmState alone = state;
    alone.forming.clear();
    alone.strays.clear();
    alone.token = engine_.token;
    alone.managers = {{view_.me, view_.address}};
    return write(std::move(alone), "this manager continues alone");
  }

  // My engine is in a swarm.
  SwarmStep member() const {
    const SwarmState& state = *view_.state;
    if (!view_.record || view_.record->id != state.id) return leave("this engine is not in the cluster's swarm");
    if (view_.record->generation < state.generation) {
      // Its engine may have a lost manager's data, even where it does not say so.
      if (view_.is_etcd) return leave("the swarm continued without this manager");
      return with_record(Kind::kRecord, SwarmRecord{state.id, state.generation},
                         "the swarm continued with one manager");
    }
    if (policy_.tell_strays && state.strays.contains(view_.me)) return leave("no manager knows this node");
    if (policy_.leave_when_lost && view_.lost >= (engine_.manager ? policy_.unlisted_limit : policy_.patience))
      return leave("this engine finds no manager of the swarm");
    if (engine_.manager && !engine_.has_leader) return without_leader();
    if (engine_.leads()) return keep(policy_, view_);
    const bool is_demoted = view_.is_etcd && engine_.state == Engine::State::kActive && !engine_.manager;
    if (is_demoted && view_.leaving == Leaving::kScaleIn) return leave("this node is leaving");
    if (view_.lost > Duration{0}) return wait("this engine looks for a manager of the swarm");
    return wait("everything is as it should be");
  }

  SwarmStep without_leader() const {
    const SwarmState& state = *view_.state;
    if (!state.managers.contains(view_.me)) {
      if (view_.hopeless < policy_.patience) return wait("the swarm continued without this manager");
      SwarmState known = state;
      known.managers = managers_of(view_);
      return write(std::move(known), "no manager that etcd knows is left, and this node is one");
    }
    const size_t left = count_who_can_come_back(view_);
    if (view_.outnumbered < policy_.patience && view_.stuck < policy_.stuck_limit)
      return wait(fmt::format("the swarm has no leader: {} of {} managers can come back", left, state.managers.size()));
    SwarmState alone = state;
    alone.forming = view_.me;
    if (policy_.raise_generation_first) alone.generation = next_generation();
    return write(std::move(alone), fmt::format("only {} of {} managers can come back", left, state.managers.size()));
  }

  SwarmStep join() const {
    const SwarmState& state = *view_.state;
    if (view_.leaving != Leaving::kNo) return wait("this node is leaving");
    if (view_.is_etcd && view_.hopeless >= policy_.patience) return form_anew("no manager of the swarm is left");
    if (state.strays.contains(view_.me)) return wait("the swarm's leader still lists this node's old entry");
    SwarmStep step = with_record(Kind::kJoin, SwarmRecord{state.id, state.generation}, "this node is not in a swarm");
    for (const auto& [instance, address] : state.managers)
      if (view_.find(instance) != nullptr) step.addresses.push_back(address);
    if (step.addresses.empty()) return wait("no manager of the swarm is running");
    return step;
  }

  const SwarmPolicy& policy_;
  const SwarmView& view_;
  const Engine& engine_;
};

}  // namespace

SwarmStep decide(const SwarmPolicy& policy, const SwarmView& view) {
  return Decision(policy, view).decide();
}

}  // namespace terrace::node
