// The part of a version that is deployed before the rest: its migrations, and the services that they depend on.
#pragma once

#include <string>
#include <vector>

#include "app/composition.h"

namespace terrace::inline app {

// Returns the migrations of a version in the order in which they run.
std::vector<std::string> migrations_of(const Composition& composition);

// Removes all services but the migrations and those that they depend on.
Composition only_for_migrations(Composition composition);

}  // namespace terrace::inline app
