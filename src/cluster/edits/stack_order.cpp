#include "cluster/edits/stack_order.h"

#include <algorithm>
#include <optional>

#include "cluster/edits/uses.h"

namespace terrace::cluster {

namespace {

bool builds_something(const plan::Plan& plan, const plan::Node& step) {
  if (step.step == plan::Step::kReadData)
    return plan.changes[step.subject].reason != plan::ActionReason::kReadBecauseCheckNested;
  return step.step == plan::Step::kCreate || step.step == plan::Step::kUpdate;
}

// Returns the step that deletes the old object of a change that removes one.
uint32_t deletion_step(const plan::Plan& plan, const plan::ResourceChange& change) {
  const std::vector<plan::Node>& steps = plan.graph.nodes();
  const auto found = std::ranges::find_if(steps, [&](const plan::Node& step) {
    return (step.step == plan::Step::kDelete || step.step == plan::Step::kDeleteReplaced) &&
           &plan.changes[step.subject] == &change;
  });
  return static_cast<uint32_t>(found - steps.begin());
}

// Adds the deletion of `change` to the first steps. Returns false if it waits for a create or an update.
bool move_to_front(const plan::Plan& plan, const plan::ResourceChange& change, StackOrder& order) {
  const std::vector<bool> needed = with_needs(plan.graph, {deletion_step(plan, change)});
  for (uint32_t step = 0; step < needed.size(); ++step) {
    if (needed[step] && builds_something(plan, plan.graph.nodes()[step])) return false;
  }
  order.first.resize(needed.size());
  for (uint32_t step = 0; step < needed.size(); ++step) order.first[step] = order.first[step] || needed[step];
  return true;
}

// Returns whether there is an order in which the use ends before its object is deleted, and adds it to `orders`.
bool end_in_time(const Plans& plans, const Use& use, const std::vector<bool>& can_wait, StackOrders& orders) {
  if (use.end == Use::End::kNever || use.end == Use::End::kNotPlanned) return false;
  StackOrder& order = orders[use.object->stack];
  const uint32_t step = deletion_step(*plans.at(use.object->stack), *use.object->change);
  if (can_wait[step] && (order.first.empty() || !order.first[step])) {
    order.deletes_last = true;
    if (use.user != nullptr && use.user->stack != use.object->stack && plans.contains(use.user->stack))
      order.users.insert(use.user->stack);
    return true;
  }
  return use.end == Use::End::kRemoval &&
         move_to_front(*plans.at(use.user->stack), *use.user->change, orders[use.user->stack]);
}

}  // namespace

std::vector<bool> with_needs(const plan::ExecutionGraph& graph, std::vector<uint32_t> steps) {
  std::vector<bool> marked(graph.size());
  while (!steps.empty()) {
    const uint32_t step = steps.back();
    steps.pop_back();
    if (marked[step]) continue;
    marked[step] = true;
    steps.insert(steps.end(), graph.needs(step).begin(), graph.needs(step).end());
  }
  return marked;
}

std::vector<bool> final_deletions(const plan::Plan& plan) {
  std::vector<uint32_t> building;
  for (uint32_t step = 0; step < plan.graph.size(); ++step) {
    if (builds_something(plan, plan.graph.nodes()[step])) building.push_back(step);
  }
  std::vector<bool> steps = with_needs(plan.graph, std::move(building));
  steps.flip();
  return steps;
}

Ordering order_stacks(const Plans& plans, const std::vector<std::string>& stacks, const std::vector<Use>& uses) {
  Ordering ordering;
  // In this order, a deletion that moves to the front takes the deletions of its own users along.
  for (const std::string& stack : stacks) {
    if (!plans.contains(stack)) continue;
    const std::vector<bool> can_wait = final_deletions(*plans.at(stack));
    for (const Use& use : uses) {
      if (use.object->stack != stack || end_in_time(plans, use, can_wait, ordering.orders)) continue;
      ordering.conflicts.push_back(&use);
    }
  }
  return ordering;
}

}  // namespace terrace::cluster
