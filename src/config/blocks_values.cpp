// `variable`, `locals` and `output` blocks.
#include <set>

#include <fmt/format.h>

#include "config/block_parts.h"
#include "config/blocks.h"
#include "hcl/parser.h"
#include "hcl/scanner.h"
#include "lang/convert.h"
#include "lang/evaluator.h"

namespace terrace::config {

namespace {

using hcl::Attribute;
using hcl::Block;
using hcl::BodyContent;
using hcl::BodySchema;

// "string", "list" and "map" in quotes are of old configurations.
void legacy_type(const std::string& word, const SourceRange& range, Variable& variable, Diagnostics& diagnostics) {
  if (word == "string") {
    variable.constraint.type = lang::Type::string();
  } else if (word == "list") {
    variable.constraint.type = lang::Type::list(lang::Type::dynamic());
  } else if (word == "map") {
    variable.constraint.type = lang::Type::map(lang::Type::dynamic());
  } else {
    diagnostics.error(
        "Invalid legacy variable type hint",
        "To provide a full type expression, remove the surrounding quotes and give the type expression directly.",
        range);
    return;
  }
  diagnostics.error(
      "Invalid quoted type constraints",
      fmt::format("Terraform 0.11 and earlier required type constraints to be given in quotes, but that form is now "
                  "deprecated and will be removed in a future version of Terraform. Remove the quotes around \"{}\".",
                  word),
      range);
}

// Older modules write `list` and `map` without the type of the elements.
Checked<lang::TypeConstraint> variable_type(const hcl::Expression& expression) {
  const hcl::Traversal* word = hcl::as_traversal(expression);
  if (word == nullptr || !word->steps.empty() || (word->root != "list" && word->root != "map"))
    return lang::parse_type_constraint(expression);
  const lang::Type any = lang::Type::dynamic();
  Checked<lang::TypeConstraint> result;
  result.value.type = word->root == "list" ? lang::Type::list(any) : lang::Type::map(any);
  return result;
}

void read_default(Variable& variable, const Attribute& attribute, Diagnostics& diagnostics) {
  std::optional<lang::Value> value = lang::constant(*attribute.expression, diagnostics);
  if (!value) return;
  if (variable.has_type) {
    if (variable.constraint.defaults && !value->is_null())
      *value = lang::apply_defaults(*variable.constraint.defaults, *value);
    Result<lang::Value, lang::ConvertError> converted = lang::convert(*value, variable.constraint.type);
    if (!converted) {
      diagnostics.error("Invalid default value for variable",
                        fmt::format("This default value is not compatible with the variable's type constraint: {}.",
                                    converted.error().message),
                        attribute.expression->range);
      return;
    }
    *value = *std::move(converted);
  }
  if (!variable.nullable && value->is_null()) {
    diagnostics.error("Invalid default value for variable", "A null default value is not valid when nullable=false.",
                      attribute.expression->range);
    return;
  }
  variable.default_value = std::move(value);
}

}  // namespace

void read_locals(Module& module, const Block& block, bool overriding, Diagnostics& diagnostics) {
  Checked<std::vector<Attribute>> attributes = block.body->just_attributes();
  diagnostics.append(std::move(attributes.diagnostics));
  for (const Attribute& attribute : attributes.value) {
    if (!hcl::is_identifier(attribute.name)) {
      diagnostics.error("Invalid local value name",
                        "A name must start with a letter or underscore and may contain only letters, digits, "
                        "underscores, and dashes.",
                        attribute.name_range);
      continue;
    }
    if (overriding && module.locals.count(attribute.name) == 0) {
      diagnostics.error("Missing base local value definition to override",
                        fmt::format("There is no local value named \"{}\". An override file can only override a "
                                    "local value that was already defined in a primary configuration file.",
                                    attribute.name),
                        attribute.name_range);
      continue;
    }
    if (!overriding &&
        is_duplicate(module.locals, attribute.name, {"local value definition", "defined", "Local value names"},
                     fmt::format("A local value named \"{}\"", attribute.name), attribute.name_range, diagnostics))
      continue;
    module.locals[attribute.name] = Local{attribute.name, attribute.expression, attribute.name_range};
  }
}

void read_variable(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"description", false, true},
                                      {"default", false, true},
                                      {"type", false},
                                      {"sensitive", false},
                                      {"ephemeral", false},
                                      {"nullable", false},
                                      {"const", false},
                                      {"deprecated", false, true}},
                                     {{"validation", {}}}};
  Checked<BodyContent> content = block.body->content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  Variable variable;
  variable.name = block.labels[0];
  variable.range = block.definition_range;
  static const std::set<std::string> kReserved = {"source",
                                                  "version",
                                                  "providers",
                                                  "count",
                                                  "for_each",
                                                  "lifecycle",
                                                  "depends_on",
                                                  "locals",
                                                  "provider",
                                                  "_",
                                                  "ignore_nested_deprecations"};
  if (kReserved.count(variable.name) != 0) {
    diagnostics.error(
        "Invalid variable name",
        fmt::format("The variable name \"{}\" is reserved due to its special meaning inside module blocks.",
                    variable.name),
        block.label_ranges[0]);
    return;
  }
  if (is_duplicate(module.variables, variable.name, {"variable declaration", "declared", "Variable names"},
                   fmt::format("A variable named \"{}\"", variable.name), block.definition_range, diagnostics))
    return;
  set_string(content.value, "description", variable.description, diagnostics);
  set_bool(content.value, "sensitive", variable.sensitive, diagnostics);
  set_bool(content.value, "ephemeral", variable.ephemeral, diagnostics);
  set_bool(content.value, "nullable", variable.nullable, diagnostics);
  set_bool(content.value, "const", variable.is_const, diagnostics);
  set_string(content.value, "deprecated", variable.deprecated, diagnostics);
  if (variable.is_const && (variable.sensitive || variable.ephemeral)) {
    const char* other = variable.sensitive ? "sensitive" : "ephemeral";
    diagnostics.error(
        fmt::format("Const variable cannot be {}", other),
        fmt::format("Values of const variables appear in module sources. Remove \"const\" or \"{}\".", other),
        variable.range);
  }
  if (const Attribute* type = content.value.find("type")) {
    variable.has_type = true;
    const std::string* quoted = hcl::as_literal_string(*type->expression);
    const SourceRange& place = type->expression->range;
    if (quoted != nullptr && place.file->path.ends_with(".json")) {
      Checked<hcl::ExpressionPtr> written = hcl::parse_expression_text(*quoted, place);
      diagnostics.append(std::move(written.diagnostics));
      if (written.value) {
        Checked<lang::TypeConstraint> constraint = variable_type(*written.value);
        diagnostics.append(std::move(constraint.diagnostics));
        variable.constraint = std::move(constraint.value);
      }
    } else if (quoted != nullptr) {
      legacy_type(*quoted, type->expression->range, variable, diagnostics);
    } else {
      Checked<lang::TypeConstraint> constraint = variable_type(*type->expression);
      diagnostics.append(std::move(constraint.diagnostics));
      variable.constraint = std::move(constraint.value);
    }
  }
  if (const Attribute* fallback = content.value.find("default")) read_default(variable, *fallback, diagnostics);
  for (const Block& inner : content.value.blocks) {
    std::optional<CheckRule> rule = read_rule(inner, diagnostics);
    if (!rule) continue;
    bool tests = false;
    hcl::for_each_traversal(*rule->condition, [&](const hcl::Traversal& one) {
      tests = tests || (one.root == "var" && !one.steps.empty() && one.steps[0].text == variable.name);
    });
    if (!tests) {
      diagnostics.error("Invalid variable validation condition",
                        fmt::format("The condition for variable \"{0}\" must refer to var.{0} in order to test "
                                    "incoming values.",
                                    variable.name),
                        rule->condition->range);
    }
    variable.validations.push_back(*rule);
  }
  module.variables[variable.name] = std::move(variable);
}

void read_output(Module& module, const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"description", false, true},
                                      {"value", true},
                                      {"depends_on", false},
                                      {"type", false},
                                      {"sensitive", false},
                                      {"ephemeral", false},
                                      {"deprecated", false, true}},
                                     {{"precondition", {}}}};
  Checked<BodyContent> content = block.body->content(kSchema);
  diagnostics.append(std::move(content.diagnostics));
  Output output;
  output.name = block.labels[0];
  output.range = block.definition_range;
  if (is_duplicate(module.outputs, output.name, {"output definition", "defined", "Output names"},
                   fmt::format("An output named \"{}\"", output.name), block.definition_range, diagnostics))
    return;
  set_string(content.value, "description", output.description, diagnostics);
  set_bool(content.value, "sensitive", output.sensitive, diagnostics);
  set_bool(content.value, "ephemeral", output.ephemeral, diagnostics);
  set_string(content.value, "deprecated", output.deprecated, diagnostics);
  if (const Attribute* value = content.value.find("value")) output.expression = value->expression;
  if (const Attribute* type = content.value.find("type")) {
    Checked<lang::TypeConstraint> constraint =
        lang::parse_type_constraint(unquoted(module, *type->expression, diagnostics));
    diagnostics.append(std::move(constraint.diagnostics));
    output.constraint = std::move(constraint.value);
  }
  if (const Attribute* depends_on = content.value.find("depends_on"))
    output.depends_on = static_references(*depends_on, diagnostics);
  for (const Block& inner : content.value.blocks) {
    if (std::optional<CheckRule> rule = read_rule(inner, diagnostics)) output.preconditions.push_back(*rule);
  }
  if (output.expression != nullptr) module.outputs[output.name] = std::move(output);
}

}  // namespace terrace::config
