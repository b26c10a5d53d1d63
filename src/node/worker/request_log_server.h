// Serves the lines of this worker's proxy on public requests to the swarm leader.
#pragma once

#include <string>
#include <vector>

#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

Task<Page> serve_request_logs(DockerEngine& docker, EtcdClient& etcd, std::vector<std::string> endpoints,
                              std::string instance, PageRequest asked);

}  // namespace terrace::node
