// One prepared `run` block: its module with the test's providers, variables and overrides, on the run's state. Internal
// to src/tftest.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "config/object_graph.h"
#include "plan/configured.h"
#include "plan/plan_run.h"
#include "state/session.h"
#include "tftest/mock_provider.h"
#include "tftest/runner.h"

namespace terrace::tftest {

class Attempt {
 public:
  Attempt(Runner& runner, const Run& run) : runner_(runner), run_(run) {}

  // Loads the configuration and applies the test's settings. plan_run() is usable after this and open().
  Diagnostics prepare();
  Task<Diagnostics> open();
  Task<Diagnostics> close();

  plan::PlanRun& plan_run() { return *plan_run_; }
  // Returns true if there is a plan to show.
  bool is_planned() const { return is_planned_; }
  void set_planned() { is_planned_ = true; }
  state::StateSession& session() { return *session_; }
  const config::Module& module() const { return *configuration_->root; }
  plan::PlanOptions plan_options(plan::Mode mode) const;

  // Records the run's result for check_assertions() and outputs(). `applied` is null after a plan.
  void settle(const state::State* applied);
  void check_assertions(RunResult& result);
  lang::Value outputs();

 private:
  class Scope;
  void put_in_providers();
  void put_in(const config::ProviderReference& name, const TestProvider& provider);
  void put_in(const Override& override);
  void set_variables();
  Checked<std::map<std::string, lang::Value>> collect(const config::Module& declaring,
                                                      std::map<std::string, config::AssignedValue> assigned);
  std::vector<config::VariableOption> test_variable_files() const;
  // Evaluates an expression of the test file that does not refer to the module.
  lang::Value evaluate(const hcl::Expression* expression);
  std::unique_ptr<schema::Provider> mock_for(const std::string& address) const;

  Runner& runner_;
  const Run& run_;
  bool is_planned_ = false;
  Diagnostics diagnostics_;  // from prepare()
  std::shared_ptr<config::Configuration> configuration_;
  config::Module* root_ = nullptr;  // of configuration_
  config::ObjectGraph graph_;
  hcl::File empty_file_;  // the body of provider blocks without one
  std::vector<SourceFilePtr> sources_;
  lang::FunctionContext functions_;
  std::map<std::string, lang::Value> names_;      // the values of `var` in the test file
  std::map<std::string, lang::Value> variables_;  // of the module
  std::map<std::string, MockTypes> mocks_;        // by the provider's address in the state
  std::vector<const Override*> overrides_;        // later ones take precedence
  plan::Replacements replaced_;
  std::unique_ptr<plan::Configured> desired_;
  std::unique_ptr<state::StateStore> store_;
  std::unique_ptr<state::StateSession> session_;
  std::unique_ptr<plan::PlanRun> plan_run_;
  std::unique_ptr<plan::ValueTable> values_;
};

}  // namespace terrace::tftest
