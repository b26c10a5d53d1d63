// Placement constraints and host ports, as Docker's scheduler evaluates them. Rebalancing and autoscaling use this.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "docker/docker_view.h"

namespace terrace::inline docker {

// Returns whether the node meets all constraints of a list. An unknown constraint is never met.
bool satisfies(const SwarmNode& node, const std::vector<std::string>& constraints);
// Returns whether the service's constraints allow its tasks on the node.
bool allows(const Service& service, const SwarmNode& node);

// Returns the ports that the service's tasks bind on their nodes, such as "8080/tcp".
std::set<std::string> host_ports(const Service& service);
// Returns how many tasks of the service fit on one node, whatever its size.
uint64_t max_tasks_per_node(const Service& service);

}  // namespace terrace::inline docker
