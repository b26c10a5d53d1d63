// The services with the label terrace.https: their routes, and how they leave a node without losing a request. These
// are pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/tasks/tasks.h"
#include "node/proxy/routes.h"

namespace terrace::node {

// Returns the routes of Docker's services. If two applications have a host, the one with the older service keeps it.
Routes routes_of(const std::vector<Service>& services);

// Adds a route without a service for each host of a record that no application has. Crawlers take a 404 as final.
void add_lost_routes(const AppRecords& records, Routes& routes);

// Returns the routes that a change of version has left without a service. A renamed service with a volume or a
// published port is removed before its successor is created.
std::set<std::string> vacant_routes(const AppRecords& records, const std::vector<Service>& services);

// Keeps these routes as they were announced, with their guards, if their services are gone.
void keep_vacant_routes(const std::set<std::string>& vacant, const Routes& announced,
                        const std::vector<Service>& services, Routes& routes);

// Returns the routes of these applications whose tasks stop before their successors start.
std::set<std::string> held_routes(const std::vector<Service>& services, const std::set<std::string>& apps);

// Returns whether a forced update of a service in Docker starts new tasks first, and leaves no data behind.
bool restarts_unnoticed(const Service& service);

// A drain stops tasks at once. So a leaving node that has all tasks of a public service is only paused, until a forced
// update has started one of them elsewhere.
struct HandoverStep {
  std::set<std::string> paused;  // ids of the leaving nodes that must not be drained yet
  std::vector<Service> moved;    // the services that need a forced update now
};
// `leaving` has the ids of the nodes that are leaving and not drained. `now` is wall time.
HandoverStep next_handover_step(const DockerView& docker, const std::set<std::string>& leaving, Duration now);

}  // namespace terrace::node
