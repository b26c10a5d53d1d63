// A task of the swarm, as GET /tasks lists it.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "docker/task_spec.h"

namespace terrace::inline docker {

// The states are in Docker's order: a task only moves on to later ones.
enum class TaskState : uint8_t {
  kUnknown,
  kNew,
  kAllocated,
  kPending,
  kAssigned,
  kAccepted,
  kPreparing,
  kReady,
  kStarting,
  kRunning,
  kComplete,
  kShutdown,
  kFailed,
  kRejected,
  kRemove,
  kOrphaned
};

// Returns Docker's word, such as "running".
const char* state_word(TaskState state);

// Who has ended a task, as its node tells.
enum class Ender : uint8_t {
  kNotTold,
  kItself,
  kDocker,  // or its node
  kUnsure,  // its node can't tell
};

struct TaskAddress {
  std::string network = {};  // its name
  std::string address = {};  // without the prefix length
};

struct SwarmTask {
  std::string id = {};
  std::string service_id = {};
  std::string node_id = {};               // empty until it is placed
  uint64_t slot = 0;                      // 0 in a global service
  TaskState state = TaskState::kUnknown;  // as its node has last reported
  TaskState desired = TaskState::kUnknown;
  Duration created{0};  // wall time
  std::string container_id = {};
  TaskSpec spec = {};
  Duration status_time{0};  // wall time
  Duration updated{0};      // wall time, when a manager last stored it
  std::string error = {};
  uint64_t exit_code = 0;
  uint64_t job_iteration = 0;
  std::vector<TaskAddress> addresses = {};
  // Docker does not list the rest. The leader adds it from the report of the task's node.
  Ender ender = Ender::kNotTold;
  bool is_ended_by_reboot = false;  // it was still running when its node went down
  std::set<int> open_ports = {};
  bool is_ready = false;         // its image has a health check, or exposes one of those ports
  std::string closed_port = {};  // why a proxy can't connect
  Duration first_check{0};       // from its start to its first health check, if that is long

  // Returns whether the task runs or is about to.
  bool should_run() const;
  // The same, but a task that was told to stop counts until its node reports the end.
  bool may_still_run() const;
  // Returns whether the task runs, and is not being stopped.
  bool is_running() const { return should_run() && state == TaskState::kRunning; }
  // Returns whether the task's container has ended without being told to.
  bool has_exited() const { return state == TaskState::kFailed || state == TaskState::kComplete; }
};

SwarmTask parse_task(const nlohmann::json& object);
std::vector<SwarmTask> parse_tasks(const nlohmann::json& list);

}  // namespace terrace::inline docker
