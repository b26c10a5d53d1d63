// Orders the steps of an apply across stacks, so that no object is deleted while it is in use.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace terrace::cluster {

// The steps of one stack that leave the usual order, which is that a stack is applied before those that depend on it.
// Both masks are indexed by the steps of the plan's graph, and are empty if they select no step.
struct StackOrder {
  std::vector<bool> first;      // deletions that run before any stack is applied
  std::set<std::string> users;  // if not empty, the stack's final deletions wait until these stacks are applied
};
using StackOrders = std::map<std::string, StackOrder>;

}  // namespace terrace::cluster
