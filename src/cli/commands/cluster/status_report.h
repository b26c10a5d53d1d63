// Reads the status of a cluster: its health, stacks, node groups and certificates. `status` and `dashboard` show it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/run_flags.h"
#include "cluster/edits/prices.h"
#include "cluster/health/health.h"
#include "cluster/session_lock.h"

namespace terrace::cli {

using cluster::Condition;
using cluster::StackStatus;

// Returns the JSON value, such as "changed in the files".
const char* name_of(Condition condition);
// Returns the text for people, such as "configuration changed".
const char* condition_text(Condition condition);
// Returns that text with the counts: "configuration changed (1 to add, ...)".
std::string sentence(const StackStatus& status);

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
  cluster::HealthFacts facts;
  cluster::Verdict verdict;
  std::map<std::string, NodeConfig> configs;  // by role
  std::optional<cluster::SessionLock> session_lock;
  cluster::Costs costs;  // of the stacks that exist

  // Returns whether the status of every stack could be determined.
  bool is_complete() const;
  // Counts the nodes of a group that a roll would replace.
  std::size_t outdated_nodes(const cluster::Group& group) const;
  // Formats an image with its age: "ami-0123 (40 days)".
  std::string image_text(const std::string& id, int64_t now_s) const;
};

// Reads the status with the named stacks, or with all. Prints the error and returns nullopt on failure.
std::optional<ClusterStatus> read_status(Context& context, const RunFlags& flags, const Arguments& names);

}  // namespace terrace::cli
