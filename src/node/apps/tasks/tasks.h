// The status of an application's services, derived from Docker's lists of services and tasks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "records/apps_report.h"

namespace terrace::node {

// Docker's responses to GET /services, /tasks and /nodes.
struct DockerView {
  nlohmann::json services = nlohmann::json::array();
  nlohmann::json tasks = nlohmann::json::array();
  nlohmann::json nodes = nlohmann::json::array();
  std::set<std::string> awaiting_causes = {};  // the ids of tasks whose nodes are about to tell why they exited
};

// Returns the labels of a service or a node.
const nlohmann::json& spec_labels(const nlohmann::json& object);

// Return the name of a service in its Compose file, its image, and the path of a request that updates it.
std::string name_in_stack(const nlohmann::json& service);
std::string image_of(const nlohmann::json& service);
std::string update_path(const nlohmann::json& service);

// Returns the EC2 instance of a swarm node, or an empty string until the node has its label.
std::string instance_of_node(const nlohmann::json& node);
std::map<std::string, std::string> instances_by_node(const nlohmann::json& nodes);

// Returns the services of each application, sorted by name. `now` is wall time.
std::map<std::string, std::vector<ServiceView>> applications_in(const DockerView& docker, Duration now);

// Returns the sorted instances with tasks that are running and are not being stopped.
std::vector<std::string> instances_with_tasks(const DockerView& docker);

// Returns the schedulable instances on which each global service that runs anywhere has started, if it is allowed
// there. Returns nullopt if no global service runs.
std::optional<std::set<std::string>> prepared_instances(const DockerView& docker);

}  // namespace terrace::node
