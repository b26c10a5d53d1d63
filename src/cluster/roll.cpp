#include "cluster/roll.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::cluster {

namespace {

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool is_outdated(const RollView& view, const Node& node) {
  const bool of_another_template =
      !node.template_version.empty() && node.template_version != view.group.template_version;
  const bool of_another_configuration =
      node.launched_s != 0 && node.launched_s < view.config_changed_s && !view.configured.contains(node.id);
  return of_another_template || of_another_configuration || contains(view.to_go, node.id);
}

bool is_going(const RollView& view, const Node& node) {
  return contains(view.asked, node.id) || node.lifecycle.starts_with("Terminat");
}

bool is_ready(const RollView& view, const Node& node) {
  if (!node.in_service() || contains(view.asked, node.id)) return false;
  if (view.voters) return contains(*view.voters, node.id);
  // Of those that go nothing more is asked: where the registry is out of date, none of them would count.
  if (is_outdated(view, node)) return true;
  return (!view.registered || contains(*view.registered, node.id)) && (!view.routed || contains(*view.routed, node.id));
}

RollStep refuse(std::string why) {
  return {RollStep::Kind::kRefuse, {}, std::move(why)};
}

}  // namespace

std::vector<Node> outdated_nodes(const RollView& view) {
  std::vector<Node> found;
  for (const Node& node : view.group.nodes) {
    if (!is_going(view, node) && is_outdated(view, node)) found.push_back(node);
  }
  return found;
}

std::vector<std::string> new_nodes(const RollView& view, bool ready) {
  std::vector<std::string> found;
  for (const Node& node : view.group.nodes) {
    if (!is_going(view, node) && !is_outdated(view, node) && is_ready(view, node) == ready) found.push_back(node.id);
  }
  return found;
}

RollStep next_roll_step(const RollView& view) {
  const Group& group = view.group;
  for (const char* process : {"Launch", "Terminate"}) {
    if (contains(group.suspended, process))
      return refuse(
          fmt::format("the process {} of the group {} is suspended, so nodes would not be replaced. Resume it (aws "
                      "autoscaling resume-processes), then roll",
                      process, group.name));
  }
  const std::vector<Node> outdated = outdated_nodes(view);
  const auto ready =
      std::count_if(group.nodes.begin(), group.nodes.end(), [&](const Node& node) { return is_ready(view, node); });
  const std::string count = fmt::format("{} of {} nodes are ready", ready, group.desired);
  const int64_t size = view.size.value_or(group.desired);
  // Until a node is drained, no task is missing.
  for (const std::string& id : view.with_tasks) {
    const auto goes = [&](const Node& node) { return node.id == id && is_going(view, node); };
    if (contains(view.asked, id) || std::ranges::any_of(group.nodes, goes))
      return {RollStep::Kind::kWait, {}, id + " still runs tasks"};
  }
  if (!view.short_of_tasks.empty())
    return {RollStep::Kind::kWait,
            {},
            fmt::format("tasks of {} have not started again", fmt::join(view.short_of_tasks, ", "))};
  if (outdated.empty()) {
    if (ready < group.desired) return {RollStep::Kind::kWait, {}, count};
    if (group.desired > size) return {RollStep::Kind::kResize, {}, {}, size};
    return {};
  }
  // As many as go, and no more, are there beyond the size.
  const int64_t surge = view.voters ? 0 : view.max_surge;
  const auto capacity = [&](std::size_t left) { return size + std::min(surge, static_cast<int64_t>(left)); };
  if (group.desired < capacity(outdated.size())) return {RollStep::Kind::kResize, {}, {}, capacity(outdated.size())};
  int64_t least = size - view.max_unavailable;
  if (view.voters) {
    if (group.desired < 3)
      return refuse(
          fmt::format("etcd has {} member{}: replacing one would lose the quorum. Set etcd_size to 3, apply, wait "
                      "until \"terrace etcd status\" shows three members, then roll",
                      group.desired, group.desired == 1 ? "" : "s"));
    least = std::max(group.desired - 1, group.desired / 2 + 1);
    // A member whose instance is gone counts for the quorum until it is removed: with one more gone it may be lost.
    for (const std::string& member : view.members) {
      const bool is_here =
          std::any_of(group.nodes.begin(), group.nodes.end(), [&](const Node& node) { return node.id == member; });
      if (!is_here)
        return {RollStep::Kind::kWait,
                {},
                "etcd still lists " + member + " as a member, although that instance no longer exists"};
    }
  }
  RollStep step{RollStep::Kind::kReplace, {}, {}};
  std::string busy;
  for (const Node& node : outdated) {
    if (ready - static_cast<int64_t>(step.instances.size()) <= least) break;
    if (view.with_runs.contains(node.id)) {
      busy = node.id + " runs " + view.with_runs.at(node.id);
    } else if (is_ready(view, node)) {
      step.instances.push_back(node.id);
    }
  }
  step.desired = std::min(group.desired, capacity(outdated.size() - step.instances.size()));
  if (!step.instances.empty()) return step;
  if (!busy.empty()) return {RollStep::Kind::kWait, {}, busy, 0, true};
  return {RollStep::Kind::kWait, {}, count};
}

}  // namespace terrace::cluster
