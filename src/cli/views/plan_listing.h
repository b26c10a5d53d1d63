// A plan in a line an object: what up and down ask about, and what status says of a stack.
#pragma once

#include <string>
#include <vector>

#include "plan/plan.h"

namespace terrace::cli {

// "  + aws_vpc.this", "  ~ aws_subnet.b  (tags)", "-/+ aws_instance.c  (forced by ami)"; no-ops are left out.
std::string plan_listing(const plan::Plan& plan, bool color);

// What an update changes, or why an object is replaced; empty for the rest.
std::string change_remark(const plan::Plan& plan, const plan::ResourceChange& change);

}  // namespace terrace::cli
