// Takes Terraform's commands in the folder of a cluster's stack through the cluster's gate and locks.
#pragma once

#include "cli/run/cluster/cluster_access.h"
#include "cli/run/run_flags.h"
#include "cluster/cluster_lock.h"
#include "cluster/run/gate.h"
#include "stacks/own_states.h"

namespace terrace::cli {

// Returns false after printing an error if the working directory is a stack that shares its state with another one.
bool require_own_state(Context& context, stacks::StateCheck check);
// The same for all stacks, if the working directory is a cluster's.
bool require_own_states(Context& context);

// Keeps others out while a command edits a state without a plan. Outside of a cluster it allows everything.
class StackGuard {
 public:
  // `command` is what the lock shows to others: "state rm".
  StackGuard(Context& context, std::string command) : context_(context), command_(std::move(command)) {}

  // If the state is shared, honours the session lock, and takes the cluster's lock. Returns false after printing an
  // error.
  bool may_edit_state(bool locks, Duration lock_timeout);

 private:
  Context& context_;
  std::string command_;
  std::optional<ClusterAccess> access_;
  std::optional<cluster::ClusterLock> lock_;
};

// The gate for a plan or an apply in a stack's folder. Outside of a cluster it has no guards. Its functions return
// false after showing an error.
class FolderGate {
 public:
  FolderGate(Context& context, cluster::Gate::Show show) : context_(context), show_(std::move(show)) {}

  // For `plan`: shows the warnings of a plan that loses data.
  bool show_losses(const plan::Plan& plan);

  // Begins an apply, before the state is opened.
  bool open(const std::string& command, const RunFlags& flags, plan::Mode mode);
  // Calls `ask` for Terraform's question, unless there is none to ask, and then `apply`.
  bool pass(const plan::Plan& plan, const RunFlags& flags, const std::function<bool()>& ask,
            const std::function<bool()>& apply);
  // Releases the cluster's lock.
  void close() { gate_.reset(); }

 private:
  bool check(const Status<>& outcome);
  Status<> apply_and_record(const plan::Plan& plan, const std::function<bool()>& apply);

  Context& context_;
  cluster::Gate::Show show_;
  std::string stack_;
  std::optional<ClusterAccess> access_;
  std::optional<cluster::Gate> gate_;  // in the folder of a stack
};

}  // namespace terrace::cli
