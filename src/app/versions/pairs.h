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

inline void erase_pair(nlohmann::json& pairs, const std::string& name) {
  if (pairs.is_object()) pairs.erase(name);
  if (!pairs.is_array()) return;
  std::erase_if(pairs.get_ref<nlohmann::json::array_t&>(),
                [&](const nlohmann::json& each) { return has_pair(nlohmann::json::array({each}), name); });
}

inline void set_pair(nlohmann::json& pairs, const std::string& name, const std::string& value) {
  if (pairs.is_array()) pairs.push_back(name + "=" + value);
  if (pairs.is_object() || pairs.is_null()) pairs[name] = value;
}

}  // namespace terrace::inline app
