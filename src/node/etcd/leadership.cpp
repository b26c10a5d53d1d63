#include "node/etcd/leadership.h"

#include <algorithm>
#include <vector>

namespace terrace::node {

std::optional<LeaderMove> leader_move(const View& view, const Action& action, uint64_t leader) {
  if (!view.cluster || action.kind != Action::Kind::kRemove || action.member != leader) return std::nullopt;
  const std::vector<Member>& members = view.cluster->members;
  const auto from = std::ranges::find(members, leader, &Member::id);
  if (from == members.end() || !from->healthy) return std::nullopt;

  std::optional<LeaderMove> move;
  for (const Member& each : members) {
    if (each.id == leader || each.learner || !each.healthy) continue;
    move = LeaderMove{*from, each};
    const Instance* instance = view.group ? view.group->find(each.name) : nullptr;
    if (instance != nullptr && !instance->leaving()) break;
  }
  return move;
}

}  // namespace terrace::node
