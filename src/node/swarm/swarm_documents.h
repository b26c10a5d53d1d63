// What is stored of the swarm, as JSON text: the state in etcd, the record among an engine's data, and what a node says
// of itself in the registry.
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
// Each error says what is wrong with the text.
Result<SwarmState, std::string> parse_swarm_state(const std::string& text);
Result<SwarmRecord, std::string> parse_swarm_record(const std::string& text);

// Members of a node's document in the registry: "swarm", "swarm_node", "manager" and "leaving". Those that say nothing
// are left out.
void write_standing(const SwarmStanding& standing, nlohmann::json* document);
SwarmStanding read_standing(const nlohmann::json& document);

}  // namespace terrace::node
