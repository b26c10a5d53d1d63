// Recognizes unset attributes.
#pragma once

#include <nlohmann/json_fwd.hpp>

namespace terrace::aws {

// Returns true for null, "", 0, false and empty collections. Most resource types treat all of these as unset.
bool is_unset(const nlohmann::json& value);

}  // namespace terrace::aws
