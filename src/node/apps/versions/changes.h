// Changes between two versions that Docker would ignore, or reject halfway through a deploy.
#pragma once

#include <string>

#include "node/apps/compat/compose.h"

namespace terrace::node {

// Fails if `next` changes a network, a volume or the mode of a service that `running` has.
Status<AppProblem> check_change(const std::string& app, const Composition& running, const Composition& next);

// Returns the name in Docker of a network or volume with this key and definition.
std::string docker_name(const std::string& app, const std::string& key, const nlohmann::json& definition);

}  // namespace terrace::node
