// A run across stacks with its providers, and its output. plan, apply, destroy, refresh, up, down and status make one.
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
#include "cluster/edits/data_loss.h"
#include "cluster/edits/disk_growth.h"
#include "cluster/run/run.h"

namespace terrace::cli {

// How a run's plans are shown before they are approved.
enum class Listing : uint8_t {
  kFull,     // as Terraform shows a plan
  kCompact,  // a line an object
};

using cluster::StackRun;

// Returns the line above a stack's plan.
std::string stack_heading(const Context& context, const std::string& name);
// Returns the lines below the plans of all stacks: the unchanged stacks, and the totals.
std::string total_text(const Context& context, const cluster::Plans& plans);
// Returns the list of what only the operator can do, or an empty string.
std::string tasks_text(const Context& context, const std::vector<std::string>& tasks);
// Prints diagnostics that come before any stack's, as JSON lines if `flags` say so. Returns whether they have an error.
bool show_refusal(Context& context, const RunFlags& flags, const Diagnostics& diagnostics);

class ClusterRun final : public cluster::StacksRun {
 public:
  // `access` outlives the run.
  ClusterRun(Context& context, ClusterAccess& access, RunFlags flags);
  ~ClusterRun() override { runs_.clear(); }  // they use the providers and the views

  // Reads the cluster directory and chooses stacks: the named ones with those they need, or that need them where
  // `dependents`; none or "all" means every one. False after an error was shown.
  bool find(const Arguments& names, bool dependents);
  // The same, but no name means the stacks that the cluster uses.
  bool find_wanted(const Arguments& names);
  // Returns whether `up` leads through this directory's first run.
  bool is_guided() const;
  // For `apply FILE`: returns whether the account and the states are those of the plan. Prints the error otherwise.
  bool fits_saved_plan();
  // One of these comes before plan(), for a plan or for an apply. They return false after an error was shown.
  bool preview_gate();
  bool open_gate(const std::string& command, const Arguments& names);
  void plan(const char* operation) override;
  // Shows the plans and the total. Gives the exit code: 1 when a plan failed.
  int show_plans(Listing listing);
  // Prints the running nodes that the plans terminate, or leave with their old settings. Returns false after an error.
  bool show_node_changes();
  // Prints the data disks that are smaller than the plans want them.
  void show_disk_growth();
  // Grows those disks, after the apply. Asks first if there was nothing else to approve.
  Status<> grow_disks();
  // Prints the last lines of plans that delete data. Returns false after an error.
  bool show_data_loss();
  // The roles whose nodes -roll replaces after the apply, as show_node_changes() said.
  const std::vector<std::string>& roles_to_roll() const { return roles_to_roll_; }
  // Writes the plans as a page for a browser, with what show_node_changes() and show_data_loss() found. False after an
  // error was shown.
  bool write_page(const std::string& path);
  // Writes them to the file of -out. `names` are those given to find(). False after an error was shown.
  bool save(const Arguments& names);

  // Returns whether there is something to apply. With the full listing, that includes saving what the refresh found.
  bool has_work(Listing listing) const { return has_changes() || (listing == Listing::kFull && !selected_.empty()); }
  // Takes the plans through the gate to `act`, and returns the exit code. Without `ask`, it calls ask_for_approval().
  int pass_gate(const cluster::Gate::Step& act, const cluster::Gate::Step& ask = {});
  Status<> ask_for_approval();
  // Applies the plans, and prints the summary. Only the `act` of a gate calls it. `passed` is that gate.
  Status<> apply(Signals& signals, cluster::Gate& passed);
  void close() override;
  // Prints the error, also as a line of JSON. Returns whether there is none.
  bool check(const Status<>& outcome);

 private:
  // What the applies of all stacks did.
  struct Totals {
    int added = 0;
    int updated = 0;
    int destroyed = 0;
    bool has_failed = false;
  };
  Totals totals() const;

  class Printer;

  std::unique_ptr<apply::Operation> make_operation(const std::string& name) override;
  void tell(const std::string& name, const Diagnostics& diagnostics) override;
  void on_planned() override;
  void on_begun(const std::string& name) override { progress_->begin(name); }
  Task<apply::ApplyResult> apply_steps(std::string name, apply::Options options) override;
  void on_applied(const std::string& name, const apply::ApplyResult& result) override;
  void on_finished(const std::string& name) override;

  bool read_directory();
  bool select(const Result<Arguments>& names, bool dependents);
  // Returns whether the stack gets one line, in place of one for each object.
  bool is_brief(const std::string& name) const;
  // Prints what the guards say before any stack is planned.
  void show_before_plan(const Diagnostics& diagnostics);
  schema::ProviderRegistry& registry(const std::string& name);
  cluster::Question plain_question() const;
  // The stack under whose name the diagnostics of the whole run appear.
  const std::string& first_stack() const { return selected_.empty() ? runs_.begin()->first : selected_.front(); }
  // With -json the stack's lines; null otherwise.
  RunView* view_of(const std::string& name) const { return views_.contains(name) ? views_.at(name).get() : nullptr; }
  // What a cluster that is down has left, with the commands that remove it.
  void show_remaining();
  // Where what was made can be reached.
  void show_addresses() const;
  std::string planning_text() const;
  // Returns an error unless the states and the plans are the saved ones.
  Diagnostics compare_with_saved_plan();
  bool show_json_plans();
  void show_plan(const std::string& name, Listing listing);
  void show_new_stacks();
  std::string no_changes_text() const;
  void show_failures() const;
  // The last lines of a failed apply.
  void show_how_to_continue() const;
  // What the stacks cost a month; empty for a run that destroys or only refreshes.
  std::string costs_text() const;
  void record_in(cluster::ClusterLock& lock);
  int summarize();

  Context& context_;
  ClusterAccess& access_;
  RunFlags flags_;
  apply::InputFiles inputs_;
  Providers providers_;
  StackErrors errors_;
  std::vector<std::string> roles_to_roll_;
  std::string node_changes_text_;
  cluster::DataSizes data_sizes_;  // empty unless a disk is to grow
  Diagnostics data_loss_;
  std::map<std::string, std::unique_ptr<RunView>> views_;
  std::unique_ptr<Doing> planning_;     // while it is planned
  std::unique_ptr<Progress> progress_;  // while it is applied
  Duration begun_{0};                   // the apply, by the monotonic clock
  bool interrupted_ = false;            // while it was planned
};

}  // namespace terrace::cli
