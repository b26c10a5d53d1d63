// The rules of a configuration: validations, conditions, `check` blocks and prevent_destroy.
#include <fmt/format.h>

#include <algorithm>
#include "lang/convert.h"
#include "lang/explain.h"
#include "plan/configured.h"

namespace terrace::plan {

using lang::Value;

namespace {

// Returns the rules that an object of the configuration must satisfy.
std::vector<config::CheckRule> rules_of(const config::Object& object) {
  if (object.kind == config::ObjectKind::kVariable)
    return static_cast<const config::Variable*>(object.subject)->validations;
  if (object.kind == config::ObjectKind::kOutput)
    return static_cast<const config::Output*>(object.subject)->preconditions;
  if (object.kind == config::ObjectKind::kCheck) return static_cast<const config::Check*>(object.subject)->asserts;
  if (object.kind != config::ObjectKind::kResource) return {};
  std::vector<config::CheckRule> rules = object.resource().lifecycle->preconditions;
  const std::vector<config::CheckRule>& after = object.resource().lifecycle->postconditions;
  rules.insert(rules.end(), after.begin(), after.end());
  return rules;
}

state::CheckStatus status_of(config::RuleStatus status) {
  switch (status) {
    case config::RuleStatus::kPass:
      return state::CheckStatus::kPass;
    case config::RuleStatus::kFail:
      return state::CheckStatus::kFail;
    case config::RuleStatus::kError:
      return state::CheckStatus::kError;
    case config::RuleStatus::kUnknown:
      break;
  }
  return state::CheckStatus::kUnknown;
}

// Builds an instance that the call no longer has. It gets the call's variables, without each.value.
std::unique_ptr<config::ModuleInstance> former_instance(config::ModuleInstance& parent, const config::ModuleCall& call,
                                                        const state::InstanceKey& key) {
  auto made = std::make_unique<config::ModuleInstance>();
  made->module = call.module;
  made->call = &call;
  made->parent = &parent;
  made->key = key;
  made->each_value = Value::dynamic();
  made->address = in_module(parent.address, "module." + call.name + state::key_text(key));
  made->static_address = in_module(parent.static_address, "module." + call.name);
  return made;
}

}  // namespace

Diagnostics Configured::check_variables() {
  Diagnostics diagnostics;
  config::ModuleInstance& root = evaluation_->root();
  for (const auto& [name, variable] : root.module->variables) evaluation_->variable(root, name, diagnostics);
  return diagnostics;
}

Diagnostics Configured::check_modules() {
  Diagnostics diagnostics;
  for (const config::Object& object : graph_.objects()) {
    using Kind = config::ObjectKind;
    // Nothing else expands the call of a module that has no objects.
    if (object.kind == Kind::kModuleCall) {
      Diagnostics reported;
      for (config::ModuleInstance* module : instances_of(object.module_path, reported))
        evaluation_->children(*module, *static_cast<const config::ModuleCall*>(object.subject), reported);
      diagnostics.append(without_unknown_counts(std::move(reported)));
    }
    if (object.kind != Kind::kVariable && object.kind != Kind::kLocal && object.kind != Kind::kOutput &&
        object.kind != Kind::kCheck)
      continue;
    if (!rules_of(object).empty()) evaluation_->expanded(object.text);
    Diagnostics reported;
    bool unknown = false;
    std::vector<config::ModuleInstance*> modules = instances_of(object.module_path, reported, &unknown);
    diagnostics.append(unknown ? without_unknown_counts(std::move(reported)) : std::move(reported));
    if (unknown) continue;
    for (config::ModuleInstance* module : modules) {
      if (object.kind == Kind::kCheck)
        diagnostics.append(run_check(*static_cast<const config::Check*>(object.subject), object.text, *module));
      else if (object.kind == Kind::kVariable)
        evaluation_->variable(*module, static_cast<const config::Variable*>(object.subject)->name, diagnostics);
      else if (object.kind == Kind::kLocal)
        evaluation_->local(*module, static_cast<const config::Local*>(object.subject)->name, diagnostics);
      else
        evaluation_->output(*module, static_cast<const config::Output*>(object.subject)->name, diagnostics);
    }
  }
  return diagnostics;
}

Diagnostics Configured::run_check(const config::Check& check, const std::string& config_address,
                                  config::ModuleInstance& module) {
  Diagnostics diagnostics;
  // Without its data source there is nothing to check.
  if (unread_checks_.contains(in_module(module.address, "check." + check.name))) return diagnostics;
  for (const config::CheckRule& rule : check.asserts) {
    Diagnostics reported;
    evaluation_->check_rules({rule}, Code::kCheckAssertion,
                             {config_address, in_module(module.address, "check." + check.name)}, module, {}, reported);
    for (Diagnostic& one : reported.items()) {
      if (one.code == Code::kCheckAssertion) one.severity = Severity::kWarning;
    }
    if (functions_.pure && reported.empty() &&
        !evaluation_->evaluate(*rule.condition, module, {}, reported).is_known()) {
      Diagnostic later;
      later.code = Code::kCheckAssertion;
      later.severity = Severity::kWarning;
      later.summary = "Check block assertion known after apply";
      later.detail =
          "The condition could not be evaluated at this time, a result will be known when this plan is applied.";
      later.subject = rule.condition->range;
      lang::explain(later, *rule.condition, *evaluation_->scope(module, {}));
      reported.add(std::move(later));
    }
    diagnostics.append(std::move(reported));
  }
  return diagnostics;
}

void Configured::check_failed(uint32_t resource, const DesiredInstance& instance, std::string message) {
  std::string check = "check." + *sources_[resource].resource->in_check;
  unread_checks_.insert(in_module(modules_[instance.module]->address, check));
  evaluation_->rule_failed({in_module(graph_.paths()[sources_[resource].path].address, check),
                            in_module(modules_[instance.module]->address, check)},
                           std::move(message));
}

std::vector<state::CheckResult> Configured::checks() const {
  std::vector<state::CheckResult> results;
  for (const config::Object& object : graph_.objects()) {
    if (rules_of(object).empty()) continue;
    state::CheckResult result;
    result.kind = object.kind == config::ObjectKind::kVariable ? "var"
                  : object.kind == config::ObjectKind::kOutput ? "output"
                  : object.kind == config::ObjectKind::kCheck  ? "check"
                                                               : "resource";
    result.config = object.text;
    auto checked = evaluation_->outcomes().find(object.text);
    if (checked != evaluation_->outcomes().end()) {
      for (const auto& [address, outcome] : checked->second)
        result.objects.push_back({address, status_of(outcome.status), outcome.messages});
      result.sum_up();
    }
    results.push_back(std::move(result));
  }
  return results;
}

Diagnostics Configured::check(uint32_t resource, const DesiredInstance& instance,
                              const std::vector<config::CheckRule>& rules, Code kind, const Value* self) {
  Diagnostics diagnostics;
  if (rules.empty()) return diagnostics;
  const Source& source = sources_[resource];
  config::ModuleInstance& module = *modules_[instance.module];
  config::InstanceContext context;
  if (repetition(resource) != Repetition::kSingle) context.key = &instance.key;
  context.each_value = each_value(source, instance);
  context.self = self;
  std::string address = in_module(module.address, source.resource->address()) + state::key_text(instance.key);
  evaluation_->check_rules(rules, kind, {std::string(resources_[resource].config_address), std::move(address)}, module,
                           context, diagnostics);
  return diagnostics;
}

Diagnostics Configured::check_request(uint32_t resource, const DesiredInstance& instance) {
  return check(resource, instance, sources_[resource].resource->lifecycle->preconditions, Code::kPrecondition, nullptr);
}

Diagnostics Configured::check_result(uint32_t resource, const DesiredInstance& instance, const Value& value) {
  return check(resource, instance, sources_[resource].resource->lifecycle->postconditions, Code::kPostcondition,
               &value);
}

Checked<bool> Configured::prevents_destroy(uint32_t resource, const std::string& module) {
  Checked<bool> result{false, {}};
  const hcl::Expression* expression = sources_[resource].resource->lifecycle->prevent_destroy;
  if (expression == nullptr) return result;
  config::ModuleInstance* place = &evaluation_->root();
  std::vector<std::unique_ptr<config::ModuleInstance>> gone;
  for (const state::ModuleStep& step : state::module_steps(module)) {
    const config::ModuleCall& call = place->module->calls.at(step.name);
    Diagnostics of_others;
    const config::ModuleInstance::Children& children = evaluation_->children(*place, call, of_others);
    if (const std::optional<size_t> index = children.expansion.find(step.key)) {
      place = children.instances[*index].get();
    } else {
      gone.push_back(former_instance(*place, call, step.key));
      place = gone.back().get();
    }
  }
  const Result<Value, lang::ConvertError> truth =
      lang::convert(evaluation_->evaluate(*expression, *place, {}, result.diagnostics), lang::Type::boolean());
  if (result.diagnostics.has_errors()) return result;
  if (truth && truth->has_content()) {
    result.value = truth->as_bool();
    return result;
  }
  const char* why = !truth || truth->is_null() ? "The value must be true or false."
                    : gone.empty()
                        ? "The value is not known until apply. Use a value that is known during the plan."
                        : "The value depends on an instance of a module that is no longer in the configuration. Add "
                          "the instance again and run \"terrace destroy\" with -target for it.";
  result.diagnostics.error("Invalid value for prevent_destroy", why, expression->range);
  return result;
}

}  // namespace terrace::plan
