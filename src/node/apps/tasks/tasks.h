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

namespace terrace::node {

inline constexpr Duration kRunTimeout = std::chrono::hours(1);  // unless the service has its own

enum class ServicePhase : uint8_t {
  kStarting,
  kRunning,
  kDone,    // a job or a one-off service has completed
  kFailed,  // Docker aborted the update, or will not start a task again
  kIdle,    // a migration or a scheduled service: only its runs have tasks
};
std::string to_string(ServicePhase phase);

// A task is named as its container is, but without the application: SERVICE.SLOT.ID, or SERVICE.NODE.ID if it is
// global.
inline std::string service_of_task(const std::string& name) {
  return name.substr(0, name.find('.'));
}

// The times of the last three crashes of one replica.
struct CrashLoop {
  Duration first{0};
  Duration last{0};
  bool has_started = true;  // false if the last task was rejected, as without its image
  bool operator==(const CrashLoop&) const = default;
};

struct ServiceView {
  std::string name;  // as in the Compose file
  std::string image;
  std::optional<std::string> digest;  // empty if the image is not pinned; nullopt in the reports of older agents
  std::vector<std::string> ports;     // "5080 -> 5000/tcp"
  std::vector<std::string> hosts;     // its public names
  std::string version;                // of the application
  std::string deploy;                 // id of the rendering that created it
  std::string alarm;                  // CloudWatch alarm that can fail a rollout; may be empty
  Duration watch{0};                  // how long that alarm is watched
  std::string schedule;               // a cron line; may be empty
  Duration timeout{0};                // of its runs
  std::map<std::string, std::string> containers;  // a running one on each instance
  bool is_global = false;
  bool has_ended_tasks = false;  // by design; any update of the service would run them again
  uint64_t desired = 0;          // tasks
  uint64_t running = 0;
  ServicePhase phase = ServicePhase::kStarting;
  std::string why;                  // Docker's reason why it is not running
  std::vector<std::string> errors;  // of its tasks, the newest first: "web.1 on i-1, 2026-12-23T10:00:00Z: ..."
  std::string failed_task;          // the newest of this version that has exited, while the service does not run
  std::string volume_loss;          // a sentence, if a task runs without the data that it had
  std::map<std::string, std::string> warnings;  // sentences by code, about what the counts of tasks do not show
  // The report leaves out the rest.
  std::optional<CrashLoop> crash_loop;  // the latest, however old
  std::string last_error;               // of a task of this version
  Duration started{0};                  // when its newest running task did
  bool has_health_check = false;
  bool operator==(const ServiceView&) const = default;
};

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
