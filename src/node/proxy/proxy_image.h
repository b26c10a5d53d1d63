// Runs the proxy's containers, also if the first registry of its image is down.
#pragma once

#include <string>
#include <vector>

#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Runs a `docker run` of `image`. If that fails and the node lacks the image, it pulls the image from its second
// source, and runs the command again. The error is that of the last `docker run`.
Task<Result<std::string, DockerError>> run_from_either_source(DockerEngine& docker, std::string image,
                                                              std::vector<std::string> command, Duration timeout);

}  // namespace terrace::node
