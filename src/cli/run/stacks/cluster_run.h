// One run over the stacks of a cluster: planned side by side, applied as soon as the stacks that each needs are done.
// plan, apply, destroy, refresh, up, down and status make one.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apply/input_files.h"
#include "cli/activity.h"
#include "cli/context.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/stack_errors.h"
#include "cli/views/progress.h"
#include "cli/views/run_view.h"
#include "cluster/plans.h"
#include "plan/plan.h"
#include "providers/terraform_provider.h"

namespace terrace::cli {

// How a run's plans are shown before they are approved.
enum class Listing : uint8_t {
  kFull,     // as Terraform shows a plan
  kCompact,  // a line an object
};

struct StackRun;

// Returns the line above a stack's plan.
std::string stack_heading(const Context& context, const std::string& name);
// Returns the lines below the plans of all stacks: the unchanged stacks, and the totals.
std::string total_text(const Context& context, const cluster::Plans& plans);
// Prints diagnostics that come before any stack's, as JSON lines if `flags` say so. Returns whether they have an error.
bool show_refusal(Context& context, const RunFlags& flags, const Diagnostics& diagnostics);

class ClusterRun final : public providers::SiblingOutputs {
 public:
  // `access` outlives the run.
  ClusterRun(Context& context, ClusterAccess& access, RunFlags flags);
  ~ClusterRun() override;

  // Reads the cluster directory and chooses stacks: the named ones with those they need, or that need them where
  // `dependents`; none or "all" means every one. False after an error was shown.
  bool find(const Arguments& names, bool dependents);
  const std::vector<std::string>& selected() const { return selected_; }
  // Takes a stack out of the run; what others read of it comes from its state.
  void leave_out(const std::string& name) { std::erase(selected_, name); }

  // For `apply FILE`: returns whether the account and the states are those of the plan. Prints the error otherwise.
  bool fits_saved_plan();
  // Opens and plans every selected stack. `operation` is what the locks say. A signal ends it. A run that destroys or
  // only refreshes leaves out the stacks whose states are empty, so that none may be left.
  void plan(const char* operation);
  // Returns the errors if the edits would break the running cluster. Some values are refused before any stack is
  // planned; plan_of() then returns null, and plan_errors() nothing.
  const Diagnostics& refusal() const { return refusal_; }
  // Shows the plans and the total. Gives the exit code: 1 when a plan failed.
  int show_plans(Listing listing);
  // Prints the running nodes that the plans terminate, or leave with their old settings. Returns false after an error.
  bool show_node_changes();
  // Prints the last lines of plans that delete data. Returns false after an error.
  bool show_data_loss();
  // The roles whose nodes -roll replaces after the apply, as show_node_changes() said.
  const std::vector<std::string>& roles_to_roll() const { return roles_to_roll_; }
  // Writes the plans as a page for a browser, with what show_node_changes() and show_data_loss() found. False after an
  // error was shown.
  bool write_page(const std::string& path);
  // Writes them to the file of -out. `names` are those given to find(). False after an error was shown.
  bool save(const Arguments& names);
  bool has_changes() const { return changed_stacks() > 0; }
  // Nothing where the plan failed before anything could be compared; plan_errors() then says why.
  const plan::Plan* plan_of(const std::string& name) const;
  cluster::Plans plans() const;
  const Diagnostics& plan_errors(const std::string& name) const;

  // Refuses, with an error, to make what AWS has already and no state knows: a state is an old copy, then.
  bool makes_nothing_twice();
  // Asks for the approval of everything that was shown. False when it was not given.
  bool approved();
  // Applies every stack when those it needs are done; what does not need a failed one goes on. Gives the exit code.
  int apply(Signals& signals);
  // Lets go of the states' locks.
  void close();

  schema::ProviderRegistry& registry(const std::string& name);
  Task<std::optional<lang::Value>> outputs_for(std::string state) override;

 private:
  class Printer;

  // The stack under whose name the diagnostics of the whole run appear.
  const std::string& first_stack() const { return selected_.empty() ? runs_.begin()->first : selected_.front(); }
  // With -json the stack's lines; null otherwise.
  RunView* view_of(const std::string& name) const;
  void tell(const std::string& name, const Diagnostics& diagnostics);
  void tell_error(const std::string& name, std::string summary, std::string detail);
  std::size_t changed_stacks() const;
  // What a cluster that is down has left, with the commands that remove it.
  void show_remaining();
  // Where what was made can be reached.
  void show_addresses() const;
  std::string planning_text() const;
  // Sets refusal_, and the order of each stack's steps.
  void check_edits();
  Task<bool> plan_all(const char* operation);
  Task<void> plan_one(std::string name, std::string operation);
  // The stack whose failed plan keeps `name` from being planned; empty where there is none.
  std::string failed_need_of(const std::string& name) const;
  // Returns an error unless the states and the plans are the saved ones.
  Diagnostics compare_with_saved_plan();
  bool show_json_plans();
  void show_plan(const std::string& name, Listing listing);
  std::string no_changes_text() const;
  void show_failures() const;
  // The last lines of a failed apply.
  void show_how_to_continue() const;
  // What the stacks cost a month; empty for a run that destroys or only refreshes.
  std::string costs_text() const;
  Task<bool> close_all();
  Task<void> close_one(std::string name);
  StackRun* owner_of(const std::string& state) const;
  std::optional<lang::Value> planned_outputs_of(const StackRun& run) const;
  std::vector<std::string> waits_for(const std::string& name) const;
  Task<void> apply_all(Signals& signals);
  Task<void> delete_first(std::string name, Signals& signals);
  Task<void> apply_one(std::string name, Signals& signals);
  Task<bool> apply_stack(std::string name, StackRun& run, Signals& signals);
  Task<bool> run_steps(std::string name, apply::Options options, Signals& signals);
  Task<bool> wait_for_users(std::string name);
  Task<bool> plan_again(std::string name, StackRun& run);
  bool depends_on_changed(const std::string& name) const;
  int summarize();

  Context& context_;
  ClusterAccess& access_;
  RunFlags flags_;
  apply::InputFiles inputs_;
  Providers providers_;
  StackErrors errors_;
  std::vector<std::string> selected_;
  std::set<std::string> empty_;  // left out by plan()
  std::vector<std::string> roles_to_roll_;
  std::string node_changes_text_;
  Diagnostics data_loss_;
  std::map<std::string, std::unique_ptr<StackRun>> runs_;
  Diagnostics refusal_;
  std::unique_ptr<Doing> planning_;     // while it is planned
  std::unique_ptr<Progress> progress_;  // while it is applied
  Duration begun_{0};                   // the apply, by the monotonic clock
  bool interrupted_ = false;            // while it was planned
};

}  // namespace terrace::cli
