#include "config/constants.h"

#include "lang/convert.h"
#include "lang/evaluator.h"
#include "lang/value_text.h"

namespace terrace::config {

using lang::Value;

class Constants::Names final : public lang::Scope {
 public:
  explicit Names(const Constants& constants) : constants_(constants) {}
  const lang::FunctionContext& functions() const override { return functions_; }

  Value resolve(const hcl::Traversal& traversal, std::size_t& used, Diagnostics& diagnostics) override {
    used = 1;
    const std::string name = traversal.steps.empty() ? "" : traversal.steps[0].text;
    const auto variable = constants_.variables_.find(name);
    if (traversal.root == "var" && variable != constants_.variables_.end()) return variable->second;
    const auto local = constants_.module_.locals.find(name);
    if (traversal.root == "local" && local != constants_.module_.locals.end()) {
      // The configuration's graph reports a cycle.
      const auto [known, is_new] = constants_.locals_.try_emplace(name);
      if (is_new) {
        Diagnostics own;
        Value value = lang::evaluate(*local->second.expression, *this, own);
        if (!own.has_errors()) known->second = std::move(value);
      }
      if (known->second) return *known->second;
    }
    diagnostics.error("Unknown value", "", traversal.range());
    return Value::dynamic();
  }

 private:
  const Constants& constants_;
  lang::FunctionContext functions_;
};

Constants::Constants(const Module& module, const Passed& passed) : module_(module) {
  for (const auto& [name, variable] : module.variables) {
    if (!variable.is_const) continue;
    std::optional<Value> value = passed(module, variable);
    if (!value) value = variable.default_value;
    Result<Value, lang::ConvertError> converted = lang::convert(value.value_or(Value()), variable.constraint.type);
    if (converted && converted->is_wholly_known() && !converted->is_null()) variables_[name] = *std::move(converted);
  }
}

std::optional<Value> Constants::evaluate(const hcl::Expression& expression) const {
  Names names(*this);
  Diagnostics diagnostics;
  Value value = lang::evaluate(expression, names, diagnostics);
  if (diagnostics.has_errors() || !value.is_wholly_known()) return std::nullopt;
  return value;
}

std::string Constants::text() const {
  std::string text;
  for (const auto& [name, value] : variables_) text += name + " = " + lang::value_text(value) + "\n";
  return text;
}

}  // namespace terrace::config
