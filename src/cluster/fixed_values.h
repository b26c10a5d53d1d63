// The values that a cluster keeps for life. They are read from the objects in its states, so every version's states
// have them.
#pragma once

#include <set>
#include <string>

#include "state/state.h"

namespace terrace::cluster {

// The advice for a value that only a new cluster can have.
inline constexpr const char* kNewClusterAdvice =
    "To use the new value, create another cluster with \"terrace new\", and move etcd's data there with "
    "\"terrace etcd restore\".";

// What the objects with the tag Cluster say about their cluster.
struct Identity {
  std::set<std::string> names;
  std::set<std::string> regions;
  std::set<std::string> accounts;

  void add(const state::State& state);
};

// Returns a setting of the agent, such as "containers", from the nodes' configuration in the state of their stack.
// Returns an empty string if it is not set, or if the stack has no group.
std::string node_setting(const state::State& state, const char* name);

}  // namespace terrace::cluster
