#include "cluster/nodes/roll_step.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::cluster {

namespace {

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool is_outdated(const RollView& view, const Node& node) {
  const bool of_another_configuration =
      node.launched_s != 0 && node.launched_s < view.config_changed_s && !view.configured.contains(node.id);
  return view.group.is_outdated(node) || of_another_configuration || contains(view.to_go, node.id) ||
         view.without_disk.contains(node.id);
}

bool is_going(const RollView& view, const Node& node) {
  return contains(view.asked, node.id) || node.lifecycle.starts_with("Terminat");
}

bool has_stage(const RollView& view, const Node& node, NodeStage stage) {
  const auto found = view.stages.find(node.id);
  return (found == view.stages.end() ? NodeStage::kUnreported : found->second) == stage;
}

bool is_ready(const RollView& view, const Node& node) {
  if (!node.in_service() || contains(view.asked, node.id) || view.without_disk.contains(node.id)) return false;
  if (view.routed && !contains(*view.routed, node.id)) return false;
  return !view.expects_reports || has_stage(view, node, NodeStage::kReady);
}

bool is_voter(const RollView& view, const Node& node) {
  return node.in_service() && !is_going(view, node) && contains(*view.voters, node.id);
}

// Auto Scaling may reject the termination of a node that is launching or in standby.
bool can_terminate(const Node& node) {
  return node.lifecycle == "InService";
}

template <typename Predicate>
int64_t count_nodes(const RollView& view, Predicate predicate) {
  return std::ranges::count_if(view.group.nodes, predicate);
}

int64_t count_ready(const RollView& view) {
  return count_nodes(view, [&](const Node& node) { return is_ready(view, node); });
}

// Returns whether a new node is missing, or is not ready yet.
bool awaits_new_node(const RollView& view) {
  return !new_nodes(view, false).empty() ||
         count_nodes(view, [&](const Node& node) { return !is_going(view, node); }) < view.group.desired;
}

int64_t usual_size(const RollView& view) {
  return view.size.value_or(view.group.desired);
}

// As many as go, and no more, are there beyond the size.
int64_t capacity_for(const RollView& view, std::size_t outdated) {
  return usual_size(view) + std::min(surge_of(view), view.has_handovers ? 1 : static_cast<int64_t>(outdated));
}

RollStep wait_because(std::string why) {
  return {RollStep::Kind::kWait, {}, std::move(why)};
}

RollStep wait_for_nodes(const RollView& view) {
  const std::string count = fmt::format("{} of {} nodes are ready", count_ready(view), view.group.desired);
  return wait_because(view.unknown.empty() ? count : count + ": " + view.unknown);
}

RollStep resize_to(int64_t desired) {
  return {RollStep::Kind::kResize, {}, {}, desired};
}

RollStep replace_some(const RollView& view, std::vector<std::string> instances, std::size_t outdated) {
  // A replacement that the group launches by itself may be in any zone.
  const int64_t capacity = view.has_handovers ? usual_size(view) : capacity_for(view, outdated - instances.size());
  return {RollStep::Kind::kReplace, std::move(instances), {}, std::min(view.group.desired, capacity)};
}

// Returns what remains to be done after the last termination, or an empty string.
std::string unsettled(const RollView& view) {
  // Until a node is drained, no task is missing.
  for (const std::string& id : view.with_tasks) {
    const auto goes = [&](const Node& node) { return node.id == id && is_going(view, node); };
    if (contains(view.asked, id) || count_nodes(view, goes) > 0) return id + " still runs tasks";
  }
  if (!view.short_of_tasks.empty())
    return fmt::format("tasks of {} have not started again", fmt::join(view.short_of_tasks, ", "));
  // A member whose instance is gone counts for the quorum until it is removed: with one more gone it may be lost.
  for (const std::string& member : view.members) {
    if (!is_staying(view, member))
      return "etcd still lists " + member + " as a member, although that instance was terminated";
  }
  return {};
}

RollStep next_member_step(const RollView& view, const std::vector<Node>& outdated) {
  const Node& next = outdated.front();
  if (awaits_new_node(view) || !can_terminate(next)) return wait_for_nodes(view);
  if (!is_voter(view, next))
    return keeps_quorum_without(view, {next.id}) ? replace_some(view, {next.id}, outdated.size())
                                                 : wait_for_nodes(view);
  const int64_t voters = count_nodes(view, [&](const Node& node) { return is_voter(view, node); });
  if (voters < view.group.desired || voters < std::ssize(view.members)) return wait_for_nodes(view);
  const int64_t capacity = capacity_for(view, outdated.size());
  return view.group.desired < capacity ? resize_to(capacity) : replace_some(view, {next.id}, outdated.size());
}

RollStep next_worker_step(const RollView& view, const std::vector<Node>& outdated) {
  // A node that is down needs no successor first. Only one goes at a time, in case new nodes fail, too.
  const bool may_drop_one = is_down(view, outdated.front()) && !awaits_new_node(view);
  const int64_t capacity = capacity_for(view, outdated.size());
  if (!may_drop_one && view.group.desired < capacity) return resize_to(capacity);
  const int64_t least = usual_size(view) - (view.has_handovers ? 0 : view.max_unavailable);
  int64_t spare_ready = count_ready(view) - least;
  // An old node that is not ready may still run tasks, so it does not go before its turn either.
  int64_t spare = std::ssize(new_nodes(view, true)) + std::ranges::count_if(outdated, can_terminate) - least;
  if (may_drop_one) spare = std::max<int64_t>(spare, 1);
  std::vector<std::string> instances;
  std::string busy;
  for (const Node& node : outdated) {
    const bool ready = is_ready(view, node);
    if (std::ssize(instances) >= spare || (ready && (spare_ready <= 0 || !view.awaited_disk.empty()))) break;
    if (view.has_handovers && node.id != outdated.front().id) break;  // the new node is for that one
    if (!can_terminate(node) || (!ready && has_stage(view, node, NodeStage::kUnreported))) continue;
    if (view.with_runs.contains(node.id)) {
      busy = node.id + " runs " + view.with_runs.at(node.id);
      continue;
    }
    instances.push_back(node.id);
    if (ready) --spare_ready;
  }
  if (view.prepared && std::ranges::any_of(instances, [&](const auto& id) { return contains(view.with_tasks, id); })) {
    for (const std::string& id : new_nodes(view, true)) {
      if (!view.prepared->contains(id)) return wait_because("a global service has not started on " + id);
    }
  }
  if (!instances.empty()) return replace_some(view, std::move(instances), outdated.size());
  if (!busy.empty()) return {RollStep::Kind::kWait, {}, busy, 0, true};
  return wait_for_nodes(view);
}

RollStep refusal_step(std::string why) {
  return {RollStep::Kind::kRefuse, {}, std::move(why)};
}

}  // namespace

bool is_staying(const RollView& view, const std::string& id) {
  return count_nodes(view, [&](const Node& node) { return node.id == id && !is_going(view, node); }) > 0;
}

bool is_down(const RollView& view, const Node& node) {
  if (view.voters) return !is_voter(view, node);
  if (!can_terminate(node) || contains(view.with_tasks, node.id) || view.with_runs.contains(node.id)) return false;
  return has_stage(view, node, NodeStage::kFailed) ||
         (view.expects_reports && has_stage(view, node, NodeStage::kUnregistered));
}

int64_t surge_of(const RollView& view) {
  if (!view.voters) return view.max_surge;
  return usual_size(view) < 3 ? 1 : 0;
}

bool keeps_quorum_without(const RollView& view, const std::vector<std::string>& instances) {
  if (!view.voters) return true;
  const auto remains = [&](const Node& node) { return is_voter(view, node) && !contains(instances, node.id); };
  return count_nodes(view, remains) > std::ssize(view.members) / 2;
}

std::vector<Node> outdated_nodes(const RollView& view) {
  std::vector<Node> found;
  for (const Node& node : view.group.nodes) {
    if (!is_going(view, node) && is_outdated(view, node)) found.push_back(node);
  }
  std::ranges::stable_sort(found, {},
                           [&](const Node& node) { return std::pair(!is_down(view, node), is_ready(view, node)); });
  return found;
}

std::vector<std::string> new_nodes(const RollView& view, bool ready) {
  std::vector<std::string> found;
  for (const Node& node : view.group.nodes) {
    if (!is_going(view, node) && !is_outdated(view, node) && is_ready(view, node) == ready) found.push_back(node.id);
  }
  return found;
}

std::optional<RollStep> wait_for_stopping_task(const RollView& view) {
  for (const Node& node : view.group.nodes) {
    if (view.stopping.contains(node.id) && (is_going(view, node) || view.in_handover.contains(node.id)))
      return RollStep{RollStep::Kind::kWait, {}, "for " + view.stopping.at(node.id), 0, true};
  }
  return std::nullopt;
}

RollStep next_roll_step(const RollView& view) {
  const Group& group = view.group;
  for (const char* process : {"Launch", "Terminate"}) {
    if (contains(group.suspended, process))
      return refusal_step(
          fmt::format("the process {0} of the group {1} is suspended, so nodes would not be replaced. Resume it with "
                      "\"aws autoscaling resume-processes --auto-scaling-group-name {1}\", then roll",
                      process, group.name));
  }
  const std::vector<Node> outdated = outdated_nodes(view);
  // Nodes without data go together: etcd forms only when the whole group has booted.
  std::vector<std::string> empty;
  for (const Node& node : outdated) {
    if (view.without_data.contains(node.id) && can_terminate(node)) empty.push_back(node.id);
  }
  if (!empty.empty()) return replace_some(view, std::move(empty), outdated.size());
  if (!view.unknown.empty() && !group.nodes.empty()) return wait_for_nodes(view);
  // A waiting disk may need the replacement of a node that does not work.
  const bool may_help = view.in_handover.empty() && !outdated.empty() && !is_ready(view, outdated.front());
  if (!view.awaited_disk.empty() && !may_help) return wait_because(view.awaited_disk);
  if (std::string why = unsettled(view); !why.empty()) return wait_because(std::move(why));
  if (!outdated.empty()) return view.voters ? next_member_step(view, outdated) : next_worker_step(view, outdated);
  if (count_ready(view) < group.desired) return wait_for_nodes(view);
  return group.desired > usual_size(view) ? resize_to(usual_size(view)) : RollStep();
}

}  // namespace terrace::cluster
