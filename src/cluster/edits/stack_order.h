// Orders the steps of an apply across stacks, so that no object is deleted while it is in use.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/plans.h"

namespace terrace::cluster {

struct Use;

// How one stack deviates from the usual order, in which it is applied completely before those that depend on it.
struct StackOrder {
  std::vector<bool> first;      // by step of its plan: deletions that run before any stack is applied; may be empty
  bool deletes_last = false;    // final_deletions() wait for its other steps, and for `users`
  std::set<std::string> users;  // stacks
};
using StackOrders = std::map<std::string, StackOrder>;

struct Ordering {
  StackOrders orders;
  std::vector<const Use*> conflicts;  // the uses that no order ends in time
};

// For each use, deletes the old object last or, if its replacement has to wait for that, deletes the user first.
// `stacks` lists each stack after those that it depends on.
Ordering order_stacks(const Plans& plans, const std::vector<std::string>& stacks, const std::vector<Use>& uses);

// Returns, by step, whether it is one of `steps` or one that they wait for.
std::vector<bool> with_needs(const plan::ExecutionGraph& graph, std::vector<uint32_t> steps);
// Returns, by step, whether no create or update waits for it. These are deletions, and the reads of `check` blocks.
std::vector<bool> final_deletions(const plan::Plan& plan);

}  // namespace terrace::cluster
