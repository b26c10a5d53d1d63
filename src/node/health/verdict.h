// The verdict on a cluster's health: a pure function from observations to a list of problems. The swarm leader's
// messages use it, and cluster/health/health.h adds what only an operator sees.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/health/facts.h"

namespace terrace::node {

struct Problem {
  // Worst first.
  enum class Level : uint8_t {
    kCritical,  // the cluster or an application does not work
    kWarning,   // it works, but has lost a node or needs an operator soon
    kUnknown,   // something could not be read
    kNotice,    // needs no action for the cluster to stay healthy
  };

  Level level = Level::kCritical;
  HealthArea area = HealthArea::kEtcd;
  std::string code;     // stable, for scripts: "etcd_no_quorum"
  std::string summary;  // one sentence without its period
  std::string cause;
  std::string command;
  std::vector<std::string> nodes = {};  // the affected instances
  std::string app = {};                 // the affected application
};

// The code of the one problem that does not go away by waiting.
inline constexpr const char* kDataLost = "etcd_data_lost";

enum class HealthState : uint8_t { kHealthy, kDegraded, kCritical, kUnknown };

struct Verdict {
  std::vector<Problem> problems;     // worst first
  std::string observed;              // "etcd has 3 of 3 members healthy (reported 9 seconds ago). ..."
  bool covers_applications = false;  // not while etcd or the swarm is down
  bool etcd_works = false;           // it was seen to have a quorum

  void add(std::vector<Problem> more);  // keeps the order
  HealthState state() const;
  // Returns the exit code for monitors: 0 if healthy, 2 after a problem, 1 if unknown.
  int exit_code() const;
  // Returns the verdict on these areas alone.
  Verdict about(std::initializer_list<HealthArea> areas) const;
};

const char* to_string(Problem::Level level);  // "critical", "warning", "unknown", "notice"
const char* to_string(HealthState state);     // "healthy", "degraded", "critical", "unknown"

// Without `has_groups`, leaves out all that depends on the list of nodes.
Verdict judge_cluster(const ClusterFacts& facts, bool has_groups);

// The progress of a node since its launch.
enum class NodeStage : uint8_t {
  kLaunching,
  kTerminating,
  kFailed,  // stopped, or unhealthy according to its group
  kUnregistered,
  kUnreported,  // registered, but etcd's last report is too old to tell more
  kJoiningEtcd,
  kJoiningSwarm,
  kReady,
};
// Returns "launching", "in service, not registered" and so on.
const char* to_string(NodeStage stage);
// Returns whether etcd's report, and with it the registry, is recent.
bool has_recent_etcd_report(const ClusterFacts& facts);
// Returns the stage of each node, by its id.
std::map<std::string, NodeStage> node_stages(const ClusterFacts& facts);

}  // namespace terrace::node
