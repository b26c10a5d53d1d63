// Joins the problems that have one cause: a pure function.
#pragma once

#include <vector>

#include "cluster/health/health.h"

namespace terrace::cluster {

struct ProblemGroup {
  Problem cause;  // with the worst level of the group
  std::vector<Problem> effects;
};

// A failed node explains the other problems of that node, and those whose cause names it. Otherwise the worst problem
// of an application explains its other warnings. `problems` and the result have the worst first.
std::vector<ProblemGroup> group_problems(const std::vector<Problem>& problems);

}  // namespace terrace::cluster
