// What the tasks and the nodes use. Each node measures its own, and the swarm leader's report has all of it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "records/storage/document.h"

namespace terrace::inline records {

struct TaskLoad {
  std::optional<uint64_t> millicores;    // nullopt until the second measurement
  uint64_t memory = 0;                   // in bytes, without the cache that the kernel can drop; 0 if it is unknown
  std::optional<uint64_t> written = {};  // bytes in its container, outside of volumes; nullopt until it is measured
  bool operator==(const TaskLoad&) const = default;
};

// In bytes.
struct Space {
  uint64_t used = 0;
  uint64_t size = 0;
  bool operator==(const Space&) const = default;
};

struct NodeLoad {
  Space memory;
  std::map<std::string, Space> disks;  // by label: "docker", "system"
  bool operator==(const NodeLoad&) const = default;
};

struct TaskUsage {
  std::string app;
  std::string task;  // "web.1"
  std::string instance;
  std::string state;                  // Docker's: "running"
  int64_t since = 0;                  // in that state; seconds since 1970
  uint64_t restarts = 0;              // the failed tasks of its slot that Docker still lists
  uint64_t memory_limit = 0;          // 0 for none
  std::optional<TaskLoad> load = {};  // nullopt if its node has not measured it
  bool operator==(const TaskUsage&) const = default;
};

struct NodeUsage {
  std::string instance;
  std::string role;
  bool is_up = false;
  std::optional<NodeLoad> load = {};  // nullopt if it is down, or has not reported
  bool operator==(const NodeUsage&) const = default;
};

struct Usage {
  std::vector<TaskUsage> tasks;  // by application and name
  std::vector<NodeUsage> nodes;  // by role and instance
  bool operator==(const Usage&) const = default;
};

void describe(Fields& fields, TaskLoad& load);
void describe(Fields& fields, NodeLoad& load);
void describe(Fields& fields, Usage& usage);

}  // namespace terrace::inline records
