// The swarm leader's decisions: reconciles Docker's list of nodes with the cluster. A pass changes one
// etcd node, or all workers.
#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "docker/labels.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

namespace {

using Kind = SwarmStep::Kind;

class SwarmLeader {
 public:
  SwarmLeader(const SwarmPolicy& policy, const SwarmView& view)
      : policy_(policy), view_(view), engine_(view.engine), index_(view) {}

  SwarmStep decide_as_leader() const {
    for (const SwarmEntry& each : engine_.entries) {
      if (!each.promoted && !each.manager) continue;
      if (std::optional<SwarmStep> step = remove_lost(each)) return *step;
    }
    if (std::optional<SwarmStep> step = demote_stranger()) return *step;
    for (const SwarmEntry& each : engine_.entries) {
      if (std::optional<SwarmStep> step = demote_leaving(each)) return *step;
    }
    for (const SwarmEntry& each : engine_.entries) {
      const SwarmPeer* peer = owner(each);
      if (peer == nullptr || !peer->is_etcd()) continue;
      if (std::optional<SwarmEntry> desired = relabeled(each, *peer))
        return change(std::move(*desired), peer->instance + " accepts no new tasks");
    }
    if (std::optional<SwarmStep> step = promote()) return *step;
    SwarmStep step = update_state();
    if (step.kind == Kind::kReconcile) add_workers(&step);
    return step;
  }

  std::optional<SwarmStep> demote_stranger() const {
    for (const SwarmEntry& each : engine_.entries) {
      const SwarmPeer* peer = each.manager && each.promoted ? owner(each) : nullptr;
      if (peer != nullptr && !peer->is_etcd()) return demote(each, peer->instance + " is not an etcd node");
    }
    return std::nullopt;
  }

 private:
  static SwarmStep change(SwarmEntry entry, std::string why) {
    SwarmStep step;
    step.kind = Kind::kChange;
    step.why = std::move(why);
    step.entry = std::move(entry);
    return step;
  }

  const SwarmPeer* owner(const SwarmEntry& entry) const { return index_.owner(entry); }

  bool is_manager(const SwarmEntry& entry) const { return policy_.count_members ? entry.manager : entry.promoted; }

  // Returns whether the other managers keep a quorum without this one.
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

  bool is_gone(const SwarmEntry& entry) const {
    const SwarmPeer* peer = owner(entry);
    return view_.gone.contains(peer == nullptr ? name_of(entry) : peer->instance);
  }

  bool is_lost(const SwarmEntry& entry) const {
    return entry.id != engine_.node && (view_.dead.contains(entry.id) || is_gone(entry));
  }

  std::optional<SwarmStep> remove_lost(const SwarmEntry& entry) const {
    if (!is_lost(entry)) return std::nullopt;
    const std::string why =
        name_of(entry) + (is_gone(entry) ? " no longer exists" : " is down, and belongs to no registered node");
    if (is_manager(entry)) return demote(entry, why);
    SwarmStep step;
    step.kind = Kind::kRemove;
    step.why = why;
    step.entry = entry;
    return step;
  }

  // Demotes the manager of a terminating etcd node, unless it is the last one.
  std::optional<SwarmStep> demote_leaving(const SwarmEntry& entry) const {
    const SwarmPeer* peer = owner(entry);
    if (peer == nullptr || peer->leaving != Leaving::kScaleIn || !is_manager(entry)) return std::nullopt;
    return demote(entry, peer->instance + " goes");
  }

  // Returns the entry with the labels and the availability of its node, or nullopt if it has them.
  std::optional<SwarmEntry> relabeled(const SwarmEntry& entry, const SwarmPeer& peer) const {
    SwarmEntry desired = entry;
    desired.labels["instance"] = peer.instance;
    desired.labels["role"] = peer.role;
    if (!peer.zone.empty()) desired.labels["zone"] = peer.zone;
    const bool hands_over = view_.handing_over.contains(entry.id);
    if (hands_over != entry.is_handing_over()) desired.labels[kHandoverLabel] = hands_over ? "true" : "false";
    const bool is_out_of_service = entry.drained || entry.is_handing_over();
    const bool leaves = peer.leaving != Leaving::kNo || (peer.may_be_leaving && is_out_of_service);
    desired.drained = peer.is_etcd() || (leaves && !hands_over);
    if (desired.labels == entry.labels && desired.drained == entry.drained) return std::nullopt;
    return desired;
  }

  // Adds the changes of all entries that are not managers. They are independent of each other and of the quorum.
  void add_workers(SwarmStep* step) const {
    std::string first;
    for (const SwarmEntry& each : engine_.entries) {
      if (each.promoted || each.manager) continue;
      const SwarmPeer* peer = owner(each);
      if (is_lost(each)) {
        step->removed.push_back(each.id);
        if (first.empty()) first = name_of(each) + " is removed";
      } else if (std::optional<SwarmEntry> desired = peer == nullptr ? std::nullopt : relabeled(each, *peer)) {
        if (first.empty())
          first = peer->instance +
                  (desired->drained || desired->is_handing_over() ? " accepts no new tasks" : " accepts tasks");
        step->changed.push_back(std::move(*desired));
      }
    }
    const size_t count = step->removed.size() + step->changed.size();
    if (count == 0) return;
    step->kind = Kind::kWorkers;
    step->why = count == 1 ? first : fmt::format("{}, and changes to {}", first, count_text(count - 1, "more node"));
  }

  std::optional<SwarmStep> promote() const {
    size_t managers = 0;
    size_t reachable = 0;
    std::set<std::string> addresses;
    for (const SwarmEntry& each : engine_.entries) {
      if (each.promoted && !each.manager && owner(each) != nullptr) return std::nullopt;  // a promotion is in progress
      if (!is_manager(each)) continue;
      ++managers;
      if (each.reachable) ++reachable;
      addresses.insert(each.address);
    }
    const bool has_room = reachable == managers || reachable >= (managers + 1) / 2 + 1;
    if (!has_room) return std::nullopt;
    for (const SwarmEntry& each : engine_.entries) {
      const SwarmPeer* peer = owner(each);
      if (peer == nullptr || !peer->is_etcd() || peer->leaving == Leaving::kScaleIn) continue;
      if (peer->address != each.address || peer->membership->record.generation != view_.state->generation) continue;
      // A successor at the address of a dead manager would make the dead one look alive.
      const bool has_predecessor = policy_.one_manager_an_address && addresses.contains(peer->address);
      if (each.promoted || !each.ready || has_predecessor) continue;
      // A node is listed before it is promoted, because the list decides whether enough managers can return.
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

  SwarmStep update_state() const {
    SwarmState state = *view_.state;
    state.managers = managers_of(view_);
    state.token = engine_.token;
    state.orphans.clear();
    for (const SwarmPeer& each : view_.peers) {
      const bool is_known = view_.missing.contains(each.instance) || view_.state->orphans.contains(each.instance);
      if (is_known && index_.lacks_entry(each)) state.orphans.insert(each.instance);
    }
    SwarmStep step;
    step.kind = state == *view_.state ? Kind::kReconcile : Kind::kWrite;
    step.why = step.kind == Kind::kReconcile ? "the swarm is healthy" : "the managers have changed";
    step.state = std::move(state);
    return step;
  }

  const SwarmPolicy& policy_;
  const SwarmView& view_;
  const Engine& engine_;
  const SwarmIndex index_;
};

}  // namespace

SwarmStep decide_as_leader(const SwarmPolicy& policy, const SwarmView& view) {
  return SwarmLeader(policy, view).decide_as_leader();
}

std::map<std::string, Leaving> leaving_entries(const SwarmView& view) {
  const SwarmIndex index(view);
  std::map<std::string, Leaving> entries;
  for (const SwarmEntry& each : view.engine.entries) {
    const SwarmPeer* peer = each.drained ? nullptr : index.owner(each);
    if (peer != nullptr && !peer->is_etcd() && peer->leaving != Leaving::kNo) entries[each.id] = peer->leaving;
  }
  return entries;
}

std::optional<SwarmStep> demote_stranger(const SwarmPolicy& policy, const SwarmView& view) {
  if (!view.engine.has_leader) return std::nullopt;
  return SwarmLeader(policy, view).demote_stranger();
}

}  // namespace terrace::node
