// A configuration as what the planner and apply ask for: its resources in order, their needs without the locals,
// variables and modules between them, and their values by config::Evaluation and the providers' schemas. The commands
// make one for each run.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "config/evaluation.h"
#include "config/object_graph.h"
#include "plan/desired.h"
#include "schema/provider.h"

namespace terrace::plan {

// Without the errors that say that count or for_each can't be known yet: before a plan that is no fault.
Diagnostics without_unknown_counts(Diagnostics diagnostics);

// "module.a.NAME", or the name alone in the root module.
std::string in_module(const std::string& module, const std::string& name);

// The modules that a test overrides: an object of outputs by address. Nothing inside them is planned.
using Replacements = std::map<std::string, lang::Value>;

class Configured final : public Desired {
 public:
  // `variables` are the root's, converted to their types. Everything outlives this.
  Configured(const config::Configuration& configuration, const config::ObjectGraph& graph,
             std::map<std::string, lang::Value> variables, lang::FunctionContext functions, std::string workspace,
             schema::ProviderRegistry& providers, const Replacements* replaced = nullptr);
  ~Configured() override;

  const std::vector<DesiredResource>& resources() const override { return resources_; }
  const std::vector<DesiredProvider>& providers() const override { return providers_; }
  const std::vector<DesiredOutput>& outputs() const override { return outputs_; }
  Repetition repetition(uint32_t resource) const override;
  bool is_written(uint32_t resource, const std::string& name) const override;
  Checked<std::vector<Move>> moves() const override;
  std::vector<Removal> removals() const override;
  Diagnostics check_imports() const override;
  Checked<std::vector<ImportTarget>> import_targets(uint32_t resource) override;
  Checked<lang::Value> import_id(uint32_t resource, const DesiredInstance& instance) override;
  Checked<bool> prevents_destroy(uint32_t resource, const std::string& module) override;
  void begin(ResourceValues& values, bool applying) override;
  Diagnostics check_variables() override;
  Diagnostics check_modules() override;
  std::vector<state::CheckResult> checks() const override;
  Checked<Expansion> expand(uint32_t resource) override;
  bool has_module(const std::string& module) override;
  const std::string& module_address(uint32_t module) const override { return modules_[module]->address; }
  Checked<lang::Value> evaluate(uint32_t resource, const DesiredInstance& instance) override;
  Diagnostics check_request(uint32_t resource, const DesiredInstance& instance) override;
  void check_failed(uint32_t resource, const DesiredInstance& instance, std::string message) override;
  Diagnostics check_result(uint32_t resource, const DesiredInstance& instance, const lang::Value& value) override;
  Checked<lang::Value> evaluate_provisioner(uint32_t resource, size_t provisioner, const DesiredInstance& instance,
                                            const lang::Value& self) override;
  Checked<lang::Value> evaluate_provider(uint32_t provider) override;
  Checked<lang::Value> evaluate_output(uint32_t output) override;

  // As expand(); where count or for_each of the resource or of a module around it is unknown, `unknown` is set and
  // nothing is said of it.
  Checked<Expansion> expand_known(uint32_t resource, bool& unknown);

  // Like begin(), but keeps what the last run evaluated, such as results of uuid() and ephemeral values.
  void resume(ResourceValues& values, bool applying);

  // The errors of `import` blocks that need no evaluation. A missing resource of the root module is none: a plan can
  // generate its block.
  Diagnostics validate_imports() const;

  // The evaluation of the run in progress: of begin() until the next one.
  config::Evaluation& evaluation() { return *evaluation_; }

 private:
  class Bridge;
  struct Source {
    const config::Resource* resource = nullptr;
    uint32_t path = 0;
    const schema::TypeSchema* type = nullptr;
    RarelySet<std::map<std::string, config::Expansion>>
        expansions;  // of count and for_each, by module instance address
  };
  // An `import` block in one module instance: each.key and each.value, by the address that they give.
  using ExpandedImport = std::map<std::string, std::pair<config::InstanceKey, lang::Value>>;
  struct ProviderOrigin {
    const config::ProviderConfig* config = nullptr;
    uint32_t path = 0;
  };
  struct TypeOrigin {
    uint32_t provider = 0;
    const schema::TypeSchema* schema = nullptr;
  };

  void collect();
  void collect_resource(uint32_t object);
  std::optional<uint32_t> find_unit(const std::string& config_address) const;
  uint32_t provider_index(uint32_t path, const config::ProviderReference& reference);
  std::vector<uint32_t> needed_units(const std::vector<uint32_t>& objects);
  std::vector<uint32_t> named_modules(uint32_t object, const std::vector<hcl::Traversal>& depends_on);
  std::vector<uint32_t> named_resources(uint32_t path, const std::vector<hcl::Traversal>& depends_on) const;
  void collect_call(uint32_t object);
  void collect_awaited(DesiredResource& made, uint32_t object);
  void replace_triggers(DesiredResource& made, uint32_t path, const config::Resource& resource);
  std::vector<config::ModuleInstance*> instances_of(uint32_t path, Diagnostics& diagnostics, bool* unknown = nullptr);
  uint32_t module_index(config::ModuleInstance* module);
  Diagnostics run_check(const config::Check& check, const std::string& config_address, config::ModuleInstance& module);
  const ExpandedImport& expand_import(const config::Import& import, config::ModuleInstance& module,
                                      Diagnostics& diagnostics);
  Diagnostics check_import_key(uint32_t resource, const std::string& address, const SourceRange& range) const;
  std::string address_text(const hcl::Expression& expression, config::ModuleInstance& module,
                           const config::InstanceContext& context, Diagnostics& diagnostics);
  const lang::Value* each_value(const Source& source, const DesiredInstance& instance) const;
  Diagnostics check(uint32_t resource, const DesiredInstance& instance, const std::vector<config::CheckRule>& rules,
                    Code kind, const lang::Value* self);

  const config::Configuration& configuration_;
  const config::ObjectGraph& graph_;
  std::map<std::string, lang::Value> variables_;
  lang::FunctionContext functions_;
  std::string workspace_;
  schema::ProviderRegistry& registry_;
  const Replacements* replaced_;

  std::vector<DesiredResource> resources_;
  std::vector<Source> sources_;  // by resource
  std::deque<std::string> relay_names_;
  std::vector<DesiredProvider> providers_;
  std::vector<ProviderOrigin> provider_origins_;
  std::vector<DesiredOutput> outputs_;
  std::unordered_map<std::string, uint32_t> provider_by_address_;
  std::vector<std::optional<TypeOrigin>> types_;  // by ObjectGraph::resource_types()
  // By resource: its `import` blocks with their module paths, outer modules first.
  std::map<uint32_t, std::vector<std::pair<uint32_t, const config::Import*>>> imports_;
  std::vector<int32_t> unit_of_object_;
  std::vector<std::vector<uint32_t>> reach_;                      // by object, while collect() runs
  std::map<std::string, std::vector<uint32_t>> awaited_by_call_;  // the units of depends_on by module path; likewise

  ResourceValues* values_ = nullptr;
  std::unique_ptr<Bridge> bridge_;
  std::unique_ptr<config::Evaluation> evaluation_;
  std::vector<config::ModuleInstance*> modules_;
  std::map<std::pair<const config::Import*, const config::ModuleInstance*>, ExpandedImport> expanded_imports_;
  std::unordered_map<const config::ModuleInstance*, uint32_t> module_index_;
  std::set<std::string> unread_checks_;  // addresses of `check` blocks whose data source could not be read
};

}  // namespace terrace::plan
