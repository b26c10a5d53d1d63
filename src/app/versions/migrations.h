// The migrations of a version, and what they need.
#pragma once

#include <string>
#include <vector>

#include "app/composition.h"

namespace terrace::inline app {

// Returns the migrations of a version. None comes before one that it depends on.
std::vector<std::string> migrations_of(const Composition& composition);

// Returns the services with their dependencies. A version from before 0.4.0 may have only the migrations' labels.
// Those then run one after the other, and all services that they don't need wait for them.
AppServices with_dependencies(const Composition& composition);

}  // namespace terrace::inline app
