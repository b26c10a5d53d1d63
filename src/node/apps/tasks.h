// How the services of an application are, out of what Docker says of services and tasks.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"

namespace terrace::node {

enum class ServicePhase : uint8_t {
  kStarting,
  kRunning,
  kDone,    // ended by design
  kFailed,  // Docker has given up the update, or the task that was to run once
};
std::string to_string(ServicePhase phase);

struct ServiceView {
  std::string name;  // as in the Compose file
  std::string image;
  std::vector<std::string> ports;  // "5080 -> 5000/tcp"
  std::string version;             // of the application
  std::string deploy;              // the rendering that it was made from
  std::string alarm;               // of CloudWatch, which judges a new version; empty for none
  Duration watch{0};               // how long it does
  bool is_global = false;
  uint64_t wanted = 0;  // tasks
  uint64_t running = 0;
  ServicePhase phase = ServicePhase::kStarting;
  std::string why;                  // it is not running, in Docker's words
  std::vector<std::string> faults;  // of its tasks, the newest first: "web.1 on i-1, 2026-12-23T10:00:00Z: ..."
  bool operator==(const ServiceView&) const = default;
};

// What Docker answers to GET /services, /tasks and /nodes.
struct DockerView {
  nlohmann::json services = nlohmann::json::array();
  nlohmann::json tasks = nlohmann::json::array();
  nlohmann::json nodes = nlohmann::json::array();
};

// The EC2 instance of one of Docker's nodes; empty until it has its label.
std::string instance_of_node(const nlohmann::json& node);

// The services of each application, sorted by name. `now` is wall time.
std::map<std::string, std::vector<ServiceView>> applications_in(const DockerView& docker, Duration now);

// The instances on which tasks run and are to go on running, sorted.
std::vector<std::string> instances_with_tasks(const DockerView& docker);

}  // namespace terrace::node
