#include "docker/docker_view.h"

namespace terrace::inline docker {

DockerView parse_docker_view(const nlohmann::json& services, const nlohmann::json& tasks, const nlohmann::json& nodes) {
  return {parse_services(services), parse_tasks(tasks), parse_nodes(nodes)};
}

std::map<std::string, std::string> instances_by_node(const std::vector<SwarmNode>& nodes) {
  std::map<std::string, std::string> instances;
  for (const SwarmNode& node : nodes) {
    if (!node.instance.empty()) instances[node.id] = node.instance;
  }
  return instances;
}

std::set<std::string> ready_node_ids(const std::vector<SwarmNode>& nodes) {
  std::set<std::string> ids;
  for (const SwarmNode& node : nodes) {
    if (node.is_up()) ids.insert(node.id);
  }
  return ids;
}

}  // namespace terrace::inline docker
