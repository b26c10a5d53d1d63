// Implements a resource's ignore_changes, for the planner and for apply.
#pragma once

#include <vector>

#include "lang/path.h"
#include "plan/desired.h"
#include "schema/schema.h"

namespace terrace::plan {

// Copies the ignored values from `prior` into `config`, and their marks into `marks`, so that secrets stay sensitive.
void ignore_changes(const DesiredResource& desired, const schema::Block& block, const lang::Value& prior,
                    const std::vector<lang::PathMarks>& prior_marks, lang::Value& config,
                    std::vector<lang::PathMarks>& marks);

}  // namespace terrace::plan
