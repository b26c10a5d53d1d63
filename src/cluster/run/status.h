// Reads the status of a cluster: its health, stacks, node groups and certificates. `status` and `dashboard` show it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/edits/prices.h"
#include "cluster/health/health.h"
#include "cluster/run/run.h"
#include "cluster/session_lock.h"

namespace terrace::cluster {

// The configuration that a node of the group would fetch now.
struct NodeConfig {
  std::string version;  // in the form that nodes report
  std::string modified;
  std::vector<std::string> outdated;  // IDs of the nodes that a roll would replace
};

struct ClusterStatus {
  std::string cluster;
  std::string region;
  std::string account;
  std::string time;  // when it was read, RFC 3339
  HealthFacts facts;
  Verdict verdict;
  std::map<std::string, NodeConfig> configs;  // by role
  std::optional<SessionLock> session_lock;
  Costs costs;  // of the stacks that exist

  // Returns whether the status of every stack could be determined.
  bool is_complete() const;
  // Counts the nodes of a group that a roll would replace.
  std::size_t outdated_nodes(const Group& group) const;
};

// Plans the stacks that `run` has selected.
Result<ClusterStatus> read_status(Directory& directory, StacksRun& run);
// Leaves out what needs the cluster directory. The cluster must run containers.
Result<ClusterStatus> read_health_alone(Host& host, const Cluster& cluster);

}  // namespace terrace::cluster
