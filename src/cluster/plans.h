// The plans of a run across stacks.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "plan/plan.h"

namespace terrace::cluster {

// By stack. A stack whose plan failed is left out.
using Plans = std::map<std::string, const plan::Plan*>;

template <typename Predicate>
bool any_change(const Plans& plans, Predicate predicate) {
  return std::ranges::any_of(plans, [&](const auto& named) {
    const plan::Plan& plan = *named.second;
    return std::ranges::any_of(plan.changes, [&](const plan::ResourceChange& one) { return predicate(plan, one); });
  });
}

// The arguments and attributes that differ, by name; secret ones are named, too.
std::vector<std::string> changed_attributes(const lang::Value& before, const lang::Value& after);

}  // namespace terrace::cluster
