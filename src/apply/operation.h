// One run on one root module, from its files to its state: load, open, plan or take a saved plan, apply, close. The
// commands make one for a directory, src/stacks one for each stack; whoever makes it shows what it says.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apply/apply.h"
#include "apply/directory_view.h"
#include "base/log.h"
#include "config/object_graph.h"
#include "config/variables.h"
#include "plan/configured.h"
#include "plan/plan_file.h"
#include "plan/plan_run.h"
#include "schema/provider.h"
#include "schema/uses.h"
#include "state/backend.h"
#include "state/session.h"

namespace terrace::apply {

// What a run needs from outside; all of it outlives the operation.
struct Effects {
  FileSystem& files;
  Loop& loop;
  Random& random;
  schema::ProviderRegistry& providers;
  state::Backends& backends;
  plan::PlanObserver* plan_observer = nullptr;          // may be null
  std::function<void(const std::string&)> print_state;  // when a state can be stored nowhere
  // Told what the run will ask of providers, before any of them is made; may be empty.
  std::function<Diagnostics(const std::vector<schema::TypeUse>&)> prepare_providers = nullptr;
  // Called once the state is read. It may add to `files` what only another machine has. May be empty.
  std::function<Task<Diagnostics>(const config::Configuration&, const std::map<std::string, plan::Variable>&,
                                  const state::State&)>
      prepare_files = nullptr;
  // Called before a plan that neither destroys everything nor only refreshes. An error stops the plan. May be empty.
  std::function<Diagnostics()> check_files = nullptr;
};

struct OperationSettings {
  std::string directory;               // of the root module; empty for the process's own
  std::string working_directory;       // absolute, what path.cwd says
  std::string workspace;               // empty: the one that is selected there
  config::VariableSources variables;   // `directory` is filled in
  state::LocalBackend::Options state;  // paths of -state, -state-out and -backup
  bool lock = true;
  Duration lock_timeout{0};
  Duration plan_time{0};  // what plantimestamp() says; zero for the time of open()
  bool validates = true;  // an import comes before its resource's arguments are written
};

class Operation {
 public:
  Operation(Effects effects, OperationSettings settings);
  ~Operation();

  // Reads the configuration and orders its objects. Enough for validate() and graph.
  Diagnostics load();
  // In place of that: goes on with what another operation on this directory has read and validated.
  void load(const Operation& before);
  // plan::validate() of what load() read.
  Diagnostics validate();
  // plan::needed_uses() of it.
  std::vector<schema::TypeUse> needed_uses();
  // Validates, gives the variables their values, locks the state and reads it. `operation` is what the lock says:
  // OperationTypePlan, OperationTypeApply.
  Task<Diagnostics> open(std::string operation);
  // PlanOptions::variables are filled in.
  Task<Diagnostics> plan(plan::PlanOptions options);
  Task<ApplyResult> apply(Options options);
  // Unlocks. A second call does nothing.
  Task<Diagnostics> close();
  // Last of all, when the process is about to end: configuration and plan are not freed, which takes long for large
  // ones.
  void keep_until_exit();

  // The plan with all that apply needs, for plan_file.h.
  plan::SavedPlan saved();
  // In place of load() and plan(): takes the configuration and variables of a plan file; then open(), then restore().
  Diagnostics load(const plan::SavedPlan& saved);
  Diagnostics restore(plan::Plan plan) { return run_->restore(std::move(plan)); }

  bool loaded() const { return graph_.has_value(); }
  const config::Configuration& configuration() const { return *configuration_; }
  const config::ObjectGraph& graph() const { return *graph_; }
  plan::Configured& desired() { return *desired_; }
  plan::PlanRun& run() { return *run_; }
  state::StateSession& session() { return *session_; }
  const OperationSettings& settings() const { return settings_; }

 private:
  Diagnostics load_from(FileSystem& files, const config::VariableSources& variables);
  // Chooses the workspace and opens its state's store.
  Task<Diagnostics> open_store();
  Diagnostics collect_variables();
  // Compares the values of -var, -var-file and TF_VAR_ with a saved plan's. Returns those of the options.
  Checked<std::map<std::string, lang::Value>> compare_with_planned_variables();
  lang::FunctionContext functions();

  Effects effects_;
  OperationSettings settings_;
  DirectoryView files_;
  std::unique_ptr<DirectoryView> saved_files_;  // of a plan file
  std::shared_ptr<config::Configuration> configuration_;
  std::optional<config::ObjectGraph> graph_;
  bool validated_ = false;
  std::string planned_workspace_;  // of a plan file
  std::string planned_store_;      // of a plan file: the name of its state
  std::map<std::string, plan::Variable> variables_;
  std::vector<std::string> planned_ephemeral_;  // of a plan file: variables that must be set again
  std::vector<SourceFilePtr> kept_sources_;
  std::unique_ptr<plan::Configured> desired_;
  std::unique_ptr<state::Backend> backend_;
  std::unique_ptr<state::StateStore> store_;
  std::unique_ptr<state::StateSession> session_;
  std::unique_ptr<plan::PlanRun> run_;
};

}  // namespace terrace::apply
