// Rows that the tables of several types include.
#pragma once

#include <string_view>

namespace terrace::aws {

// Uses the syntax of aws/provider/table.h.
extern const std::string_view kTableGroups;

}  // namespace terrace::aws
