// Docker's responses to GET /services, /tasks and /nodes, for tests that build and edit them.
#pragma once

#include "docker/docker_view.h"

namespace terrace::node {

struct DockerLists {
  nlohmann::json services = nlohmann::json::array();
  nlohmann::json tasks = nlohmann::json::array();
  nlohmann::json nodes = nlohmann::json::array();

  DockerView view() const { return parse_docker_view(services, tasks, nodes); }
};

}  // namespace terrace::node
