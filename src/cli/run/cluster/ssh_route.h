// How the system's ssh reaches a node: at its address, or through the cluster's Instance Connect Endpoint.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cluster/cluster_directory.h"

namespace terrace::cli {

inline constexpr const char* kSshUser = "core";

struct SshRoute {
  cluster::Node node;
  std::string host;   // ssh's destination
  Arguments options;  // the key and the tunnel
  bool is_tunnel = false;
};

// `wanted` is as for choose_node(). An empty `identity` is the cluster's key. In a lab, the error names another way to
// run `command`.
Result<SshRoute> find_ssh_route(Context& context, cluster::Directory& directory, const std::string& wanted,
                                std::string identity, const Arguments& command);

// Returns ssh's options that forward a port of 127.0.0.1 to `target`: "HOST:PORT", or the path of a Unix socket.
Arguments ssh_forward_options(int port, const std::string& target);
bool is_port(int number);

// Returns the node with this instance ID or address, or the oldest running node of this role. May be null.
const cluster::Node* choose_node(const std::vector<cluster::Group>& groups, const std::string& wanted);
std::string roles_of(const std::vector<cluster::Group>& groups);

}  // namespace terrace::cli
