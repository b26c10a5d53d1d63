// What a task runs, and where it may: a task's Spec, or a service's TaskTemplate.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "docker/labels.h"

namespace terrace::inline docker {

inline constexpr size_t kMaxVolumeNameBytes = 100;                     // TaskSpec::volumes cuts longer names
inline constexpr Duration kUsualStopGrace = std::chrono::seconds(10);  // Docker's default
inline constexpr std::chrono::seconds kUsualCheckTime{30};  // Docker's interval and timeout of a health check

// Each worker has the program src/probe.cpp in this folder. A task that needs it mounts the folder, read-only.
inline constexpr const char* kProbeFolder = "/var/lib/terrace/probe";
inline constexpr const char* kProbeMount = "/.terrace";
inline constexpr const char* kProbeProgram = "/.terrace/probe";

struct Resources {
  int64_t cpu = 0;     // in billionths of a CPU
  int64_t memory = 0;  // bytes

  bool holds(const Resources& other) const { return cpu >= other.cpu && memory >= other.memory; }
  Resources& operator-=(const Resources& other) {
    cpu -= other.cpu;
    memory -= other.memory;
    return *this;
  }
};

struct Mount {
  enum Type : uint8_t { kBind, kVolume, kOther };

  Type type = kBind;
  std::string source = {};  // empty for a volume without a name
  std::string target = {};
  bool is_read_only = false;
  bool holds_data = false;  // a local volume or a writable folder on a disk, except in a run on data
  Labels labels = {};       // of the volume
  nlohmann::json volume_options = nlohmann::json::object();  // as Docker sent them
  std::string folder = {};                                   // of the node: a bind mount's, or that of `o: bind`
};

enum class RestartCondition : uint8_t { kAny, kOnFailure, kNone };

struct TaskSpec {
  std::string image = {};
  Labels labels = {};                  // of the container
  std::vector<Mount> mounts = {};      // without the probe's
  std::set<std::string> volumes = {};  // the source, or else the target, of each mount that holds data
  std::vector<std::string> constraints = {};
  Resources reserved = {};
  uint64_t max_replicas = 0;  // on one node; 0 is no limit
  uint64_t memory_limit = 0;  // bytes
  std::vector<std::string> command = {};
  std::vector<std::string> arguments = {};
  std::vector<std::string> environment = {};
  std::set<std::string> secrets = {};   // names
  std::set<std::string> configs = {};   // names
  std::set<std::string> networks = {};  // ids
  RestartCondition restart = RestartCondition::kAny;
  uint64_t max_attempts = 0;  // of restarts; 0 is no limit
  bool has_restart_policy = false;
  bool has_container = false;
  bool has_health_check = false;
  bool has_probe = false;  // as that check
  Duration stop_grace = kUsualStopGrace;
  std::string alias = {};  // its service's name in the stack, if it has a network
};

Resources parse_resources(const nlohmann::json& resources);
TaskSpec parse_task_spec(const nlohmann::json& object);

}  // namespace terrace::inline docker
