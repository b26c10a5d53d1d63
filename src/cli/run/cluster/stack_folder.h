// The guards for Terraform's commands in the folder of a cluster's stack.
#pragma once

#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/cluster_lock.h"
#include "cluster/edits/data_loss.h"
#include "stacks/own_states.h"

namespace terrace::cli {

// Returns false after printing an error if the working directory is a stack that shares its state with another one.
bool require_own_state(Context& context, stacks::StateCheck check);
// The same for all stacks, if the working directory is a cluster's.
bool require_own_states(Context& context);

// The guards of a command in the folder of a cluster's stack. Elsewhere they allow everything. Each returns false if
// the command must not go on; its error is then in `diagnostics`, or has been printed.
class StackGuard {
 public:
  // `command` is what the lock shows to others: "state rm".
  StackGuard(Context& context, std::string command) : context_(context), command_(std::move(command)) {}

  // For a command that edits a state without a plan. If that state is shared, honours the session lock, and
  // takes the cluster's lock.
  bool may_edit_state(bool locks, Duration lock_timeout);

  // For `plan`: adds the warnings of a plan that loses data.
  bool show_losses(const plan::Plan& plan, Diagnostics& diagnostics);

  // The steps of an apply. The first honours the session lock, and refuses states that have moved.
  bool cluster_is_free();
  // Checks the plan as `up` does, and lists the data that it loses.
  bool review(const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics);
  // Asks before that data is deleted, and takes the cluster's lock.
  bool approve(const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics);

  // Adds the apply to the cluster's timeline.
  void record(const plan::Plan& plan, bool has_succeeded);
  void release() { lock_.reset(); }

 private:
  using Step = std::function<Status<>(cluster::Directory&, const std::string& stack)>;
  // Runs `step` in the cluster's directory, if the working directory is one of its stacks.
  bool in_cluster(const Step& step, Diagnostics& diagnostics);
  Status<> lock(const std::string& stack, Duration timeout);

  Context& context_;
  std::string command_;
  std::string locked_stack_;
  std::optional<ClusterAccess> access_;
  std::optional<cluster::ClusterLock> lock_;
  cluster::Losses losses_;
};

}  // namespace terrace::cli
