// Reads the logs of a service or of a task through a manager.
#pragma once

#include <map>
#include <set>
#include <string>

#include "docker/swarm_node.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/logs.h"

namespace terrace::node {

inline constexpr const char* kTooManyLines = "it has too many lines";  // the error for a log over `max_bytes`

struct LogQuery {
  std::string service;                                 // its ID or name
  std::string task = {};                               // an ID; empty for all tasks
  uint64_t tail = 0;                                   // lines of each task
  std::string since = {};                              // in seconds since 1970
  size_t max_bytes = 0;                                // including Docker's prefix of each line
  std::string short_name = {};                         // for the lines of tasks that have no name
  std::map<std::string, std::string> task_names = {};  // by ID
};

// Docker can call a ready node "not available" for good, and still deliver its lines to a reader who follows. If that
// is one of `ready_nodes`, this follows for two seconds. Docker's error stays, because lines may still be missing.
Task<LogResponse> read_swarm_logs(DockerEngine& docker, LogQuery query, std::set<std::string> ready_nodes);

// Docker keeps old tasks of nodes that have left the swarm, and reports their logs as missing. Returns whether `error`
// has no other reason.
bool blames_only_former_nodes(const std::string& error, const std::vector<SwarmNode>& nodes);

}  // namespace terrace::node
