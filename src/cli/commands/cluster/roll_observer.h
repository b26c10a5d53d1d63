// Reads the state of a role before each step of `terrace roll`: its group and configurations, etcd's voters, the
// registered machines, and the record of the previous roll.
#pragma once

#include <string>
#include <vector>

#include "aws/objects.h"
#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "cluster/nodes/launches.h"
#include "cluster/nodes/roll.h"

namespace terrace::cli {

class RollObserver {
 public:
  RollObserver(Context& context, ClusterAccess& access, std::string role)
      : context_(context), access_(access), role_(std::move(role)) {}

  // Reads the group and the reports on its nodes into `view`. A report that cannot be read is an error. If the role has
  // no group, the group in `view` has no name. Prints nothing; the command shows errors.
  Diagnostics refresh(cluster::RollView& view);
  // Leaves `record` unchanged if the bucket has none.
  Diagnostics read_record(cluster::RollRecord& record);
  Diagnostics write_record(const cluster::RollRecord& record);

  // Returns the launch settings of the group's next node.
  cluster::Launch launch(const cluster::RollView& view) const;
  const std::vector<cluster::Configuration>& configurations() const { return configurations_; }
  std::string bucket() const { return access_.bucket("cloudinit"); }

 private:
  using Object = Result<std::optional<aws::StoredObject>, aws::ApiError>;

  Object read(const std::string& key);
  Diagnostics read_group(const std::string& role, std::vector<cluster::Group>& groups);
  Diagnostics read_stages(cluster::RollView& view, std::vector<cluster::Group> groups);
  Diagnostics read_configured(cluster::RollView& view, const cluster::HealthFacts& facts);
  Diagnostics read_targets(cluster::RollView& view);
  Diagnostics read_applications(cluster::RollView& view);

  Context& context_;
  ClusterAccess& access_;
  std::string role_;
  std::vector<cluster::Configuration> configurations_;
  bool has_seen_report_ = false;
  std::map<std::string, uint64_t> tasks_before_;  // each application's running tasks at the first poll
};

}  // namespace terrace::cli
