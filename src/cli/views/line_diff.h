// The differences of two texts as patches show them.
#pragma once

#include <string>
#include <string_view>

namespace terrace::cli {

// The differences as diff -u writes them, with three lines of context; empty where there are none. `color` makes what
// goes red and what comes green.
std::string unified_diff(std::string_view old_name, std::string_view new_name, std::string_view before,
                         std::string_view after, bool color);

}  // namespace terrace::cli
