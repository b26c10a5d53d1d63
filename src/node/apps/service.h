// Adapts one service of a Compose file to Docker's swarm mode. node/apps/compose.cpp calls it for each service.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "node/apps/files.h"
#include "node/apps/variables.h"

namespace terrace::node {

// Converts a list of NAME=VALUE to a mapping. Any other value is returned unchanged, for Docker to validate.
nlohmann::json as_mapping(nlohmann::json value);

struct ServiceReading {
  const FileReader& read;
  const Variables& variables;
  std::vector<std::string>& warnings;
};

// Throws AppProblem for a setting that cannot work on a node.
void adapt_service(const std::string& name, nlohmann::json& service, const ServiceReading& reading);

}  // namespace terrace::node
