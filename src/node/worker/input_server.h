// Stores the input of this node's runs, as the swarm leader asks for it.
#pragma once

#include <string>
#include <vector>

#include "base/loop.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// The response is an InputAnswer.
Task<Page> serve_input(DockerEngine& docker, Network& network, EtcdClient& etcd, std::vector<std::string> endpoints,
                       PageRequest asked);

// Docker deletes the volume of an input with its container. But a data disk can outlive both its node and that
// container. This deletes such volumes from time to time, and never ends.
Task<void> prune_input_volumes(Loop& loop, DockerEngine& docker);

}  // namespace terrace::node
