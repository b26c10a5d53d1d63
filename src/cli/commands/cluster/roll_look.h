// What `terrace roll` sees of a role before each step: its group, its configurations, etcd's voters, the machines that
// registered, and the note of the roll before.
#pragma once

#include <string>
#include <vector>

#include "aws/objects.h"
#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "cluster/launches.h"
#include "cluster/roll.h"

namespace terrace::cli {

class RollLook {
 public:
  RollLook(Context& context, ClusterAccess& access, std::string role)
      : context_(context), access_(access), role_(std::move(role)) {}

  // Each gives false after an error was shown.
  bool look(cluster::RollView& view);
  bool read_note(cluster::RollNote& note);
  bool write_note(const cluster::RollNote& note);

  // What the group's next node is launched from.
  cluster::Launch launch(const cluster::RollView& view) const;
  const std::vector<cluster::Configuration>& configurations() const { return configurations_; }
  // Why nobody counts as a voter; empty where etcd speaks.
  const std::string& etcd_silent() const { return etcd_silent_; }
  std::string bucket() const { return access_.bucket("cloudinit"); }

 private:
  using Object = Result<std::optional<aws::StoredObject>, aws::ApiError>;

  Object read(const std::string& key);
  bool look_at_etcd(cluster::RollView& view);
  bool look_at_registry(cluster::RollView& view);
  bool look_at_applications(cluster::RollView& view);

  Context& context_;
  ClusterAccess& access_;
  std::string role_;
  std::vector<cluster::Configuration> configurations_;
  std::string etcd_silent_;
  std::map<std::string, uint64_t> tasks_before_;  // that ran of each application when it was first seen
};

}  // namespace terrace::cli
