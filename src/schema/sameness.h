// Differences that are not changes. For types with TypeSchema::empty_is_null, null equals "", 0, false and an empty
// collection. Providers use this to plan, and the planner to detect drift.
#pragma once

#include "lang/value.h"

namespace terrace::schema {

// Returns true for null and its equivalents, and for an object whose members are all empty.
bool is_empty(const lang::Value& value);

// Returns `after`, with the value of `before` wherever both are empty. The result is identical to `before` if nothing
// changed. Set elements are matched by the same rule.
lang::Value as_before(const lang::Value& before, const lang::Value& after);

}  // namespace terrace::schema
