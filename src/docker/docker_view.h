// The swarm's services, tasks and nodes, as one pass of the leader sees them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "docker/service.h"
#include "docker/swarm_node.h"
#include "docker/swarm_task.h"

namespace terrace::inline docker {

struct DockerView {
  std::vector<Service> services = {};
  std::vector<SwarmTask> tasks = {};
  std::vector<SwarmNode> nodes = {};
  std::set<std::string> awaiting_causes = {};  // the ids of tasks whose nodes are about to tell why they exited
};

// Reads the responses to GET /services, /tasks and /nodes.
DockerView parse_docker_view(const nlohmann::json& services, const nlohmann::json& tasks, const nlohmann::json& nodes);

// Returns the instance of each node that has one, by the node's id.
std::map<std::string, std::string> instances_by_node(const std::vector<SwarmNode>& nodes);
std::set<std::string> ready_node_ids(const std::vector<SwarmNode>& nodes);

}  // namespace terrace::inline docker
