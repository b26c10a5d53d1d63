// Orders a rollout by depends_on: a service is given to Docker once the services that it needs healthy are running.
#pragma once

#include <set>
#include <string>

#include "app/composition.h"

namespace terrace::inline app {

// Returns the services to deploy before the others: those of `changing` that another of them waits for, and what they
// depend on. Returns none if nothing has to wait.
std::set<std::string> next_wave(const Composition& composition, const std::set<std::string>& changing);

}  // namespace terrace::inline app
