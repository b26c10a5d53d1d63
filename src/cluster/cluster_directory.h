// The way into a cluster: the directory in which a command runs, the operator's values, the states, and AWS in the
// cluster's account and region.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include "cluster/groups.h"
#include "cluster/host.h"
#include "cluster/root_state.h"
#include "config/variables.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

inline constexpr const char* kExistingStacks = "existing";

// Returns whether the directory has a cluster.tfvars and a folder stacks/.
bool is_cluster_directory(FileSystem& files, const std::string& directory = ".");
Error not_a_cluster();

// Fails while another user holds the session lock.
Status<> require_no_session_lock(const Host& host, const Cluster& cluster);

class Directory : public Host {
 public:
  explicit Directory(const Host& host) : Host(host) {}

  // Reads the stacks and values of the working directory. `options` are -var and -var-file. Wrong values are reported
  // by connect(), or by the plan of the stack that needs them.
  Status<> read(const std::vector<config::VariableOption>& options = {});
  Status<> require_values() const { return reporter.check(values_.diagnostics); }
  // Tries the credentials, and checks the account against allowed_account_ids. Calls read() if nobody has.
  Status<> connect();
  // The same after read(), for a check that leaves it to the plans to report why AWS is out of reach.
  bool try_to_connect();
  // Returns an error if the states are looked for with another AWS profile than the cluster's.
  Diagnostics other_profile() const;
  // Fails while another user holds the session lock. Connects, unless the lock's bucket was never created.
  Status<> check_session_lock();
  // Returns the named stacks, or all, with those that they need or that need them. Among the names, kExistingStacks
  // stands for those that have been created.
  Result<std::vector<std::string>> select(std::vector<std::string> names, bool only, bool dependents = false);

  const stacks::StackGraph& stacks() const { return stacks_; }
  bool has_stack(const std::string& stack) const { return stacks_.stacks().contains(stack); }
  // Returns the folder of a stack, or an empty string if there is no such stack.
  std::string folder_of(const std::string& stack) const { return has_stack(stack) ? stacks_.at(stack).directory : ""; }
  const Values& values() const { return values_.value; }

  // These need a connection.
  aws::Backend& aws() { return *backend_; }
  const Cluster& cluster();
  const std::string& account() const { return backend_->account_id; }
  std::string bucket(const std::string& purpose) const { return values().bucket(account(), purpose); }
  // Returns all groups, or that of one role.
  Result<std::vector<Group>> groups(const std::string& role = {});

  // Returns the stored state. It is empty if there is no such stack, if it was never created, or if the state can't be
  // read. That error is reported.
  const state::State& state(const std::string& stack);
  bool can_read(const std::string& stack);
  bool was_created(const std::string& stack) { return !state(stack).resources.empty(); }
  RootState root_state(const std::string& stack, bool is_quiet = false) const;
  // Returns who holds the lock of the stack's state. The lock of a killed process does not count.
  std::optional<state::LockInfo> lock_of(const std::string& stack);
  // Returns the error for a stack with an empty state.
  Error never_created(const std::string& stack);

  // False for a command in a stack's folder. There, TF_VAR_ names count unless -var-file names cluster.tfvars.
  bool takes_values_file = true;

 private:
  stacks::StackGraph stacks_;
  Checked<Values> values_;
  bool was_read_ = false;
  std::shared_ptr<aws::Backend> backend_;
  std::optional<Cluster> cluster_;
  std::map<std::string, state::State> states_;
  std::set<std::string> unreadable_;  // of them
};

}  // namespace terrace::cluster
