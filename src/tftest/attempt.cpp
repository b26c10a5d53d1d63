#include "tftest/attempt.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "lang/convert.h"
#include "lang/explain.h"
#include "plan/uses.h"
#include "plan/validate.h"

namespace terrace::tftest {

using lang::Value;

namespace {

bool is_made_by_mock(const state::Instance& instance) {
  return instance.current && instance.current->private_data == kMockedObject;
}

// Calls `visit` with the name and the reference of each `var.NAME` in `body`.
void for_each_variable(const hcl::Body& body, const auto& visit) {
  body.for_each_expression([&](const std::string&, const hcl::Expression& expression) {
    hcl::for_each_traversal(expression, [&](const hcl::Traversal& used) {
      if (used.root == "var" && !used.steps.empty()) visit(used.steps[0].text, used);
    });
  });
}

}  // namespace

// Resolves the names of the test file: its variables, earlier runs, and the module's objects if there is a module.
class Attempt::Scope final : public lang::Scope {
 public:
  Scope(const Attempt& attempt, lang::Scope* module) : attempt_(attempt), module_(module) {}

  const lang::FunctionContext& functions() const override { return attempt_.functions_; }
  std::string required_provider(const std::string& name) const override {
    return module_ == nullptr ? "" : module_->required_provider(name);
  }

  Value resolve(const hcl::Traversal& traversal, std::size_t& used, Diagnostics& diagnostics) override {
    const std::string name = traversal.steps.empty() ? "" : traversal.steps[0].text;
    used = 1;
    if (traversal.root == "run") return run(name, traversal, diagnostics);
    if (traversal.root == "output" && module_ != nullptr) return output(name, traversal, diagnostics);
    const bool is_of_module = module_ != nullptr && attempt_.module().variables.contains(name);
    if (traversal.root == "var" && !is_of_module) {
      if (const auto known = attempt_.names_.find(name); known != attempt_.names_.end()) return known->second;
    }
    used = 0;
    if (module_ != nullptr) return module_->resolve(traversal, used, diagnostics);
    diagnostics.error(traversal.root == "var" ? Code::kUndeclared : Code::kNone,
                      traversal.root == "var" ? "Reference to undeclared input variable" : "Invalid reference",
                      traversal.root == "var"
                          ? fmt::format("An input variable with the name \"{}\" has not been declared.", name)
                          : "Only input variables and the outputs of earlier run blocks can be referenced here.",
                      traversal.range());
    return Value::dynamic();
  }

 private:
  Value run(const std::string& name, const hcl::Traversal& traversal, Diagnostics& diagnostics) const {
    const auto& outputs = attempt_.runner_.outputs_;
    if (const auto known = outputs.find(name); known != outputs.end()) {
      const Value* value = traversal.steps.size() > 1 ? known->second.find_attribute(traversal.steps[1].text) : nullptr;
      // Only an assertion may refer to unknown values.
      if (module_ == nullptr && value != nullptr && !value->is_wholly_known())
        diagnostics.error("Reference to unknown value",
                          fmt::format("The value for run.{0}.{1} is unknown. Run block \"{0}\" is executing a \"plan\" "
                                      "operation, and the specified output value is only known after apply.",
                                      name, traversal.steps[1].text),
                          traversal.range());
      return known->second;
    }
    diagnostics.error(
        "Reference to unavailable run block",
        fmt::format("The run block \"{}\" has not executed yet. You can only reference run blocks that are "
                    "in the same test file and will execute before the current run block.",
                    name),
        traversal.range());
    return Value::dynamic();
  }

  Value output(const std::string& name, const hcl::Traversal& traversal, Diagnostics& diagnostics) const {
    const std::map<std::string, config::Output>& outputs = attempt_.module().outputs;
    if (outputs.contains(name) || attempt_.ephemeral_outputs_.contains(name)) return attempt_.output(name);
    std::vector<std::string> names;
    for (const auto& [known, declared] : outputs) names.push_back(known);
    diagnostics.error(Code::kUndeclared, "Reference to undeclared output value",
                      fmt::format("An output value with the name \"{}\" has not been declared.{}", name,
                                  hcl::did_you_mean(name, names)),
                      traversal.range());
    return Value::dynamic();
  }

  const Attempt& attempt_;
  lang::Scope* module_;
};

Value Attempt::evaluate(const hcl::Expression* expression) {
  if (expression == nullptr) return {};
  Scope scope(*this, nullptr);
  return lang::evaluate(*expression, scope, diagnostics_);
}

// ---- the variables ----

std::vector<config::VariableOption> Attempt::test_variable_files() const {
  std::vector<config::VariableOption> found;
  const std::string directory = directory_of(runner_.file_.path);
  if (directory == ".") return found;
  const Result<std::vector<DirectoryEntry>, FileError> entries = runner_.effects_.files.list(directory);
  for (const DirectoryEntry& entry : entries ? *entries : std::vector<DirectoryEntry>()) {
    const std::string& name = entry.name;
    const bool is_automatic = name == "terraform.tfvars" || name == "terraform.tfvars.json" ||
                              name.ends_with(".auto.tfvars") || name.ends_with(".auto.tfvars.json");
    if (is_automatic) found.push_back({config::VariableOption::Kind::kFile, join_path(directory, name)});
  }
  return found;
}

Checked<std::map<std::string, Value>> Attempt::collect(const config::Module& declaring,
                                                       std::map<std::string, config::AssignedValue> assigned) {
  config::VariableSources sources = runner_.options_.variables;
  sources.directory = ".";
  sources.undeclared_allowed = true;
  const std::vector<config::VariableOption> files = test_variable_files();
  sources.options.insert(sources.options.begin(), files.begin(), files.end());
  sources.assigned = std::move(assigned);
  return config::collect_variables(runner_.effects_.files, declaring, sources, sources_);
}

// The test file may refer to values from the command line, the environment or files that nothing declares.
void Attempt::add_undeclared_variables() {
  config::Module mentioned;
  for_each_variable(*runner_.file_.files.front().body, [&](const std::string& name, const hcl::Traversal&) {
    if (!root_->variables.contains(name)) mentioned.variables[name].name = name;
  });
  names_.merge(collect(mentioned, {}).value);
}

void Attempt::set_variables() {
  // The test may supply variables that are missing here.
  names_ = collect(*root_, {}).value;
  for (const auto& [name, variable] : root_->variables) {
    if (variable.default_value) names_.try_emplace(name, *variable.default_value);
  }
  add_undeclared_variables();
  std::map<std::string, config::AssignedValue> assigned;
  const auto assign = [&](const std::string& name, const Value& value, const SourceRange& range) {
    names_.insert_or_assign(name, value);
    assigned[name] = {value, range};
  };
  const TestFile& file = runner_.file_;
  Checked<std::map<std::string, Value>> own = collect(file.declared, {});
  for (Diagnostic& one : own.diagnostics.items()) {
    if (one.code != Code::kVariableNotSet) diagnostics_.add(std::move(one));
  }
  for (const auto& [name, variable] : file.declared.variables) {
    const std::optional<Value> value = own.value.contains(name) ? own.value.at(name) : variable.default_value;
    if (value) assign(name, variable.sensitive ? value->with_marks(lang::Marks::kSensitive) : *value, variable.range);
  }
  // The file's values may refer to each other and to the outputs of runs, which exist only after the run has ended.
  std::map<std::string, bool> is_there;
  const std::function<bool(const std::string&)> take = [&](const std::string& name) {
    const auto written = file.variables.find(name);
    if (written == file.variables.end()) return true;
    const auto [known, is_new] = is_there.try_emplace(name, true);
    if (!is_new) return known->second;
    bool is_ready = true;
    hcl::for_each_traversal(*written->second.expression, [&](const hcl::Traversal& used) {
      if (used.steps.empty()) return;
      const std::string& other = used.steps[0].text;
      const bool is_run = used.root == "run" && std::any_of(file.runs.begin(), file.runs.end(),
                                                            [&](const Run& run) { return run.name == other; });
      if ((is_run && !runner_.outputs_.contains(other)) || (used.root == "var" && !take(other))) is_ready = false;
    });
    if (is_ready) assign(name, evaluate(written->second.expression), written->second.expression->range);
    return known->second = is_ready;
  };
  for (const auto& [name, attribute] : file.variables) take(name);
  std::map<std::string, Value> values;
  for (const auto& [name, attribute] : run_.variables) values[name] = evaluate(attribute.expression);
  for (const auto& [name, value] : values) assign(name, value, run_.variables.at(name).expression->range);
  if (diagnostics_.has_errors()) return;
  Checked<std::map<std::string, Value>> collected = collect(*root_, std::move(assigned));
  diagnostics_.append(std::move(collected.diagnostics));
  variables_ = std::move(collected.value);
}

// ---- mocks and overrides ----

void Attempt::put_in(const config::ProviderReference& name, const TestProvider& provider) {
  std::erase_if(root_->providers, [&name](const config::ProviderConfig& each) {
    return each.name == name.name && each.alias == name.alias;
  });
  const bool is_mock = provider.body == nullptr;
  if (!is_mock || !name.alias.empty())
    root_->providers.push_back(
        {name.name, name.alias, is_mock ? empty_file_.body.get() : provider.body, provider.range});
  if (!is_mock) return;
  MockTypes types;
  for (const MockType& type : provider.types)
    types.types[{type.is_data, type.type}] = {evaluate(type.defaults), type.in_plan, type.range};
  const std::string alias = name.alias.empty() ? "" : "." + name.alias;
  const std::string address = fmt::format("provider[\"{}\"]{}", root_->provider_source(name.name), alias);
  mocks_[address] = std::move(types);
  for (const Override& override : provider.overrides) provider_overrides_.emplace_back(address, &override);
}

void Attempt::put_in_providers() {
  for (const TestProvider& provider : runner_.file_.providers) {
    if (run_.providers.empty()) {
      put_in({provider.name, provider.alias, provider.range}, provider);
      continue;
    }
    for (const auto& [child, reference] : run_.providers) {
      if (reference.text() != provider.text()) continue;
      const std::size_t dot = child.find('.');
      put_in({child.substr(0, dot), dot == std::string::npos ? "" : child.substr(dot + 1), reference.range}, provider);
    }
  }
}

// The test's provider blocks are evaluated in the module, and refer to the test's variables and runs.
void Attempt::share_names_with_providers() {
  for (const TestProvider& provider : runner_.file_.providers) {
    if (provider.body == nullptr) continue;
    for_each_variable(*provider.body, [&](const std::string& name, const hcl::Traversal& used) {
      const auto known = names_.find(name);
      if (root_->variables.contains(name) || (known == names_.end() && !runner_.file_.variables.contains(name))) return;
      config::Variable& variable = root_->variables[name];
      variable.name = name;
      variable.range = used.range();
      variable.default_value = known == names_.end() ? Value::dynamic() : known->second;
    });
  }
  std::vector<Value::Member> runs;
  for (const Run& run : runner_.file_.runs) {
    const auto outputs = runner_.outputs_.find(run.name);
    runs.emplace_back(run.name, outputs == runner_.outputs_.end() ? Value::dynamic() : outputs->second);
  }
  root_->test_runs = Value::object(std::move(runs));
}

void Attempt::put_in(const Override& override, const std::string& provider) {
  const Value values = evaluate(override.values);
  if (values.has_content() && !values.type().is_object()) {
    diagnostics_.error("Invalid outputs attribute",
                       fmt::format("The values that override {} must be an object.", override.target),
                       override.values->range);
    return;
  }
  if (override.is_module)
    replaced_[override.target] = values;
  else
    overrides_[{override.target, provider}] = {values, override.in_plan, override.range};
  const auto& paths = graph_.paths();
  const auto& objects = graph_.objects();
  const bool is_there =
      override.is_module
          ? std::any_of(paths.begin(), paths.end(), [&](const auto& path) { return path.address == override.object; })
          : std::any_of(objects.begin(), objects.end(),
                        [&](const auto& object) { return object.text == override.object; });
  if (!is_there && runner_.warned_.insert(override.target).second)
    diagnostics_.warning("Invalid override target",
                         fmt::format("The override target {} does not exist within the configuration under test. This "
                                     "could indicate a typo in the target address or an unnecessary override.",
                                     override.target),
                         override.range);
}

// Such a provider has nothing to do, so it needs no settings and no credentials.
bool Attempt::is_wholly_overridden(const std::string& provider) const {
  for (const auto& [address, resource] : session_->state().resources) {
    if (resource.provider != provider || address.mode != state::Mode::kManaged) continue;
    for (const auto& [key, instance] : resource.instances) {
      if (!is_made_by_mock(instance)) return false;
    }
  }
  return std::ranges::all_of(desired_->resources(), [&](const plan::DesiredResource& each) {
    return each.relay || desired_->providers()[each.provider].address != provider ||
           overrides_.contains({std::string(each.config_address), ""});
  });
}

std::unique_ptr<schema::Provider> Attempt::mock_for(const std::string& address) const {
  const auto found = mocks_.find(address);
  const schema::ProviderSchema* schema = runner_.effects_.providers.schema(plan::provider_source(address));
  // Earlier releases stored overridden objects under "PROVIDER for RESOURCE".
  const bool is_mock =
      found != mocks_.end() || address.find(" for ") != std::string::npos || is_wholly_overridden(address);
  if (schema == nullptr || !is_mock) return nullptr;
  return make_mock_provider(*schema, found == mocks_.end() ? MockTypes() : found->second, runner_.effects_.random);
}

schema::Provider* Attempt::override_for(const std::string& provider, const state::ResourceAddress& resource,
                                        const state::InstanceKey& key) {
  // The most exact target takes precedence, and then the test's override over the provider's.
  const MockValues* values = nullptr;
  for (const std::string& target : {resource.instance_text(key), resource.text(), plan::config_address(resource)}) {
    for (const std::string& scope : {std::string(), provider}) {
      const auto found = overrides_.find({target, scope});
      if (values == nullptr && found != overrides_.end()) values = &found->second;
    }
  }
  // An object is deleted by what created it, whatever the last run overrides.
  const state::Instance* stored =
      cleans_up_ && resource.mode == state::Mode::kManaged ? session_->state().find(resource, key) : nullptr;
  const bool is_mocked = stored != nullptr && stored->current ? is_made_by_mock(*stored) : values != nullptr;
  if (!is_mocked) return nullptr;
  const std::string source = plan::provider_source(provider);
  const schema::ProviderSchema* schema = runner_.effects_.providers.schema(source);
  std::unique_ptr<schema::Provider>& mock = overriding_[{values, source}];
  if (!mock && schema != nullptr)
    mock = make_mock_provider(*schema, {{}, values == nullptr ? MockValues() : *values, true}, runner_.effects_.random);
  return mock.get();
}

// ---- the run ----

// Lifts the rules that do not hold in a test.
void Attempt::adapt_configuration() {
  for (auto& [directory, module] : configuration_->modules) {
    if (module.get() == configuration_->root) root_ = module.get();
    for (auto& [address, resource] : module->resources) {
      if (cleans_up_ && resource.lifecycle->prevent_destroy != nullptr)
        resource.lifecycle.edit().prevent_destroy = nullptr;
    }
  }
  for (const auto& [name, output] : root_->outputs) {
    if (output.ephemeral) ephemeral_outputs_[name] = output;
  }
  std::erase_if(root_->outputs, [](const auto& each) { return each.second.ephemeral; });
}

Diagnostics Attempt::prepare() {
  const Effects& effects = runner_.effects_;
  functions_.files = &effects.files;
  functions_.clock = &effects.loop.clock();
  functions_.random = &effects.random;
  functions_.base_directory = effects.working_directory;
  functions_.plan_time = effects.loop.clock().wall();
  Checked<std::shared_ptr<config::Configuration>> loaded =
      config::load_configuration(effects.files, run_.module, effects.data_directory, &runner_.options_.variables);
  configuration_ = std::move(loaded.value);
  // A test has states of its own, so it ignores a `cloud` block.
  const SourceRange cloud = configuration_->root == nullptr ? SourceRange() : configuration_->root->cloud;
  for (Diagnostic& each : loaded.diagnostics.items()) {
    if (!cloud.valid() || each.subject.file != cloud.file || each.subject.start != cloud.start)
      diagnostics_.add(std::move(each));
  }
  if (diagnostics_.has_errors()) return std::move(diagnostics_);
  adapt_configuration();
  empty_file_ = std::move(hcl::parse_file(std::make_shared<SourceFile>()).value);
  set_variables();
  put_in_providers();
  share_names_with_providers();
  Checked<config::ObjectGraph> graph = config::build_object_graph(*configuration_);
  diagnostics_.append(std::move(graph.diagnostics));
  graph_ = std::move(graph.value);
  // The run's overrides take precedence over the file's, and those over a provider's.
  for (const auto& [provider, override] : provider_overrides_) put_in(*override, provider);
  for (const std::vector<Override>* overrides : {&runner_.file_.overrides, &run_.overrides}) {
    for (const Override& override : *overrides) put_in(override, "");
  }
  if (!diagnostics_.has_errors() && effects.prepare_providers)
    diagnostics_.append(effects.prepare_providers(plan::uses_of(graph_)));
  if (diagnostics_.has_errors()) return std::move(diagnostics_);
  lang::FunctionContext pure = functions_;
  pure.pure = true;
  Diagnostics invalid = plan::validate(*configuration_, graph_, std::move(pure), effects.providers);
  if (invalid.has_errors()) diagnostics_.append(std::move(invalid));
  return std::move(diagnostics_);
}

Task<Diagnostics> Attempt::open() {
  const Effects& effects = runner_.effects_;
  desired_ = std::make_unique<plan::Configured>(*configuration_, graph_, variables_, functions_, "default",
                                                effects.providers, &replaced_);
  store_ = std::make_unique<state::LocalStateStore>(effects.files, effects.loop, effects.random, effects.identity,
                                                    state::LocalStateStore::Options{runner_.state_path(run_), "", "-"});
  session_ = std::make_unique<state::StateSession>(*store_, effects.files, effects.loop, effects.random,
                                                   "errored_test.tfstate");
  Task<Diagnostics> locking = session_->lock("OperationTypeTest", Duration::zero());
  Diagnostics diagnostics = co_await locking;
  if (diagnostics.has_errors()) co_return diagnostics;
  Task<Diagnostics> opening = session_->open();
  diagnostics = co_await opening;
  plan::Environment environment{effects.loop, effects.providers, nullptr,
                                [this](const std::string& address) { return mock_for(address); },
                                std::bind_front(&Attempt::override_for, this)};
  plan_run_ = std::make_unique<plan::PlanRun>(std::move(environment), *desired_, *session_);
  co_return diagnostics;
}

Task<Diagnostics> Attempt::close() {
  if (!session_) co_return Diagnostics{};
  Task<Diagnostics> unlocking = session_->unlock();
  co_return co_await unlocking;
}

plan::PlanOptions Attempt::plan_options(plan::Mode mode) const {
  plan::PlanOptions options;
  options.mode = mode;
  options.warns_of_targets = false;
  for (const auto& [name, value] : variables_) options.variables[name] = {value, module().variables.at(name).sensitive};
  if (mode == plan::Mode::kDestroy) return options;
  options.refresh = run_.refresh;
  options.targets = run_.targets;
  options.replaces = run_.replaces;
  return options;
}

void Attempt::settle(const state::State* applied) {
  values_ = plan::values_after(plan_run_->plan(), applied, *desired_, runner_.effects_.providers);
  desired_->resume(*values_, applied != nullptr);
}

Value Attempt::output(const std::string& name) const {
  config::Evaluation& evaluation = desired_->evaluation();
  Diagnostics reported;  // the plan has reported any errors
  const auto ephemeral = ephemeral_outputs_.find(name);
  if (ephemeral == ephemeral_outputs_.end()) return evaluation.output(evaluation.root(), name, reported);
  return evaluation.evaluate(*ephemeral->second.expression, evaluation.root(), {}, reported)
      .with_marks(ephemeral->second.sensitive ? lang::kSecret : lang::Marks::kEphemeral);
}

Value Attempt::outputs() {
  std::vector<Value::Member> members;
  for (const auto* declared : {&module().outputs, &std::as_const(ephemeral_outputs_)}) {
    for (const auto& [name, written] : *declared) members.emplace_back(name, output(name));
  }
  return Value::object(std::move(members));
}

void Attempt::check_assertions(RunResult& result) {
  config::Evaluation& evaluation = desired_->evaluation();
  const std::unique_ptr<lang::Scope> module = evaluation.scope(evaluation.root(), {});
  Scope scope(*this, module.get());
  for (const config::CheckRule& rule : run_.asserts) {
    ++result.asserts;
    Diagnostics reported;
    const Value condition = lang::evaluate(*rule.condition, scope, reported);
    const Value message = lang::evaluate(*rule.error_message, scope, reported);
    (void)evaluation.take_errors();  // the plan has reported them
    const Result<Value, lang::ConvertError> truth = lang::convert(condition, lang::Type::boolean());
    if (!reported.has_errors() && !condition.is_known()) {
      reported.error(
          "Unknown condition value",
          "Condition expression could not be evaluated at this time. This means you have executed a `run` block "
          "with `command = plan` and one of the values your condition depended on is not known until after the "
          "plan has been applied. Either remove this value from your condition, or execute an `apply` command "
          "from this `run` block. Alternatively, if there is an override for this value, you can make it "
          "available during the plan phase by setting `override_during = plan` in the `override_` block.",
          rule.condition->range);
    } else if (!reported.has_errors() && (!truth || truth->is_null())) {
      reported.error("Invalid condition result", "Condition expression must return either true or false.",
                     rule.condition->range);
    }
    if (reported.has_errors()) {
      result.status = Status::kError;
      result.diagnostics.append(std::move(reported));
      continue;
    }
    if (truth->as_bool()) continue;
    ++result.failed_asserts;
    result.status = std::max(result.status, Status::kFail);
    const Result<Value, lang::ConvertError> text = lang::convert(message, lang::Type::string());
    Diagnostic failed;
    failed.code = Code::kTestAssertion;
    failed.summary = "Test assertion failed";
    failed.detail = any(message.marks_deep() & lang::kSecret)
                        ? "The error message refers to sensitive or ephemeral values, so it is not shown."
                    : text && text->has_content() ? text->as_string()
                                                  : "This check failed, but has an invalid error message.";
    failed.subject = rule.condition->range;
    lang::explain(failed, *rule.condition, scope);
    result.diagnostics.add(std::move(failed));
  }
}

}  // namespace terrace::tftest
