// A service of the swarm, as GET /services lists it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "docker/task_spec.h"

namespace terrace::inline docker {

enum class ServiceMode : uint8_t { kReplicated, kGlobal, kReplicatedJob, kGlobalJob };
enum class UpdateOrder : uint8_t { kUnset, kStopFirst, kStartFirst };
// kRollback is Docker's own rollback, whether it has begun, is paused or has ended.
enum class UpdateState : uint8_t { kNone, kUpdating, kPaused, kCompleted, kRollback, kOther };

struct ServicePort {
  uint64_t target = 0;
  uint64_t published = 0;  // 0 lets Docker choose a free one
  std::string protocol = {};
  bool is_host_mode = false;
};

// How Docker updates a service, and how its last update went.
struct ServiceUpdate {
  UpdateOrder order = UpdateOrder::kUnset;
  Duration monitor{0};  // 0 is Docker's default
  UpdateState state = UpdateState::kNone;
  std::string message = {};
  std::optional<Duration> started = {};
  bool allows_failures = false;  // by failure_action: continue, or by max_failure_ratio

  // Returns whether no update is in progress or has failed.
  bool is_done() const { return state == UpdateState::kNone || state == UpdateState::kCompleted; }
};

struct Service {
  std::string id = {};
  std::string full_name = {};  // such as "shop_web"
  std::string app = {};        // its stack; empty for a run
  std::string name = {};       // in its stack
  Labels labels = {};
  ServiceMode mode = ServiceMode::kReplicated;
  uint64_t replicas = 0;     // of a replicated service
  uint64_t completions = 0;  // of a replicated job
  TaskSpec task = {};
  std::vector<ServicePort> ports = {};
  nlohmann::json spec = nlohmann::json::object();  // as Docker sent it, for updates
  TaskSpec previous_task = {};                     // before the last update
  bool keeps_tasks = false;                        // that update has not changed the task
  ServiceUpdate update = {};
  uint64_t version = 0;
  uint64_t job_iteration = 0;
  Duration created{0};  // both are wall times
  Duration updated{0};

  bool is_replicated() const { return mode == ServiceMode::kReplicated; }
  // Returns whether the service has one task on each node, also as a job.
  bool is_global() const { return mode == ServiceMode::kGlobal || mode == ServiceMode::kGlobalJob; }
  bool is_job() const { return mode == ServiceMode::kReplicatedJob || mode == ServiceMode::kGlobalJob; }
  // Returns the constraints, without those that hold the service with its volumes.
  std::vector<std::string> own_constraints() const;
  // Returns `task` as Docker sent it.
  const nlohmann::json& task_template() const;
  // Returns the path of a request that updates this version of the service.
  std::string update_path() const;
};

Service parse_service(const nlohmann::json& object);
std::vector<Service> parse_services(const nlohmann::json& list);
// Returns a service that has only what its spec says.
Service parse_service_spec(const nlohmann::json& spec);

// Returns whether rebalancing has added a replica, to move a task.
bool is_moving(const Service& service);
// Returns the replicas of a replicated service, apart from a move.
uint64_t chosen_replicas(const Service& service);

// Changes a service's spec so that Docker replaces its tasks, and places them again.
void force_update(nlohmann::json& spec);

}  // namespace terrace::inline docker
