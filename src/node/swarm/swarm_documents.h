// The swarm's stored JSON documents: its state in etcd, the record in an engine's data, and a node's status in the
// registry.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/result.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

inline constexpr const char* kSwarmKey = "terrace/swarm";                 // in etcd
inline constexpr const char* kSwarmRecord = "docker/terrace-swarm.json";  // below /var/lib

std::string to_text(const SwarmState& state);
std::string to_text(const SwarmRecord& record);
// An error describes why the text is invalid.
Result<SwarmState, std::string> parse_swarm_state(const std::string& text);
Result<SwarmRecord, std::string> parse_swarm_record(const std::string& text);

// Write and read the members "swarm", "swarm_node", "manager" and "leaving" of a node's registry entry. Unset members
// are omitted.
void write_swarm_status(const SwarmStatus& status, nlohmann::json* document);
SwarmStatus read_swarm_status(const nlohmann::json& document);

}  // namespace terrace::node
