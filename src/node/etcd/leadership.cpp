#include "node/etcd/leadership.h"

#include <algorithm>
#include <vector>

namespace terrace::node {

std::optional<LeaderMove> leader_move(const View& view, const Action& action, uint64_t leader, bool is_new_voter) {
  if (!view.cluster) return std::nullopt;
  const std::vector<Member>& members = view.cluster->members;
  const auto from = std::ranges::find(members, leader, &Member::id);
  if (from == members.end() || !from->healthy) return std::nullopt;

  const bool is_removed = action.kind == Action::Kind::kRemove && action.member == leader;
  const bool is_replaced =
      is_new_voter && action.reason == Reason::kSteady && members.size() == 2 && leader != view.own_member_id;
  if (!is_removed && !is_replaced) return std::nullopt;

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
