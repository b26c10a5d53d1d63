// The services with the label terrace.https: their routes, which hosts an application may take, and how they leave a
// node without losing a request. These are pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/compat/compose.h"
#include "node/apps/tasks/tasks.h"
#include "node/proxy/routes.h"
#include "records/settings.h"

namespace terrace::node {

// Returns the routes of Docker's services. If two applications have a host, the one with the older service keeps it.
Routes routes_of(const std::vector<Service>& services);

// Returns whether a forced update of a service in Docker starts new tasks first, and leaves no data behind.
bool restarts_unnoticed(const Service& service);

bool has_public_services(const Composition& composition);

// Returns whether it has a path, a redirect or a timeout, which older agents don't know.
bool has_route_options(const Composition& composition);

// Fails if a host of `composition` is outside the certificate, if a timeout is over the load balancer's, or if it
// publishes a port of the proxies.
Status<AppProblem> check_certificate(const Composition& composition, const HttpsSettings& https);
// Fails if another application has a host of `composition`. `owners` has the application of each host.
Status<AppProblem> check_hosts_are_free(const std::string& app, const Composition& composition,
                                        const std::map<std::string, std::string>& owners);

// A drain stops tasks at once. So a leaving node that has all tasks of a public service is only paused, until a forced
// update has started one of them elsewhere.
struct HandoverStep {
  std::set<std::string> paused;  // ids of the leaving nodes that must not be drained yet
  std::vector<Service> moved;    // the services that need a forced update now
};
// `leaving` has the ids of the nodes that are leaving and not drained. `now` is wall time.
HandoverStep next_handover_step(const DockerView& docker, const std::set<std::string>& leaving, Duration now);

}  // namespace terrace::node
