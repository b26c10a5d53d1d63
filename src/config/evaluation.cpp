#include "config/evaluation.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "diag/location.h"
#include "hcl/native_body.h"
#include "lang/convert.h"
#include "lang/explain.h"

namespace terrace::config {

using lang::Marks;
using lang::Type;
using lang::Value;

Evaluation::Evaluation(const Configuration& configuration, std::map<std::string, Value> root_variables,
                       lang::FunctionContext functions, ResourceValues& resources, std::string workspace)
    : configuration_(configuration),
      root_variables_(std::move(root_variables)),
      functions_(std::move(functions)),
      resources_(resources),
      workspace_(std::move(workspace)),
      root_(std::make_unique<ModuleInstance>()) {
  root_->module = configuration.root;
}

Evaluation::~Evaluation() = default;

namespace {

const char* summary_of(Code rule) {
  switch (rule) {
    case Code::kVariableValidation:
      return "Invalid value for variable";
    case Code::kPrecondition:
      return "Resource precondition failed";
    case Code::kPostcondition:
      return "Resource postcondition failed";
    case Code::kOutputPrecondition:
      return "Module output value precondition failed";
    default:
      return "Check block assertion failed";
  }
}

// Of a variable or an output.
template <typename Declaration>
Marks marks_of(const Declaration& declared) {
  return (declared.sensitive ? Marks::kSensitive : Marks::kNone) |
         (declared.ephemeral ? Marks::kEphemeral : Marks::kNone);
}

RuleSubject subject_in(const ModuleInstance& module, const std::string& name) {
  if (module.address.empty()) return {name, name};
  return {module.static_address + "." + name, module.address + "." + name};
}

}  // namespace

Value Evaluation::memoized(std::unordered_map<std::string, ModuleInstance::Memo>& memos, const std::string& name,
                           const std::function<Value()>& make) {
  ModuleInstance::Memo& memo = memos[name];
  // A cycle has been reported by the graph of the configuration; here it only must not run for ever.
  if (memo.state == ModuleInstance::Memo::State::kRunning) return Value::dynamic();
  if (memo.state == ModuleInstance::Memo::State::kDone) return memo.value;
  // Each link of a chain takes some of the thread's stack.
  constexpr int kLongestChain = 10'000;
  thread_local int chain = 0;
  if (chain == kLongestChain) {
    errors_.error("Chain of references is too long",
                  fmt::format("\"{}\" is at the end of {} local values, variables and outputs that each refer to the "
                              "next one. That is the limit. Refer to the value more directly.",
                              name, kLongestChain));
    return Value::dynamic();
  }
  memo.state = ModuleInstance::Memo::State::kRunning;
  ++chain;
  Value value = make();
  --chain;
  ModuleInstance::Memo& done = memos[name];
  done.value = value;
  done.state = ModuleInstance::Memo::State::kDone;
  return value;
}

Value Evaluation::variable(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics) {
  if (!is_isolated_ || module.variables[name].state != ModuleInstance::Memo::State::kNone)
    return validated_variable(module, name, diagnostics);
  // Only the variable's own rules see the value that it was given.
  (void)validated_variable(module, name, diagnostics);
  const Variable& variable = module.module->variables.at(name);
  return module.variables[name].value = Value::unknown(variable.constraint.type).with_marks(marks_of(variable));
}

Value Evaluation::validated_variable(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics) {
  const Variable& variable = module.module->variables.at(name);
  if (variable.validations.empty() || module.variables[name].state != ModuleInstance::Memo::State::kNone)
    return plain_variable(module, name, diagnostics);
  std::size_t before = diagnostics.items().size();
  Value value = plain_variable(module, name, diagnostics);
  if (diagnostics.items().size() > before) return value;
  // The rules refer to the variable, so its value has to be there before them.
  for (const CheckRule& rule : variable.validations) {
    std::size_t first = diagnostics.items().size();
    check_rule(rule, Code::kVariableValidation, subject_in(module, "var." + name), module, {}, diagnostics);
    for (std::size_t i = first; i < diagnostics.items().size(); ++i) {
      Diagnostic& failed = diagnostics.items()[i];
      // One with a brief is of another variable, which this rule has read.
      if (failed.code != Code::kVariableValidation || !failed.brief.empty()) continue;
      failed.brief = failed.detail;
      failed.detail += fmt::format("\n\nThis was checked by the validation rule at {}.", file_and_range(rule.range));
      failed.subject = module.call != nullptr && module.call->arguments.count(name) != 0
                           ? module.call->arguments.at(name).expression->range
                           : variable.range;
      failed.context = {};
    }
  }
  if (diagnostics.items().size() > before) module.variables[name].value = Value::dynamic();
  return module.variables[name].value;
}

Result<Value, lang::ConvertError> Evaluation::converted_argument(const Variable& variable, const Value& given) {
  const auto last = conversions_.find(&variable);
  if (last != conversions_.end() && last->second.first.is_copy_of(given)) return last->second.second;
  const lang::TypeConstraint& constraint = variable.constraint;
  Result<Value, lang::ConvertError> converted = lang::convert(
      constraint.defaults && given.has_content() ? lang::apply_defaults(*constraint.defaults, given) : given,
      constraint.type);
  if (converted && !given.type().is_primitive()) conversions_[&variable] = {given, *converted};
  return converted;
}

Value Evaluation::plain_variable(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics) {
  return memoized(module.variables, name, [&]() -> Value {
    const Variable& variable = module.module->variables.at(name);
    const Marks marks = marks_of(variable);
    std::optional<Value> value;
    SourceRange place = variable.range;
    if (module.call == nullptr) {
      auto given = root_variables_.find(name);
      if (given != root_variables_.end()) value = given->second;
    } else {
      auto argument = module.call->arguments.find(name);
      if (argument != module.call->arguments.end()) {
        InstanceContext context;
        context.key = &module.key;
        context.each_value = &module.each_value;
        value = evaluate(*argument->second.expression, *module.parent, context, diagnostics);
        place = argument->second.expression->range;
        if (!variable.ephemeral && any(value->marks_deep() & Marks::kEphemeral)) {
          diagnostics.error("Ephemeral value not allowed",
                            "This input variable is not declared as accepting ephemeral values, so it cannot be set to "
                            "a result derived from an ephemeral value.",
                            place);
          return Value::unknown(variable.constraint.type);
        }
      }
    }
    if (value && value->is_null() && !variable.nullable && variable.default_value) value.reset();
    if (!value) {
      Value fallback = variable.default_value ? *variable.default_value : Value::unknown(variable.constraint.type);
      return fallback.with_marks(marks);
    }
    Result<Value, lang::ConvertError> converted = converted_argument(variable, *value);
    if (!converted) {
      diagnostics.error("Invalid value for input variable",
                        fmt::format("The given value is not suitable for {}var.{} declared at {}: {}.",
                                    module.static_address.empty() ? "" : module.static_address + ".", name,
                                    file_and_range(variable.range), converted.error().message),
                        place);
      return Value::unknown(variable.constraint.type);
    }
    Value result = *std::move(converted);
    if (result.is_null() && !variable.nullable) {
      diagnostics.error("Required variable not set",
                        fmt::format("The given value is not suitable for var.{}: the variable is not nullable, so its "
                                    "value must not be null.",
                                    name),
                        place);
    }
    return result.with_marks(marks);
  });
}

Value Evaluation::local(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics) {
  return memoized(module.locals, name,
                  [&] { return evaluate(*module.module->locals.at(name).expression, module, {}, diagnostics); });
}

const Value* Evaluation::replacement(const ModuleInstance& module) const {
  if (replaced_ == nullptr || replaced_->empty() || module.call == nullptr) return nullptr;
  const std::string call = module.address.substr(0, module.address.size() - key_text(module.key).size());
  for (const std::string* address : {&module.address, &call, &module.static_address}) {
    if (const auto found = replaced_->find(*address); found != replaced_->end()) return &found->second;
  }
  return nullptr;
}

Value Evaluation::output(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics) {
  return memoized(module.outputs, name, [&]() -> Value {
    const Output& output = module.module->outputs.at(name);
    if (const Value* outputs = replacement(module)) {
      const Value* given = outputs->has_content() ? outputs->find_attribute(name) : nullptr;
      return (given == nullptr ? Value() : *given).with_marks(marks_of(output));
    }
    std::size_t before = diagnostics.items().size();
    check_rules(output.preconditions, Code::kOutputPrecondition, subject_in(module, "output." + name), module, {},
                diagnostics);
    if (diagnostics.items().size() > before) return Value::dynamic();
    Value value = evaluate(*output.expression, module, {}, diagnostics);
    if (diagnostics.items().size() > before) return Value::dynamic();
    if (output.constraint) {
      if (output.constraint->defaults) value = lang::apply_defaults(*output.constraint->defaults, value);
      Result<Value, lang::ConvertError> converted = lang::convert(value, output.constraint->type);
      if (!converted) {
        diagnostics.error("Invalid output value",
                          fmt::format("The value is not suitable for the type of output \"{}\": {}.", name,
                                      converted.error().message),
                          output.expression->range);
        return Value::dynamic();
      }
      value = *std::move(converted);
    }
    if (output.ephemeral && module.call == nullptr) {
      diagnostics.error("Ephemeral output not allowed",
                        "Ephemeral outputs are not allowed in the root module: its outputs are kept in the state.",
                        output.range);
      return Value::dynamic();
    }
    if (!output.ephemeral && any(value.marks_deep() & Marks::kEphemeral)) {
      diagnostics.error("Ephemeral value not allowed",
                        "This output value is not declared as returning an ephemeral value, so it cannot be set to a "
                        "result derived from an ephemeral value.",
                        output.expression->range);
      return Value::dynamic();
    }
    if (!output.sensitive && module.call == nullptr && any(value.marks_deep() & Marks::kSensitive)) {
      diagnostics.error("Output refers to sensitive values",
                        "To reduce the risk of accidentally exporting sensitive data that was intended to be only "
                        "internal, Terraform requires that any root module "
                        "output containing sensitive data be explicitly marked as sensitive, to confirm your "
                        "intent.\n\nIf you do intend to export this data, annotate "
                        "the output value as sensitive by adding the following argument:\n    sensitive = true",
                        output.range);
      return Value::dynamic();
    }
    return value.with_marks(marks_of(output));
  });
}

Value Evaluation::call_value(ModuleInstance& module, const ModuleCall& call, Diagnostics& diagnostics) {
  if (call.module == nullptr) return Value::dynamic();
  ModuleInstance::Children& made = children(module, call, diagnostics);
  if (made.value) return *made.value;
  if (made.expansion.kind == Expansion::Kind::kUnknown) return Value::dynamic();
  bool is_final = true;
  std::vector<Value> instances;
  for (const std::unique_ptr<ModuleInstance>& child : made.instances) {
    std::vector<Value::Member> members;
    for (const auto& [name, declared] : call.module->outputs) {
      members.emplace_back(name, output(*child, name, diagnostics));
      is_final = is_final && child->outputs[name].state == ModuleInstance::Memo::State::kDone;
    }
    instances.push_back(Value::object(std::move(members)));
  }
  Value value;
  if (made.expansion.kind == Expansion::Kind::kForEach) {
    std::vector<Value::Member> members;
    for (std::size_t i = 0; i < instances.size(); ++i)
      members.emplace_back(made.expansion.each[i].first, std::move(instances[i]));
    value = Value::object(std::move(members));
  } else {
    value = made.expansion.kind == Expansion::Kind::kCount ? Value::tuple(std::move(instances)) : instances[0];
  }
  if (is_final) made.value = value;
  return value;
}

ModuleInstance::Children& Evaluation::children(ModuleInstance& module, const ModuleCall& call,
                                               Diagnostics& diagnostics) {
  auto found = module.children.find(call.name);
  if (found != module.children.end()) return found->second;
  Expansion expansion = expand(call.count, call.for_each, module, diagnostics);
  ModuleInstance::Children& made = module.children[call.name];
  made.expansion = std::move(expansion);
  std::string dot = module.address.empty() ? "" : module.address + ".";
  std::string static_dot = module.static_address.empty() ? "" : module.static_address + ".";
  for (std::size_t i = 0; i < made.expansion.size(); ++i) {
    auto child = std::make_unique<ModuleInstance>();
    child->module = call.module;
    child->call = &call;
    child->parent = &module;
    child->key = made.expansion.key(i);
    if (made.expansion.kind == Expansion::Kind::kForEach) child->each_value = made.expansion.each[i].second;
    child->address = fmt::format("{}module.{}{}", dot, call.name, key_text(child->key));
    child->static_address = fmt::format("{}module.{}", static_dot, call.name);
    made.instances.push_back(std::move(child));
  }
  return made;
}

std::vector<ModuleInstance*> Evaluation::all_instances(Diagnostics& diagnostics) {
  std::vector<ModuleInstance*> all = {root_.get()};
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (const auto& [name, call] : all[i]->module->calls) {
      if (call.module == nullptr) continue;
      for (const std::unique_ptr<ModuleInstance>& child : children(*all[i], call, diagnostics).instances)
        all.push_back(child.get());
    }
  }
  return all;
}

void Evaluation::check_rules(const std::vector<CheckRule>& rules, Code kind, const RuleSubject& subject,
                             ModuleInstance& module, const InstanceContext& context, Diagnostics& diagnostics) {
  for (const CheckRule& rule : rules) check_rule(rule, kind, subject, module, context, diagnostics);
}

void Evaluation::rule_failed(const RuleSubject& subject, std::string message) {
  RuleOutcome& outcome = outcomes_[subject.config_address][subject.address];
  outcome.status = std::max(outcome.status, RuleStatus::kFail);
  outcome.messages.push_back(std::move(message));
}

void Evaluation::check_rule(const CheckRule& rule, Code kind, const RuleSubject& subject, ModuleInstance& module,
                            const InstanceContext& context, Diagnostics& diagnostics) {
  RuleOutcome& outcome = outcomes_[subject.config_address][subject.address];
  auto came_to = [&outcome](RuleStatus status) { outcome.status = std::max(outcome.status, status); };
  std::size_t before = diagnostics.items().size();
  Value condition = evaluate(*rule.condition, module, context, diagnostics);
  // A mistake in the message counts even where the rule holds.
  Value message = evaluate(*rule.error_message, module, context, diagnostics);
  if (diagnostics.items().size() > before) return came_to(RuleStatus::kError);
  if (!condition.is_known()) return came_to(RuleStatus::kUnknown);
  Result<Value, lang::ConvertError> truth = lang::convert(condition, Type::boolean());
  if (!truth || truth->is_null()) {
    diagnostics.error(
        kind == Code::kVariableValidation ? "Invalid variable validation result" : "Invalid condition result",
        fmt::format("Condition expression must return either true or false{}.", truth ? ", not null" : ""),
        rule.condition->range);
    return came_to(RuleStatus::kError);
  }
  if (truth->as_bool()) return;
  std::string text = "This check failed, but has an invalid error message.";
  Result<Value, lang::ConvertError> string = lang::convert(message, Type::string());
  if (any(message.marks_deep() & lang::kSecret)) {
    text = "This check failed, but its error message refers to sensitive or ephemeral values, so it is not shown.";
  } else if (string && string->has_content()) {
    text = string->as_string();
  }
  Diagnostic failed;
  failed.code = kind;
  failed.rule = rule.condition->range;
  failed.summary = summary_of(kind);
  failed.detail = text;
  failed.subject = rule.condition->range;
  failed.address = module.address;
  lang::explain(failed, *rule.condition, *scope(module, context));
  diagnostics.add(std::move(failed));
  rule_failed(subject, std::move(text));
}

}  // namespace terrace::config
