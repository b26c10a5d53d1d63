// Merges normalized documents by the rules of the Compose specification, for override files, `extends` and `include`.
#pragma once

#include <nlohmann/json.hpp>

#include "compose/keys.h"

namespace terrace::compose {

// Merges the mapping `over` into `base`. `key` describes both. Lists are appended.
void merge_mapping(const Key& key, nlohmann::json& base, nlohmann::json over);

// Removes from `base` what a later document tags with !reset or !override. `reset` is YamlDocument::reset.
void apply_reset(nlohmann::json& base, const nlohmann::json& reset);

// Removes a member, and returns it, or null.
nlohmann::json take_member(nlohmann::json& object, const char* name);

// Leaves one entry in each list for each port, mount target and so on: the last one, at the position of the first.
void remove_overridden(const Key& key, nlohmann::json& mapping);

}  // namespace terrace::compose
