// Keeps etcd's leadership away from a member that is removed.
//
// After its leader is removed, etcd accepts no write until an election. If a single voter remains, that voter can also
// answer a linearizable read with an old value: raft lets it answer before it has committed an entry of its own term.
#pragma once

#include <cstdint>
#include <optional>

#include "node/etcd/membership.h"

namespace terrace::node {

struct LeaderMove {
  Member from;
  Member to;
};

// Returns the move to make before `action`, if any. `leader` is the ID of the present one.
//
// A leader that is about to be removed hands over to a healthy voter, if possible to one that stays.
std::optional<LeaderMove> leader_move(const View& view, const Action& action, uint64_t leader);

}  // namespace terrace::node
