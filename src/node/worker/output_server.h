// Serves the output of this node's runs to the swarm leader.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "node/apps/tasks/tickets.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/run_output.h"

namespace terrace::node {

// `root` is that of the node's file system.
Task<OutputPage> container_output(DockerEngine& docker, const Clock& clock, std::string root, OutputTicket ticket);

Task<Page> serve_output(DockerEngine& docker, const Clock& clock, std::string root, EtcdClient& etcd,
                        std::vector<std::string> endpoints, PageRequest asked);

}  // namespace terrace::node
