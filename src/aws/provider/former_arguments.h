// Arguments that hashicorp/aws has removed since version 3. Public modules still pass them.
#pragma once

#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "schema/schema.h"

namespace terrace::aws {

// Returns the removed arguments of a resource type or of "provider", or nullptr if there are none.
const std::vector<schema::FormerArgument>* former_arguments(std::string_view type);

// Rewrites the stored attributes of an object of an older schema version, where matching them by name is not enough.
void upgrade_attributes(std::string_view type, nlohmann::json& attributes);

}  // namespace terrace::aws
