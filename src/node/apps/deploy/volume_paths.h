// Asks a node for the VOLUMEs and the HEALTHCHECK that a container has from its image. A registry does not tell
// whether those have files, and the managers have no room for the applications' images.
#pragma once

#include <optional>
#include <string>

#include "base/network.h"
#include "docker/docker_view.h"
#include "node/apps/tasks/tickets.h"

namespace terrace::node {

// Returns nullopt if the node has the agent of 0.4.0, which can't tell.
Task<Result<std::optional<ContainerVolumes>>> ask_volume_paths(Network& network, SwarmNode node, std::string container);

}  // namespace terrace::node
