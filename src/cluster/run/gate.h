// The one way to change stacks: review, lock, ask, check again, act. A run across stacks and an apply in a stack's
// folder both go through open(), review() and pass(), in that order. The working directory is the cluster's.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/cluster_lock.h"
#include "cluster/run/guards.h"

namespace terrace::cluster {

class Gate {
 public:
  using Show = std::function<void(const Diagnostics&)>;
  using Step = std::function<Status<>()>;

  // `directory` has been read by the first call, and outlives the gate.
  Gate(Directory& directory, Intent intent) : directory_(directory), change_{std::move(intent)} {}

  // Begins an apply of `stacks`, before their states are opened. `names` are those of the command line, and `command`
  // is what the cluster's lock shows to others.
  Status<> open(std::string command, std::vector<std::string> names, std::vector<std::string> stacks, const Show& show);
  // The same for a plan.
  Status<> preview(std::vector<std::string> stacks, const Show& show);

  // Returns the errors of values with which nothing may be planned.
  Diagnostics review_values();
  // Returns the errors and warnings of the plans, which outlive the gate's use.
  Diagnostics review(std::vector<std::string> stacks, Plans plans);
  // Adds nodes that the command replaces after the apply, so that the question covers their volumes.
  void add_rolled(const std::vector<Node>& nodes);

  // Calls `act` if the guards allow it and `ask` succeeds. Plans without changes need no question. The cluster's lock
  // is held from before the question, so that the answer is about a plan that nobody else overtakes.
  Status<> pass(const Show& show, const Step& ask, const Step& act);

  const StacksChange& change() const { return change_; }
  GuardFindings& findings() { return findings_; }
  // Returns null unless the run has taken the cluster's lock.
  ClusterLock* lock() { return lock_ ? &*lock_ : nullptr; }

 private:
  // Runs the guards that `is_due` selects, until one rejects the change.
  Status<> walk(const std::function<bool(const Guard&)>& is_due, const Show& show);
  Status<> walk(Guard::Moment moment, const Show& show);
  Diagnostics collect(Guard::Moment moment);
  Status<> take_lock();
  Status<> check_again(const Show& show);

  Directory& directory_;
  StacksChange change_;
  std::string command_;
  GuardFindings findings_;
  std::optional<ClusterLock> lock_;
};

}  // namespace terrace::cluster
