// An operator's part of auto-repair: shows and pauses it, and replaces the failed nodes that it keeps.
#pragma once

#include <string>
#include "cluster/cluster_directory.h"
#include "cluster/edits/data_loss.h"
#include "cluster/health/health.h"

namespace terrace::cluster {

// The record of auto-repair, and the nodes that it is about.
struct RepairView {
  HealthFacts facts;
  RepairRecord record;

  // Returns null if the cluster has no such node.
  const Node* find(const std::string& id) const;
  // Returns whether etcd's recent report shows a quorum.
  bool etcd_works() const;
};
Result<RepairView> read_repairs(Directory& directory);

// `target` is an instance or kAllNodes. These don't take the cluster's lock: a pause must work at any time.
Status<> pause_autorepair(Directory& directory, const std::string& target, const std::string& why);
Status<> resume_autorepair(Directory& directory, const std::string& target);

Status<> replace_failed_node(Directory& directory, const std::string& id, Consent consent);

}  // namespace terrace::cluster
