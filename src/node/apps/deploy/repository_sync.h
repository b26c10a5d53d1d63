// Updates the desired state from the node's checkout of the applications repository. Runs on the swarm leader.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/stack_settings.h"
#include "base/file_system.h"
#include "node/apps/state/desired_state.h"
#include "node/runtime/settings.h"

namespace terrace::node {

class RepositorySync {
 public:
  // `checkout` is the symbolic link to the repository's current version.
  RepositorySync(FileSystem& files, const Clock& clock, DurableStore& store, DesiredState& desired,
                 std::string checkout, const Settings& settings, const StackSettings& stacks)
      : files_(files),
        clock_(clock),
        store_(store),
        desired_(desired),
        checkout_(std::move(checkout)),
        settings_(settings),
        stacks_(stacks) {}

  // Stores new versions and their desired state, when the checkout has changed and once a minute. In the first two
  // minutes of a term, only new applications are added.
  Task<Status<>> reconcile();
  // Returns sentences about the parts of the repository that are not deployed.
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  FileSystem& files_;
  const Clock& clock_;
  DurableStore& store_;
  DesiredState& desired_;
  std::string checkout_;
  const Settings& settings_;
  const StackSettings& stacks_;
  Duration leader_since_ = clock_.monotonic();  // both times are monotonic
  std::optional<Duration> synced_;
  std::string release_;  // the target of the link at that time
  std::vector<std::string> problems_;
};

}  // namespace terrace::node
