// Tells whether one copy of a state contains the changes of another. Serials alone cannot: two copies that are applied
// separately both count up. So the state of a cluster's stack lists the serials and digests of its latest versions.
#pragma once

#include <cstdint>
#include <string>

#include "state/state.h"

namespace terrace::state {

// Adds `next` to the history that it continues from `stored`. The states of plain root modules get no history, and stay
// exactly as Terraform writes them.
void extend_history(const State& stored, State& next);

enum class Ancestry : uint8_t {
  kFollows,   // `older` has not changed since the two were the same
  kDiverged,  // both have changed since then
  kUnknown,   // a program that records no history has written one of them
};
// Both states have the same lineage, and `newer` has the higher serial.
Ancestry ancestry(const State& newer, const State& older);

// The managed objects in which two states differ, by address. An object with another ID is in both of the first lists.
struct Differences {
  std::vector<std::string> only_left, only_right;
  std::vector<std::string> changed;  // objects with other attributes, and outputs
};
Differences differences(const State& left, const State& right);

}  // namespace terrace::state
