// One run over the stacks of a cluster: planned side by side, applied as soon as the stacks that each needs are done.
// The command line derives from it, to give it providers and to print what happens.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>
#include "apply/apply.h"
#include "cluster/cluster_directory.h"
#include "cluster/edits/stack_order.h"
#include "cluster/plans.h"
#include "cluster/run/gate.h"
#include "cluster/run/plan_flags.h"
#include "providers/terraform_provider.h"

namespace terrace::cluster {

// The outcome of a stack that an apply left as it was.
inline constexpr const char* kStackUnchanged = "no changes";

struct StackRun {
  explicit StackRun(Loop& loop) : planned(loop), usable(loop), finished(loop) {}
  std::unique_ptr<apply::Operation> operation;
  Diagnostics diagnostics;
  StackOrder order;
  Event planned;
  Event usable;       // only its final deletions are left, so the stacks that depend on it can start
  Event finished;     // its apply has ended, or will not start
  bool made = false;  // there is a plan, perhaps with errors
  bool failed = false;
  std::string needs_failed;    // the stack whose failed plan kept this one from being planned
  bool changed = false;        // by this run
  bool not_applied = false;    // the stacks that depend on it cannot start
  std::string outcome;         // of the apply, for the summary
  Diagnostics outcome_errors;  // the first one completes it
  int added = 0;               // the objects that this run added, updated and destroyed
  int updated = 0;
  int destroyed = 0;
};

class StacksRun : public providers::SiblingOutputs {
 public:
  const std::vector<std::string>& selected() const { return selected_; }
  // Takes a stack out of the run; what others read of it comes from its state.
  void leave_out(const std::string& name) { std::erase(selected_, name); }

  // Opens and plans every selected stack. `operation` is what the locks say. A signal ends it. A run that destroys or
  // only refreshes leaves out the stacks whose states are empty, so that none may be left.
  virtual void plan(const char* operation) = 0;
  // Lets go of the states' locks.
  virtual void close() = 0;

  Gate& gate() { return gate_; }
  // Returns what the guards say of the values and the plans. Some values are refused before any stack is
  // planned; plan_of() then returns null, and plan_errors() nothing.
  const Diagnostics& refusal() const { return refusal_; }
  bool has_changes() const;
  // Nothing where the plan failed before anything could be compared; plan_errors() then says why.
  const plan::Plan* plan_of(const std::string& name) const;
  Plans plans() const;
  const Diagnostics& plan_errors(const std::string& name) const { return runs_.at(name)->diagnostics; }

  Task<std::optional<lang::Value>> outputs_for(std::string state) override;

 protected:
  // `directory` and `flags` outlive the run.
  StacksRun(Directory& directory, const PlanFlags& flags, Intent intent)
      : gate_(directory, std::move(intent)), directory_(directory), plan_flags_(flags) {}

  virtual std::unique_ptr<apply::Operation> make_operation(const std::string& name) = 0;
  virtual void tell(const std::string& name, const Diagnostics& diagnostics) = 0;
  virtual void on_planned() = 0;
  virtual void on_begun(const std::string& name) = 0;
  // Applies the steps of a stack that `options` selects.
  virtual Task<apply::ApplyResult> apply_steps(std::string name, apply::Options options) = 0;
  virtual void on_applied(const std::string& name, const apply::ApplyResult& result) = 0;
  virtual void on_finished(const std::string& name) = 0;

  // Returns false if a value is refused.
  bool begin_planning();
  Task<bool> plan_all(const char* operation);
  // Adds the planned storage of the databases at once, which RDS would defer. That stack is then planned again.
  Status<> grow_databases(ClusterLock* lock, Consent consent);
  // Applies every stack when those it needs are done; what does not need a failed one goes on. `passed` has the
  // lock, the order of the steps, and the losses that the operator has approved.
  Task<void> apply_all(apply::Interrupt& interrupt, Gate& passed);
  Task<bool> close_all();

  std::vector<std::string> selected_;
  std::set<std::string> empty_;  // left out by plan()
  std::map<std::string, std::unique_ptr<StackRun>> runs_;
  Diagnostics refusal_;
  bool is_saved_plan_ = false;
  Duration dns_timeout_{0};  // how long the stack https waits for the operator's records
  Gate gate_;

 private:
  Task<void> plan_one(std::string name, std::string operation);
  // The stack whose failed plan keeps `name` from being planned; empty where there is none.
  std::string failed_need_of(const std::string& name) const;
  Task<void> close_one(std::string name);
  StackRun* owner_of(const std::string& state) const;
  std::optional<lang::Value> planned_outputs_of(const StackRun& run) const;
  std::vector<std::string> waits_for(const std::string& name) const;
  Task<void> delete_first(std::string name);
  Task<void> apply_one(std::string name);
  Task<bool> apply_stack(std::string name, StackRun& run);
  Task<bool> request_certificate(std::string name, StackRun& run);
  Task<bool> run_certificate_steps(std::string name, bool with_the_wait);
  Task<void> explain_certificate_wait(std::string name);
  Task<bool> run_steps(std::string name, apply::Options options);
  Task<bool> wait_for_users(std::string name);
  Task<bool> plan_again(std::string name, StackRun& run);
  bool depends_on_changed(const std::string& name) const;

  Directory& directory_;
  const PlanFlags& plan_flags_;
  apply::Interrupt* interrupt_ = nullptr;  // set by the apply
  Gate* passed_ = nullptr;
};

}  // namespace terrace::cluster
