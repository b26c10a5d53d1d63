// Reads the lists and maps of Docker's API and of Compose files.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/json_fields.h"

namespace terrace::inline docker {

// Returns the strings of a list.
inline std::vector<std::string> strings_at(const nlohmann::json& object, const char* key) {
  std::vector<std::string> strings;
  for (const nlohmann::json& each : list_at(object, key)) {
    if (each.is_string()) strings.push_back(each.get<std::string>());
  }
  return strings;
}

// Returns the members of an object that are strings.
inline std::map<std::string, std::string> string_map_at(const nlohmann::json& object, const char* key) {
  std::map<std::string, std::string> strings;
  for (const auto& [name, value] : object_at(object, key).items()) {
    if (value.is_string()) strings[name] = value.get<std::string>();
  }
  return strings;
}

template <typename T>
std::vector<T> parse_each(const nlohmann::json& list, T (*parse)(const nlohmann::json&)) {
  std::vector<T> parsed;
  parsed.reserve(list.size());
  for (const nlohmann::json& each : list) parsed.push_back(parse(each));
  return parsed;
}

}  // namespace terrace::inline docker
