#include "docker/swarm_node.h"

#include <cstdlib>

#include "docker/fields.h"

namespace terrace::inline docker {

SwarmNode parse_node(const nlohmann::json& object) {
  SwarmNode node;
  node.id = text_at(object, "ID");
  node.version = number_at(object_at(object, "Version"), "Index");
  node.spec = object_at(object, "Spec");
  node.labels = string_map_at(node.spec, "Labels");
  node.instance = label_text(node.labels, "instance");
  node.role = label_text(node.labels, "role");
  node.is_promoted = text_at(node.spec, "Role") == "manager";
  if (const std::string word = text_at(node.spec, "Availability"); word != "active")
    node.availability = word == "drain" ? SwarmNode::Availability::kDrain : SwarmNode::Availability::kPause;

  const nlohmann::json& status = object_at(object, "Status");
  const std::string state = text_at(status, "State");
  if (state == "ready") node.state = SwarmNode::State::kReady;
  if (state == "down") node.state = SwarmNode::State::kDown;
  node.address = text_at(status, "Addr");

  const nlohmann::json& description = object_at(object, "Description");
  node.size = parse_resources(object_at(description, "Resources"));
  node.hostname = text_at(description, "Hostname");
  node.os = text_at(object_at(description, "Platform"), "OS");
  node.architecture = text_at(object_at(description, "Platform"), "Architecture");
  node.engine_labels = string_map_at(object_at(description, "Engine"), "Labels");
  node.engine_version = std::strtoull(text_at(object_at(description, "Engine"), "EngineVersion").c_str(), nullptr, 10);

  const nlohmann::json& manager = object_at(object, "ManagerStatus");
  node.is_manager = !manager.empty();
  node.is_reachable = text_at(manager, "Reachability") == "reachable";
  node.is_leader = flag_at(manager, "Leader");
  const std::string address = text_at(manager, "Addr");
  node.manager_address = address.substr(0, address.rfind(':'));
  return node;
}

std::vector<SwarmNode> parse_nodes(const nlohmann::json& list) {
  return parse_each(list, parse_node);
}

}  // namespace terrace::inline docker
