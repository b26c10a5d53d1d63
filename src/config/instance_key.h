// The key that distinguishes the instances of a resource or module, in configurations and in states.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

namespace terrace::config {

// No key, a number (count) or a string (for_each).
using InstanceKey = std::variant<std::monostate, int64_t, std::string>;

inline constexpr int64_t kMaxInstances = 1'000'000;  // the limit of `count`

// Returns `[0]`, `["name"]` or an empty string.
std::string key_text(const InstanceKey& key);

}  // namespace terrace::config
