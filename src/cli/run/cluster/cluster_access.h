// A command's way into its cluster: the directory it runs in, the operator's values, and AWS in the cluster's account
// and region. Every command on a cluster opens one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "aws/provider/backend.h"
#include "cli/context.h"
#include "cli/run/aws_access.h"
#include "cli/run/root_state.h"
#include "cluster/cluster.h"
#include "cluster/groups.h"
#include "cluster/values.h"
#include "config/variables.h"
#include "stacks/stacks.h"
#include "state/state.h"
#include "state/state_store.h"

namespace terrace::cli {

// Connects to the account and region of `values`. Returns null after Ctrl-C, or after printing the error.
std::shared_ptr<aws::Backend> connect_to_aws(Context& context, AwsAccess& aws, const cluster::Values& values);

cluster::Cluster open_cluster(Context& context, aws::Backend& backend, const cluster::Values& values);

// Returns the error "ACTION failed", with AWS's response and advice.
Diagnostics request_failure(const std::string& action, const aws::ApiError& error);

class ClusterAccess {
 public:
  explicit ClusterAccess(Context& context) : context_(context), aws_(context) {}

  // Reads stacks and values of the working directory; `options` are -var and -var-file. False after an error was shown.
  // What is wrong with the values is said by connect(), or by the plan of the stack that needs them.
  bool read(const std::vector<config::VariableOption>& options = {});
  // Shows what is wrong with the values; false where something is.
  bool require_values() const;
  // Opens AWS: credentials are tried and the account is checked against allowed_account_ids. Reads before, where
  // nothing is read yet.
  bool connect();
  // The same after read(), without a message, for a check that leaves it to the plans to report why AWS is out of
  // reach.
  bool try_to_connect();

  // What is wrong where the states are looked for with another AWS profile than the cluster has: why they can't be
  // read.
  Diagnostics other_profile() const;

  // Every changing command asks: refuses, with an error, while somebody else has locked the cluster. Opens AWS.
  bool check_session_lock();
  // The same where AWS is open, whether the stack with the lock's bucket exists or not.
  bool is_free();
  // Returns false after printing an error if the name, the region or the account differs from the states.
  bool matches_states();
  // For a changing command that makes no plan: matches_states() and check_session_lock().
  bool may_change() { return matches_states() && check_session_lock(); }

  const stacks::StackGraph& stacks() const { return stacks_; }
  const cluster::Values& values() const { return values_.value; }
  aws::Backend& aws() { return *backend_; }
  // For operations. AWS must be open.
  const cluster::Cluster& cluster();
  // Returns the folder of a stack, or an empty string if there is no such stack.
  std::string folder_of(const std::string& stack) const;
  AwsAccess& aws_access() { return aws_; }
  const std::string& account() const { return backend_->account_id; }
  // <account>-<cluster>-<purpose>
  std::string bucket(const std::string& purpose) const;
  // The state of a stack as it is stored; empty where there is no such stack, it was never created, or the state can't
  // be read, which was said then.
  const state::State& state(const std::string& stack);
  bool can_read(const std::string& stack);
  // The same with the ways to look at it and to change it.
  RootState root_state(const std::string& stack);

  // Shows what a call failed with: "Error: reading nodes: ...". Gives exit code 1.
  int fail(const std::string& what, const aws::ApiError& error) const;
  bool refuse(const std::string& what, const aws::ApiError& error) const;  // the same; gives false
  // Says that a stack was never created and how to make it, unless its state can't be read. Gives exit code 1.
  int never_created(const std::string& stack);
  // Who holds the lock of the stack's state now. What a killed process left behind counts for nothing.
  std::optional<state::LockInfo> lock_of(const std::string& stack);
  bool was_created(const std::string& stack) { return !state(stack).resources.empty(); }

  // False for a command in a stack's folder. There, TF_VAR_ names count unless -var-file names cluster.tfvars.
  bool takes_values_file = true;

 private:
  Context& context_;
  AwsAccess aws_;
  stacks::StackGraph stacks_;
  Checked<cluster::Values> values_;
  bool was_read_ = false;
  std::shared_ptr<aws::Backend> backend_;
  std::optional<cluster::Cluster> cluster_;
  std::map<std::string, state::State> states_;
  std::set<std::string> unreadable_;  // of them
};

// Where the working directory is the folder of a stack, returns what `check` says in its cluster's directory. Returns
// true elsewhere.
bool holds_in_cluster(Context& context, const std::function<bool(ClusterAccess&)>& check);

// For commands on one root module that change AWS: where it is the folder of a stack in a cluster, somebody else's lock
// on the cluster is honoured there, too, and states that have moved are refused. False after an error was shown.
bool cluster_is_free(Context& context);

}  // namespace terrace::cli
