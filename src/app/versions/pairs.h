// Reads and writes the labels, variables or sysctls of a service, which are a mapping, or a list of NAME=VALUE.
#pragma once

#include <algorithm>
#include <string>

#include <nlohmann/json.hpp>

namespace terrace::inline app {

inline bool has_pair(const nlohmann::json& pairs, const std::string& name) {
  if (!pairs.is_array()) return pairs.contains(name);
  return std::ranges::any_of(pairs, [&](const nlohmann::json& each) {
    return each.is_string() && (each.get<std::string>() + "=").starts_with(name + "=");
  });
}

inline void set_pair(nlohmann::json& pairs, const std::string& name, const std::string& value) {
  if (pairs.is_array()) pairs.push_back(name + "=" + value);
  if (pairs.is_object() || pairs.is_null()) pairs[name] = value;
}

}  // namespace terrace::inline app
