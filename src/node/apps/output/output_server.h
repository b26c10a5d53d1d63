// Serves the output of this node's runs to the swarm leader. Any container can reach the node's port, but not etcd. So
// the leader stores what it asks for in etcd, under a random name.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"
#include "records/run_output.h"

namespace terrace::node {

inline constexpr const char* kOutputPath = "/output";
inline constexpr const char* kOutputTickets = "terrace/output-requests/";  // in etcd, followed by the name

struct OutputTicket {
  std::string container;
  uint64_t position = 0;
};
void describe(Fields& fields, OutputTicket& ticket);

// `root` is that of the node's file system.
Task<OutputPage> container_output(DockerEngine& docker, const Clock& clock, std::string root, OutputTicket ticket);

Task<Page> serve_output(DockerEngine& docker, const Clock& clock, std::string root, EtcdClient& etcd,
                        std::vector<std::string> endpoints, PageRequest asked);

}  // namespace terrace::node
