// Decides which services of a deploy get a lock (node/apps/tasks/volume_lock.h), and on which port.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "app/composition.h"
#include "docker/docker_view.h"

namespace terrace::node {

// Returns whether a Compose service with data can have a lock. `nodes` is the number of nodes that it may run on.
bool can_lock(const AppService& service, uint64_t replicas, uint64_t nodes);

// Returns a port for each service of `locked`, which has their volumes by name. `written` are the services of their
// version, and `services` is Docker's list. A service keeps its port, because Docker restarts the tasks for a new one.
std::map<std::string, int> lock_ports(const std::string& app, const AppServices& written,
                                      const std::map<std::string, std::set<std::string>>& locked,
                                      const std::vector<Service>& services);

}  // namespace terrace::node
