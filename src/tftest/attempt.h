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
  // `cleans_up`: the attempt destroys what the run has left.
  Attempt(Runner& runner, const Run& run, bool cleans_up) : runner_(runner), run_(run), cleans_up_(cleans_up) {}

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
  // `provider` is the address of the only provider that the override applies to, or empty.
  void put_in(const Override& override, const std::string& provider);
  void adapt_configuration();
  void add_undeclared_variables();
  void share_names_with_providers();
  lang::Value output(const std::string& name) const;
  void set_variables();
  Checked<std::map<std::string, lang::Value>> collect(const config::Module& declaring,
                                                      std::map<std::string, config::AssignedValue> assigned);
  std::vector<config::VariableOption> test_variable_files() const;
  // Evaluates an expression of the test file that does not refer to the module.
  lang::Value evaluate(const hcl::Expression* expression);
  std::unique_ptr<schema::Provider> mock_for(const std::string& address) const;
  bool is_wholly_overridden(const std::string& provider) const;
  schema::Provider* override_for(const std::string& provider, const state::ResourceAddress& resource,
                                 const state::InstanceKey& key);

  Runner& runner_;
  const Run& run_;
  bool cleans_up_;
  bool is_planned_ = false;
  Diagnostics diagnostics_;  // from prepare()
  std::shared_ptr<config::Configuration> configuration_;
  config::Module* root_ = nullptr;  // of configuration_
  config::ObjectGraph graph_;
  hcl::File empty_file_;  // the body of provider blocks without one
  std::vector<SourceFilePtr> sources_;
  lang::FunctionContext functions_;
  std::map<std::string, lang::Value> names_;                                 // the values of `var` in the test file
  std::map<std::string, lang::Value> variables_;                             // of the module
  std::map<std::string, MockTypes> mocks_;                                   // by the provider's address in the state
  std::vector<std::pair<std::string, const Override*>> provider_overrides_;  // with the provider's address
  std::map<std::pair<std::string, std::string>, MockValues> overrides_;  // by target and provider, as put_in() has it
  std::map<std::pair<const MockValues*, std::string>, std::unique_ptr<schema::Provider>> overriding_;  // and by source
  std::map<std::string, config::Output> ephemeral_outputs_;  // taken out of the module: no state may hold them
  plan::Replacements replaced_;
  std::unique_ptr<plan::Configured> desired_;
  std::unique_ptr<state::StateStore> store_;
  std::unique_ptr<state::StateSession> session_;
  std::unique_ptr<plan::PlanRun> plan_run_;
  std::unique_ptr<plan::ValueTable> values_;
};

}  // namespace terrace::tftest
