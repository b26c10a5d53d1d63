// Updates a service in place, with the registry login that it has.
#pragma once

#include <string>

#include "docker/service.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Fails if the service has changed since it was read. `service` is read only before the request.
Task<Status<>> update_service(DockerEngine& docker, const Service& service, nlohmann::json spec);

}  // namespace terrace::node
