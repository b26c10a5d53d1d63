// Placement constraints and node resources, as Docker's scheduler evaluates them. Rebalancing and autoscaling use this.
#pragma once

#include <cstdint>

#include <nlohmann/json.hpp>

namespace terrace::node {

// Returns whether the service's constraints allow its tasks on the node. An unknown constraint allows nothing.
bool allows(const nlohmann::json& service, const nlohmann::json& node);

// Returns whether the node is active and ready.
bool is_schedulable(const nlohmann::json& node);

// Returns whether the task's desired state is "running" or "ready".
bool should_run(const nlohmann::json& task);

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

bool has_host_ports(const nlohmann::json& service);

}  // namespace terrace::node
