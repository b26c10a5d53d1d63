// One service of a Compose file, made fit for Docker's swarm mode. node/apps/compose.cpp calls it for each.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "node/apps/files.h"
#include "node/apps/variables.h"

namespace terrace::node {

// A list of NAME=VALUE or a mapping, as a mapping. What is neither stays, for Docker to refuse.
nlohmann::json as_mapping(nlohmann::json value);

struct ServiceReading {
  const FileReader& read;
  const Variables& variables;
  std::vector<std::string>& warnings;
};

// Throws AppProblem for what can't work on a node.
void adapt_service(const std::string& name, nlohmann::json& service, const ServiceReading& reading);

}  // namespace terrace::node
