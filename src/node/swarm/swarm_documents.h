// The swarm's JSON documents: its state, the record in an engine's data, and a node's status.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/result.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

inline constexpr const char* kSwarmKey = "terrace/swarm";                 // in etcd
inline constexpr const char* kSwarmRecord = "docker/terrace-swarm.json";  // below /var/lib
// The state in the bucket. Under this prefix, the policies of all released platforms let only etcd nodes write, and all
// nodes read.
inline constexpr const char* kSwarmObject = "etcd/certificates/swarm.json";
inline constexpr const char* kStateInEtcd = "{\"state\":\"etcd\"}\n";  // its content after old agents have returned

// Each node with containers serves its registry entry here, next to its metrics.
inline constexpr int kExporterPort = 9978;
inline constexpr const char* kSwarmStatusPath = "/swarm";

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
