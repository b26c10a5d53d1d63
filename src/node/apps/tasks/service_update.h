// Updates a service in place, with the registry login that it has.
#pragma once

#include <string>

#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Fails if the service has changed since it was read. `service` is read only before the request.
Task<Status<>> update_service(DockerEngine& docker, const nlohmann::json& service, nlohmann::json spec);

}  // namespace terrace::node
