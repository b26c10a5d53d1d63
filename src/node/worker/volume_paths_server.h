// Tells the swarm leader which VOLUMEs a task's container has from its image, and which of them have files.
#pragma once

#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Any container can ask. It needs the whole ID, which only the swarm's managers know of another container.
Task<Page> serve_volume_paths(DockerEngine& docker, PageRequest asked);

}  // namespace terrace::node
