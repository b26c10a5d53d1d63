#include "node/repair/repair.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::node {

namespace {

using ReplacementState = NodeReplacement::State;

constexpr size_t kReplacementsKept = 20;

bool is_member_node(const RepairNode& node) {
  return node.role == "etcd";
}

bool is_paused(const RepairPolicy& policy, const RepairRecord& record, const RepairNode& node) {
  return policy.obey_pauses && (record.pauses.contains(kAllNodes) || record.pauses.contains(node.id));
}

// Workers can delete and forge registry entries, so a failure needs a second witness.
bool shows_life(const RepairPolicy& policy, const RepairNode& node) {
  if (policy.ask_the_members && node.etcd_runs) return true;
  if (!node.disk_fault.empty()) return false;  // the node itself has said so
  if (policy.ask_the_agent && node.agent == AgentProbe::kResponded) return true;
  const bool is_ready = policy.ask_the_swarm && !is_member_node(node) && node.is_ready_in_swarm;
  // A refused connection shows that the path to the node works, and that its agent does not.
  return is_ready && node.agent != AgentProbe::kRefused;
}

// Finds the parts of the cluster that fail together. A replacement would share the cause: a zone, a network, a
// configuration.
class Outages {
 public:
  explicit Outages(const RepairView& view) {
    for (const RepairNode& node : view.nodes) {
      if (!node.is_in_service()) continue;
      for (const std::string& part : parts_of(node)) {
        ++counts_[part].all;
        counts_[part].failed += node.has_failed() ? 1 : 0;
      }
    }
  }

  bool covers(const RepairNode& node) const {
    return std::ranges::any_of(parts_of(node), [&](const std::string& part) {
      const auto found = counts_.find(part);
      if (found == counts_.end()) return false;
      const auto [all, failed] = found->second;
      return (failed >= 2 && failed == all) || (failed >= 3 && 2 * failed > all);
    });
  }

 private:
  static std::vector<std::string> parts_of(const RepairNode& node) {
    std::vector<std::string> parts = {"role " + node.role, "zone " + node.zone};
    if (!is_member_node(node)) parts.emplace_back("clients of etcd");
    return parts;
  }
  struct Count {
    int all = 0;
    int failed = 0;
  };
  std::map<std::string, Count> counts_;
};

class RepairDecision {
 public:
  RepairDecision(const RepairPolicy& policy, const RepairView& view, RepairRecord record)
      : policy_(policy), view_(view), outages_(view), record_(std::move(record)) {
    for (const RepairNode& node : view.nodes) {
      Members& group = members_[node.role];
      group.staying += node.leaving() || node.lifecycle == "Standby" ? 0 : 1;
      group.is_changing = group.is_changing || (!node.is_in_service() && node.lifecycle != "Standby");
      const bool stays = node.is_in_service() && !node.unhealthy && !node.is_rebooting;
      if (stays && node.is_voter && !node.has_failed()) ++steady_voters_;
      if (stays && node.is_reachable_manager) steady_managers_.insert(node.id);
    }
  }

  RepairStep run() && {
    record_.volumes = view_.volumes;
    std::erase_if(record_.replacements, [&](const NodeReplacement& each) { return is_abandoned(each); });
    for (NodeReplacement& each : record_.replacements) advance(each);
    const auto pending = std::ranges::find(record_.replacements, ReplacementState::kPending, &NodeReplacement::state);
    const std::string replacing = pending == record_.replacements.end() ? "" : pending->instance;
    const RepairNode* chosen = nullptr;
    record_.failed.clear();
    for (const RepairNode* node : failed_nodes()) {
      if (node->id == replacing) continue;
      RepairHold hold = hold_of(*node);
      const bool is_busy = chosen != nullptr || (policy_.one_at_a_time && !replacing.empty());
      if (hold == RepairHold::kNone && is_busy) hold = RepairHold::kQueued;
      if (hold == RepairHold::kNone) {
        chosen = node;
      } else {
        record_.failed.push_back({node->id, node->role, hold});
      }
    }
    record_.leader = record_.failed.empty() ? "" : view_.me;
    if (chosen != nullptr) begin(*chosen);
    return {std::move(record_), chosen == nullptr ? "" : chosen->id};
  }

 private:
  struct Members {
    int staying = 0;
    bool is_changing = false;
  };

  // Members of etcd come first.
  std::vector<const RepairNode*> failed_nodes() const {
    std::vector<const RepairNode*> nodes;
    for (const RepairNode& node : view_.nodes) {
      if (node.is_in_service() && node.has_failed() && node.failed_for >= policy_.report_after) nodes.push_back(&node);
    }
    std::ranges::stable_partition(nodes, [](const RepairNode* node) { return is_member_node(*node); });
    return nodes;
  }

  const RepairNode* find(const std::string& id) const {
    const auto found = std::ranges::find(view_.nodes, id, &RepairNode::id);
    return found == view_.nodes.end() ? nullptr : &*found;
  }

  bool is_overdue(const RepairNode& node) const {
    if (!node.disk_fault.empty()) return node.lifeless_for >= policy_.disk_timeout;
    return node.lifeless_for >= (node.was_healthy ? policy_.silence_timeout : policy_.boot_timeout);
  }

  // The leader that recorded it never reached AWS.
  bool is_abandoned(const NodeReplacement& replacement) const {
    if (replacement.state != ReplacementState::kPending || view_.pending_for < policy_.mark_timeout) return false;
    const RepairNode* node = find(replacement.instance);
    return node != nullptr && !node->leaving() && !node->unhealthy;
  }

  void advance(NodeReplacement& replacement) const {
    if (replacement.state != ReplacementState::kPending && replacement.state != ReplacementState::kFailed) return;
    if (find(replacement.instance) != nullptr) return;
    const auto end = [&](const std::string& successor) {
      replacement.state = ReplacementState::kDone;
      replacement.successor = successor;
      replacement.peers.clear();
    };
    int others = 0, successors = 0;
    bool is_late = view_.pending_for >= policy_.successor_timeout;
    for (const RepairNode& node : view_.nodes) {
      if (node.role != replacement.role || node.leaving()) continue;
      if (replacement.peers.contains(node.id)) {
        ++others;
        continue;
      }
      if (!node.has_failed() && (node.is_voter || !is_member_node(node))) return end(node.id);
      ++successors;
      is_late = is_late || node.failed_for >= policy_.boot_timeout;
    }
    const auto group = view_.groups.find(replacement.role);
    if (successors == 0 && (group == view_.groups.end() || others >= group->second.desired)) return end("");
    if (is_late) replacement.state = ReplacementState::kFailed;
  }

  bool is_stopped(const RepairNode& node) const {
    return std::ranges::any_of(record_.replacements, [&](const NodeReplacement& each) {
      if (each.state == ReplacementState::kFailed) return each.role == node.role;
      return each.state == ReplacementState::kDone && each.successor == node.id &&
             std::chrono::seconds(view_.now_s - each.time_s) < policy_.probation;
    });
  }

  bool swarm_allows(const RepairNode& node) const {
    if (!view_.has_swarm) return true;
    const auto others = std::ssize(steady_managers_) - (steady_managers_.contains(node.id) ? 1 : 0);
    return view_.swarm_responds && (!is_member_node(node) || others > view_.managers / 2);
  }

  // Returns whether a replacement would lose data, or take a faulty disk to the next node.
  bool needs_its_volumes(const RepairNode& node) const {
    const auto volumes = view_.volumes.find(node.id);
    if (volumes == view_.volumes.end()) return false;
    if (!policy_.trust_kept_disks || !view_.disks || !view_.disks->at_risk(node.id, volumes->second).empty())
      return true;
    const KeptDisk* disk = view_.disks->disk_of(Place(node.id));
    if (disk == nullptr) return false;  // it has given its disk away
    const bool is_faulty = !node.disk_fault.empty() || node.has_full_disk.value_or(false);
    return !disk->outside.empty() || (policy_.keep_faulty_disks && is_faulty);
  }

  // Returns the first rule that protects the node. Those that need an operator come before those that pass with time.
  RepairHold hold_of(const RepairNode& node) const {
    const RepairGroup& group = view_.groups.at(node.role);
    const bool is_member = is_member_node(node);
    if (is_paused(policy_, record_, node)) return RepairHold::kPaused;
    if (policy_.wait_for_restores && view_.is_restoring) return RepairHold::kRestoring;
    if (node.id == view_.me || shows_life(policy_, node)) return RepairHold::kResponds;
    if (policy_.wait_for_outages && outages_.covers(node)) return RepairHold::kOutage;
    if (policy_.wait_for_reboots && node.is_rebooting) return RepairHold::kRebooting;
    if (policy_.wait_for_handovers && view_.disks && view_.disks->is_in_handover(node.id)) return RepairHold::kHandover;
    if (policy_.keep_volumes && needs_its_volumes(node)) return RepairHold::kVolumes;
    if (policy_.wait_for_handovers && !is_member && !view_.disks) return RepairHold::kDataUnknown;
    if (policy_.keep_swarm_quorum && !swarm_allows(node)) return RepairHold::kSwarmQuorum;
    if (node.agent == AgentProbe::kNotSent) return RepairHold::kQueued;
    if (policy_.keep_unwatched && !is_member && !node.is_watched && !node.never_ran) return RepairHold::kDataUnknown;
    if (policy_.obey_the_group && node.is_protected) return RepairHold::kProtected;
    for (const char* process : {"HealthCheck", "Launch", "ReplaceUnhealthy", "Terminate"}) {
      if (policy_.obey_the_group && group.suspended.contains(process)) return RepairHold::kSuspended;
    }
    if (policy_.stop_after_failure && is_stopped(node)) return RepairHold::kStopped;
    if (!is_overdue(node))
      return node.was_healthy || !node.disk_fault.empty() ? RepairHold::kWaiting : RepairHold::kBooting;
    if (policy_.wait_for_rolls && view_.is_rolling) return RepairHold::kRolling;
    if (policy_.keep_etcd_quorum && is_member && steady_voters_ <= view_.voters / 2) return RepairHold::kEtcdQuorum;
    const Members& members = members_.at(node.role);
    if (policy_.obey_the_group && (members.is_changing || members.staying != group.desired))
      return RepairHold::kGroupChanging;
    return view_.is_denied ? RepairHold::kDenied : RepairHold::kNone;
  }

  void begin(const RepairNode& node) {
    const auto minutes = std::chrono::duration_cast<std::chrono::minutes>(node.failed_for).count();
    NodeReplacement replacement{node.id, node.role,
                                node.disk_fault.empty()
                                    ? fmt::format("It did not respond for at least {} minutes", minutes)
                                    : fmt::format("It could not use its disks: {}", node.disk_fault),
                                view_.now_s};
    for (const RepairNode& each : view_.nodes) {
      if (each.role == node.role) replacement.peers.insert(each.id);
    }
    std::vector<NodeReplacement>& all = record_.replacements;
    const auto oldest = std::ranges::find_if(all, [](const NodeReplacement& each) { return each.peers.empty(); });
    if (all.size() >= kReplacementsKept && oldest != all.end()) all.erase(oldest);
    all.push_back(std::move(replacement));
  }

  const RepairPolicy& policy_;
  const RepairView& view_;
  const Outages outages_;
  RepairRecord record_;
  std::map<std::string, Members> members_;  // by role
  int steady_voters_ = 0;                   // healthy, and not about to reboot or terminate
  std::set<std::string> steady_managers_;
};

}  // namespace

void RepairTimers::observe(const RepairPolicy& policy, const RepairRecord& record, Duration now, RepairView* view) {
  if (now - last_ > policy.max_pass_gap) *this = RepairTimers();
  last_ = now;
  observe_pending(record, now, view);
  const Outages outages(*view);
  std::map<std::string, NodeTimers> next;
  for (RepairNode& node : view->nodes) {
    NodeTimers& timers = next[node.id] = nodes_[node.id];
    if (!node.has_failed()) {
      timers = {true, timers.has_full_disk, std::nullopt, now};
    } else if (!timers.failed) {
      timers.failed = timers.lifeless = now;
    }
    // After each of these, the node gets the whole timeout to come back.
    const bool is_excused = shows_life(policy, node) || is_paused(policy, record, node) ||
                            (policy.wait_for_outages && outages.covers(node)) ||
                            (policy.wait_for_restores && view->is_restoring) ||
                            (policy.keep_swarm_quorum && view->has_swarm && !view->swarm_responds);
    if (is_excused) timers.lifeless = now;
    node.has_full_disk = timers.has_full_disk = node.has_full_disk.value_or(timers.has_full_disk);
    node.was_healthy = timers.was_healthy;
    node.failed_for = now - timers.failed.value_or(now);
    node.lifeless_for = now - timers.lifeless;
  }
  nodes_ = std::move(next);
}

void RepairTimers::observe_pending(const RepairRecord& record, Duration now, RepairView* view) {
  const auto found = std::ranges::find(record.replacements, ReplacementState::kPending, &NodeReplacement::state);
  std::pair<std::string, int64_t> pending;
  if (found != record.replacements.end()) pending = {found->instance, found->time_s};
  if (pending != pending_ || pending.first.empty()) pending_since_ = now;
  pending_ = std::move(pending);
  view->pending_for = now - pending_since_;
}

RepairStep decide(const RepairPolicy& policy, const RepairView& view, RepairRecord record) {
  return RepairDecision(policy, view, std::move(record)).run();
}

}  // namespace terrace::node
