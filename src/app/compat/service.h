// Adapts one service of a stored version to Docker's swarm mode, for app/compat/compose.cpp.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "app/compat/variables.h"
#include "compose/files.h"

namespace terrace::inline app {

struct ServiceReading {
  const FileReader& read;
  const Variables& variables;
  compose::Budget& budget;
};

// Throws AppProblem if the service cannot be read.
void adapt_service(const std::string& name, nlohmann::json& service, const ServiceReading& reading);

}  // namespace terrace::inline app
