// Compares a stack's second plan with the one that was approved.
#pragma once

#include <string>

#include "plan/plan.h"

namespace terrace::plan {

// Returns the first change of `now` that `approved` did not show: "aws_vpc.this" for another action, "aws_vpc.this
// (tags)" for another value, "output.vpc_id" for an output. Returns an empty string if there is none.
//
// A value that was unknown may become anything, and `now` may do less. Data sources and the attributes that `now` does
// not change are not compared, because AWS changes them by itself.
std::string unapproved(const Plan& approved, const Plan& now);

}  // namespace terrace::plan
