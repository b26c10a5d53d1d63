// Where tasks may run and what room nodes have, as Docker's scheduler judges it. What gives nodes work and what changes
// their number include it.
#pragma once

#include <cstdint>

#include <nlohmann/json.hpp>

namespace terrace::node {

// Whether the service's constraints let its tasks run on the node. What can't be judged counts as no.
bool allows(const nlohmann::json& service, const nlohmann::json& node);

// Whether the node takes tasks now.
bool is_open(const nlohmann::json& node);

// Whether Docker wants the task to run, or to be ready to.
bool takes_place(const nlohmann::json& task);

struct Room {
  int64_t cpu = 0;     // in billionths of a processor
  int64_t memory = 0;  // bytes
  bool holds(const Room& other) const { return cpu >= other.cpu && memory >= other.memory; }
  Room& operator-=(const Room& other) {
    cpu -= other.cpu;
    memory -= other.memory;
    return *this;
  }
};

// What a task of the service reserves, and what a node has in all.
Room reserved_by(const nlohmann::json& service);
Room size_of(const nlohmann::json& node);

bool has_host_ports(const nlohmann::json& service);

}  // namespace terrace::node
