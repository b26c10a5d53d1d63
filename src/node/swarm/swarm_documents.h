// Where the swarm's documents (records/cluster/swarm.h) are, apart from the bucket.
#pragma once

#include "node/swarm/swarm.h"

namespace terrace::node {

inline constexpr const char* kSwarmKey = "terrace/swarm";                 // in etcd
inline constexpr const char* kSwarmRecord = "docker/terrace-swarm.json";  // below /var/lib

// Each node with containers serves its registry entry here, next to its metrics.
inline constexpr int kExporterPort = 9978;
inline constexpr const char* kSwarmStatusPath = "/swarm";

}  // namespace terrace::node
