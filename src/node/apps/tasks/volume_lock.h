// Gives a local volume to one task at a time. Docker replaces the task of a silent node without waiting for it to stop,
// so the node would start the new task next to the old one when it returns. Docker's scheduler does wait for a
// host-mode port, until the node reports that the old task has stopped. So a service with data publishes a UDP port
// that nothing listens on: its lock.
#pragma once

#include <set>
#include <string>

#include "docker/service.h"

namespace terrace::node {

inline constexpr int kFirstLockPort = 61000;  // above Linux's ephemeral ports
inline constexpr int kLockPorts = 1000;

// Returns the port of the service's lock, or 0 if it has none.
int lock_of(const Service& service);

// Returns whether a port of a service is its lock.
bool is_lock(const Service& service, const ServicePort& port);

// Returns whether an agent before 0.4.0 has deployed the service, which has data, without deciding on a lock.
bool lacks_lock(const Service& service);

// Returns whether Docker leaves the tasks of `before` running without a host port that `after` has, such as its lock.
// It does not look at the ports if only the placement of the task has changed with them.
bool ignores_new_ports(const Service& before, const Service& after);

// Rewrites the scheduler's complaint about the lock's port, if `error` of the service has it.
std::string explain_lock(const Service& service, std::string error);

}  // namespace terrace::node
