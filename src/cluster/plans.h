// The plans of a run across stacks.
#pragma once

#include <map>
#include <string>

#include "plan/plan.h"

namespace terrace::cluster {

// By stack. A stack whose plan failed is left out.
using Plans = std::map<std::string, const plan::Plan*>;

// The arguments and attributes that differ, by name; secret ones are named, too.
std::vector<std::string> changed_attributes(const lang::Value& before, const lang::Value& after);

}  // namespace terrace::cluster
