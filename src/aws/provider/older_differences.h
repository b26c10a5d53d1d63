// Describes how the built-in provider differs from an older version of hashicorp/aws.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "lang/resource_mode.h"

namespace terrace::aws {

// Returns paragraphs that say what differs from `version` for these types, and what becomes of the state.
std::string differences_from(const std::array<int64_t, 3>& version,
                             const std::set<std::pair<lang::ResourceMode, std::string>>& types);

}  // namespace terrace::aws
