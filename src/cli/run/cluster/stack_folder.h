// The guards for Terraform's commands in the folder of a cluster's stack.
#pragma once

#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/cluster_lock.h"
#include "stacks/own_states.h"

namespace terrace::cli {

// Returns false after printing an error if the working directory is a stack that shares its state with another one.
bool require_own_state(Context& context, stacks::StateCheck check);
// The same for all stacks, if the working directory is a cluster's.
bool require_own_states(Context& context);

// The guards of an apply in the folder of a cluster's stack. Elsewhere they allow everything. Each returns false if the
// apply must not go on; its error is then in `diagnostics`, or has been printed.
class StackGuard {
 public:
  explicit StackGuard(Context& context) : context_(context) {}

  // Honours the session lock, and refuses states that have moved.
  bool cluster_is_free();
  // Checks the plan as `up` does, asks before data is deleted, and takes the cluster's lock until release().
  bool approve(const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics);
  void release() { lock_.reset(); }

 private:
  Status<> check(const std::string& stack, const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics);

  Context& context_;
  std::optional<ClusterAccess> access_;
  std::optional<cluster::ClusterLock> lock_;
};

}  // namespace terrace::cli
