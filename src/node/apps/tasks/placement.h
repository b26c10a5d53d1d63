// Placement constraints and node resources, as Docker's scheduler evaluates them. Rebalancing and autoscaling use this.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include <nlohmann/json.hpp>

namespace terrace::node {

// Returns whether the node meets all constraints of a list. An unknown constraint is never met.
bool satisfies(const nlohmann::json& node, const nlohmann::json& constraints);
// Returns whether the service's constraints allow its tasks on the node.
bool allows(const nlohmann::json& service, const nlohmann::json& node);

// Returns whether the service has one task on each node, also as a job.
bool is_global(const nlohmann::json& service);

// Changes a service's Spec so that Docker replaces its tasks, and places them again.
void force_update(nlohmann::json& spec);

// Returns whether the swarm has a recent heartbeat of the node.
bool is_up(const nlohmann::json& node);
// Returns the IDs of the ready nodes in a response to GET /nodes.
std::set<std::string> ready_node_ids(const nlohmann::json& nodes);
// Returns whether the node is active and ready.
bool is_schedulable(const nlohmann::json& node);

// Returns the state that a task's node has last reported, such as "running".
std::string task_state(const nlohmann::json& task);
// Returns whether the task's container has ended without being told to.
bool has_exited(const nlohmann::json& task);
// Returns whether the task runs or is about to.
bool should_run(const nlohmann::json& task);

// The same, but a task that was told to stop counts until its node reports the end.
bool may_still_run(const nlohmann::json& task);

struct Resources {
  int64_t cpu = 0;     // in billionths of a CPU
  int64_t memory = 0;  // bytes
  bool holds(const Resources& other) const { return cpu >= other.cpu && memory >= other.memory; }
  Resources& operator-=(const Resources& other) {
    cpu -= other.cpu;
    memory -= other.memory;
    return *this;
  }
};

// Return the reservation of one task of the service, and the total resources of a node.
Resources reserved_by(const nlohmann::json& service);
Resources size_of(const nlohmann::json& node);

// Returns the ports that the service's tasks bind on their nodes, such as "8080/tcp".
std::set<std::string> host_ports(const nlohmann::json& service);
// Returns how many tasks of the service fit on one node, whatever its size.
uint64_t max_tasks_per_node(const nlohmann::json& service);

}  // namespace terrace::node
