// Gives a local volume to one task at a time. Docker replaces the task of a silent node without waiting for it to stop,
// so the node would start the new task next to the old one when it returns. Docker's scheduler does wait for a
// host-mode port, until the node reports that the old task has stopped. So a service with data publishes a UDP port
// that nothing listens on: its lock.
#pragma once

#include <set>
#include <string>

#include <nlohmann/json.hpp>

namespace terrace::node {

// The label of a service with data: the port of its lock, or 0 if its tasks may share a node.
inline constexpr const char* kLockLabel = "terrace.lock";

inline constexpr int kFirstLockPort = 61000;  // above Linux's ephemeral ports
inline constexpr int kLockPorts = 1000;

// These take a service of Docker's list. The port is 0 if it has no lock.
int lock_of(const nlohmann::json& service);
std::set<std::string> data_volumes_of(const nlohmann::json& service);

// Returns whether an entry of a service's EndpointSpec.Ports is its lock.
bool is_lock(const nlohmann::json& service, const nlohmann::json& port);

// Returns whether an older agent has deployed the service, which has data, without deciding on a lock.
bool lacks_lock(const nlohmann::json& service);

// Rewrites the scheduler's complaint about the lock's port, if `error` of the service has it.
std::string explain_lock(const nlohmann::json& service, std::string error);

}  // namespace terrace::node
