// The settings with which a service runs in a swarm as it does under Compose: its own names, a TCP keepalive, and when
// it may end. Each would replace the service's tasks. So the swarm leader decides once for each version which services
// get them, and stores that in the version: those that are new, that change anyway, or that have them already.
#pragma once

#include <map>
#include <string>

#include "app/composition.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

// What a service's own names resolve to in its tasks.
// A connection to it stays in the container, and a program that listens on it is reached from outside.
inline constexpr const char* kOwnAddress = "0.0.0.0";

struct ReadVersion {
  AppVersion version;
  Composition composition;
};

// Returns whether Docker would leave the tasks of a service that goes from `before` to `next`.
bool has_same_task(const ReadVersion& before, const AppVersion& next, const Composition& composition,
                   const std::string& name);

// Sets `defaults`, `ending` and `without_syn_cookies` of `next`, which has its images, and the `start_checks` of the
// services that don't change. `running` has the version of each service that the application has now.
void choose_defaults(AppVersion& next, const Composition& composition,
                     const std::map<std::string, const ReadVersion*>& running);

void apply_defaults(const std::string& app, const AppVersion& version, Composition& composition);

// Adds only the entries of extra_hosts and the times of public services' health checks, to all services.
Composition with_shown_defaults(const std::string& app, Composition composition);

}  // namespace terrace::inline app
