// Orders a rollout by depends_on: a service is given to Docker once the services that it needs healthy are running.
#pragma once

#include <set>
#include <string>

#include "node/apps/compat/compose.h"

namespace terrace::node {

// Returns the services to deploy before the others: those of `changing` that another of them waits for, and what they
// depend on. Returns none if nothing has to wait.
std::set<std::string> next_wave(const Composition& composition, const std::set<std::string>& changing);

// Removes all other services.
Composition with_services(Composition composition, const std::set<std::string>& names);

}  // namespace terrace::node
