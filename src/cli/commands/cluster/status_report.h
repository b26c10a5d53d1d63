// How a cluster is: its health, stacks, node groups and certificates. status shows it as text, as JSON and as a page.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/run_flags.h"
#include "cluster/health.h"
#include "cluster/prices.h"
#include "cluster/session_lock.h"

namespace terrace::cli {

using cluster::Condition;
using cluster::StackStatus;

// As programs read it, "in step", and with its counts as people do, "configuration changed (1 to add, ...)".
const char* name_of(Condition condition);
std::string sentence(const StackStatus& status);

// The configuration that a node of the group would fetch now.
struct NodeConfig {
  std::string version;  // as the nodes' own reports have it
  std::string modified;
  std::vector<std::string> outdated;  // nodes that a roll would replace, by id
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

  // Can it be said of every stack how it is?
  bool is_whole() const;
  // The nodes of a group that a roll would replace.
  std::size_t outdated_nodes(const cluster::Group& group) const;
  // "ami-0123 (40 days)".
  std::string image_text(const std::string& id, int64_t now_s) const;
};

// Of the named stacks, or of all. Nothing after an error was shown.
std::optional<ClusterStatus> read_status(Context& context, const RunFlags& flags, const Arguments& names);

}  // namespace terrace::cli
