// The entries of a service's security_opt.
#pragma once

#include <optional>

#include <nlohmann/json.hpp>

namespace terrace::compose {

// Returns what an entry sets in the Privileges of Docker's API, or nullopt if terrace does not support it.
std::optional<nlohmann::json> privileges_of(const nlohmann::json& option);

}  // namespace terrace::compose
