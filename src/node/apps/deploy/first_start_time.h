// Chooses the services that get time to fill a new volume. A swarm stops a task that is not healthy soon enough, and
// Compose does not. The time is part of a task's spec, so a service keeps it until its tasks change anyway.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/versions/defaults.h"

namespace terrace::node {

// Returns AppVersion::first_starts for `next`. The other arguments are those of choose_defaults().
std::set<std::string> first_starts_of(const std::string& app, const AppVersion& next, const Composition& composition,
                                      const std::map<std::string, const ReadVersion*>& running);

}  // namespace terrace::node
