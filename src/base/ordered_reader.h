// Parses JSON and keeps the order of members. The library's own parser is slow at this: it searches the object for each
// new member, and copies all members whenever the object grows.
#pragma once

#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace terrace {

// Parses `text`; the result is_discarded() if it is invalid. A duplicate name keeps its first position and its last
// value. For untrusted text use checked_json, which limits the depth.
nlohmann::ordered_json read_ordered_json(std::string_view text);

}  // namespace terrace
