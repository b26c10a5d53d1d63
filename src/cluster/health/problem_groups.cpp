#include "cluster/health/problem_groups.h"

#include <algorithm>

namespace terrace::cluster {

namespace {

bool is_failed_node(const Problem& problem) {
  return !problem.nodes.empty() && (problem.code == "node_unregistered" || problem.code == "node_not_in_swarm" ||
                                    problem.code == "group_capacity");
}

bool explains(const ProblemGroup& group, const Problem& effect) {
  const Problem& cause = group.cause;
  if (!effect.app.empty() && effect.level != Problem::Level::kNotice &&
      (cause.app == effect.app || std::ranges::count(group.effects, effect.app, &Problem::app) > 0))
    return true;
  if (!is_failed_node(cause)) return false;
  const auto is_failed = [&](const std::string& node) { return std::ranges::count(cause.nodes, node) > 0; };
  if (!effect.nodes.empty()) return std::ranges::all_of(effect.nodes, is_failed);
  return std::ranges::any_of(cause.nodes,
                             [&](const std::string& node) { return effect.cause.find(node) != std::string::npos; });
}

}  // namespace

std::vector<ProblemGroup> group_problems(const std::vector<Problem>& problems) {
  std::vector<Problem> causes_first = problems;
  std::ranges::stable_partition(causes_first, [](const Problem& each) { return each.code == "app_crash_loop"; });
  std::ranges::stable_partition(causes_first, is_failed_node);
  std::vector<ProblemGroup> groups;
  for (Problem& each : causes_first) {
    const auto group = std::ranges::find_if(groups, [&](const ProblemGroup& known) { return explains(known, each); });
    if (group == groups.end()) {
      groups.push_back({std::move(each), {}});
      continue;
    }
    group->cause.level = std::min(group->cause.level, each.level);
    group->effects.push_back(std::move(each));
  }
  std::ranges::stable_sort(groups, {}, [](const ProblemGroup& each) { return each.cause.level; });
  return groups;
}

}  // namespace terrace::cluster
