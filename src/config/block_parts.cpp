#include "config/block_parts.h"

#include <algorithm>

#include <fmt/format.h>

#include "config/provider_names.h"
#include "diag/location.h"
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

}  // namespace

void say_duplicate(const SourceRange& first, const DuplicateWording& wording, const std::string& detail_name,
                   const SourceRange& range, Diagnostics& diagnostics) {
  diagnostics.error(fmt::format("Duplicate {}", wording.what),
                    fmt::format("{} was already {} at {}. {} must be unique within a module.", detail_name,
                                wording.verb, file_and_range(first), wording.names),
                    range);
}

namespace {

// The argument as a constant of `type`; null where it is missing or wrong.
lang::Value setting(const Attribute* attribute, const lang::Type& type, Diagnostics& diagnostics) {
  if (attribute == nullptr) return {};
  std::optional<lang::Value> value = lang::constant(*attribute->expression, diagnostics);
  std::string problem = "value must be known";
  if (value) {
    Result<lang::Value, lang::ConvertError> converted = lang::convert(*value, type);
    if (converted && !converted->is_null()) return *std::move(converted);
    problem = converted ? "value must not be null" : converted.error().message;
  }
  diagnostics.error("Unsuitable value type", fmt::format("Unsuitable value: {}", problem),
                    attribute->expression->range);
  return {};
}

}  // namespace

void set_string(const BodyContent& content, const char* name, std::string& out, Diagnostics& diagnostics) {
  lang::Value value = setting(content.find(name), lang::Type::string(), diagnostics);
  if (!value.is_null()) out = value.as_string();
}

bool set_bool(const BodyContent& content, const char* name, bool& out, Diagnostics& diagnostics) {
  lang::Value value = setting(content.find(name), lang::Type::boolean(), diagnostics);
  if (!value.is_null()) out = value.as_bool();
  return content.find(name) != nullptr;
}

namespace {

void warn_quoted(const hcl::Expression& expression, Diagnostics& diagnostics) {
  diagnostics.warning("Quoted references are deprecated",
                      "In this context, references are expected literally rather than in quotes. Remove the quotes "
                      "surrounding this reference to silence this warning.",
                      expression.range);
}

}  // namespace

std::optional<hcl::Traversal> static_reference(const hcl::Expression& expression, bool quoted,
                                               Diagnostics& diagnostics) {
  if (const hcl::Traversal* traversal = hcl::as_traversal(expression)) return *traversal;
  const std::string* text = hcl::as_literal_string(expression);
  if (text != nullptr && (quoted || expression.range.file->path.ends_with(".json"))) {
    Checked<hcl::ExpressionPtr> parsed = hcl::parse_expression_text(*text, expression.range);
    const hcl::Traversal* traversal = parsed.value ? hcl::as_traversal(*parsed.value) : nullptr;
    if (traversal != nullptr && !expression.range.file->path.ends_with(".json")) warn_quoted(expression, diagnostics);
    if (traversal != nullptr) return *traversal;
  }
  diagnostics.error("Invalid expression",
                    "A single static variable reference is required: only attribute access and indexing with "
                    "constant keys. No calculations, function calls, template expressions, etc are allowed here.",
                    expression.range);
  return std::nullopt;
}

const hcl::Expression& unquoted(Module& module, const hcl::Expression& expression, Diagnostics& diagnostics) {
  const std::string* text = hcl::as_literal_string(expression);
  if (text == nullptr || !expression.range.file->path.ends_with(".json")) return expression;
  Checked<hcl::ExpressionPtr> parsed = hcl::parse_expression_text(*text, expression.range);
  diagnostics.append(std::move(parsed.diagnostics));
  if (!parsed.value) return expression;
  module.unquoted.push_back(std::move(parsed.value));
  return *module.unquoted.back();
}

std::vector<hcl::Traversal> static_references(const Attribute& attribute, Diagnostics& diagnostics) {
  std::vector<hcl::Traversal> found;
  if (attribute.expression->kind != hcl::ExpressionKind::kTuple) {
    diagnostics.error("Invalid expression", "A static list expression is required.", attribute.expression->range);
    return found;
  }
  for (const hcl::ExpressionPtr& element : static_cast<const hcl::Tuple&>(*attribute.expression).elements) {
    if (std::optional<hcl::Traversal> one = static_reference(*element, true, diagnostics))
      found.push_back(*std::move(one));
  }
  return found;
}

void reject_reserved(const Block& block, const BodySchema& reserved, Diagnostics& diagnostics) {
  const BodyContent content = block.body->partial_content(reserved).value;
  for (const Attribute& attribute : content.attributes) {
    diagnostics.error(fmt::format("Reserved argument name in {} block", block.type),
                      fmt::format("The name \"{}\" is reserved in {} blocks. {}", attribute.name, block.type,
                                  attribute.name == "for_each"
                                      ? "terrace does not support OpenTofu's for_each here. Write a block with an "
                                        "alias for each configuration."
                                      : "Remove this argument."),
                      attribute.name_range);
  }
  for (const Block& inner : content.blocks) {
    const char* advice = block.type == "module" && inner.type == "lifecycle"
                             ? "terrace does not support OpenTofu's \"enabled\". Use count instead."
                             : "Remove this block.";
    diagnostics.error(fmt::format("Reserved block type name in {} block", block.type),
                      fmt::format("The name \"{}\" is reserved in {} blocks. {}", inner.type, block.type, advice),
                      inner.type_range);
  }
}

std::optional<CheckRule> read_rule(const Block& block, Diagnostics& diagnostics) {
  static const BodySchema kSchema = {{{"condition", true}, {"error_message", true}}, {}};
  Checked<BodyContent> content = block.body->content(kSchema);
  bool failed = content.diagnostics.has_errors();
  diagnostics.append(std::move(content.diagnostics));
  if (failed) return std::nullopt;
  CheckRule rule;
  rule.condition = content.value.find("condition")->expression;
  rule.error_message = content.value.find("error_message")->expression;
  rule.range = block.definition_range;
  bool refers = false;
  hcl::for_each_traversal(*rule.condition, [&refers](const hcl::Traversal&) { refers = true; });
  if (!refers) {
    diagnostics.error(fmt::format("Invalid {} expression", block.type),
                      "The condition expression must refer to at least one object from elsewhere in the "
                      "configuration, or else its result would not be checking anything.",
                      rule.condition->range);
  }
  return rule;
}

namespace {

// null, true and false are names here like any other: hashicorp/null is a provider.
std::optional<hcl::Traversal> name_with_steps(const hcl::Expression& expression) {
  if (expression.kind == hcl::ExpressionKind::kScopeTraversal) return *hcl::as_traversal(expression);
  hcl::Traversal named;
  const hcl::Expression* source = &expression;
  if (expression.kind == hcl::ExpressionKind::kRelativeTraversal) {
    const hcl::RelativeTraversal& relative = static_cast<const hcl::RelativeTraversal&>(expression);
    named.steps = relative.steps;
    source = relative.source.get();
  }
  if (source->kind != hcl::ExpressionKind::kLiteral) return std::nullopt;
  const hcl::Literal& literal = static_cast<const hcl::Literal&>(*source);
  if (literal.literal != hcl::Literal::Kind::kNull && literal.literal != hcl::Literal::Kind::kBool) return std::nullopt;
  const SourceRange& range = source->range;
  named.root = range.file->text.substr(range.start, range.end - range.start);
  named.root_range = range;
  return named;
}

// `expression` is the reference itself, or a string that holds it.
std::optional<ProviderReference> read_provider_reference(const hcl::Expression& expression, Diagnostics& diagnostics) {
  std::optional<hcl::Traversal> traversal;
  if (const std::string* text = hcl::as_literal_string(expression)) {
    const std::vector<std::string> names = split(*text, '.');
    if (!names.empty() && std::ranges::all_of(names, [](const auto& name) { return hcl::is_identifier(name); })) {
      traversal.emplace().root = names[0];
      for (std::size_t i = 1; i < names.size(); ++i)
        traversal->steps.push_back({hcl::TraversalStep::Kind::kAttribute, names[i], {}});
    }
  } else {
    traversal = name_with_steps(expression);
  }
  if (!traversal || traversal->steps.size() > 1 ||
      (!traversal->steps.empty() && traversal->steps[0].kind != hcl::TraversalStep::Kind::kAttribute)) {
    diagnostics.error("Invalid provider configuration reference",
                      "The provider argument requires a provider type name, optionally followed by a period and "
                      "then a configuration alias.",
                      expression.range);
    return std::nullopt;
  }
  if (!check_provider_name(traversal->root, expression.range, diagnostics)) return std::nullopt;
  return ProviderReference{traversal->root, traversal->steps.empty() ? "" : traversal->steps[0].text, expression.range};
}

}  // namespace

std::optional<ProviderReference> provider_reference(const hcl::Expression& expression, Diagnostics& diagnostics) {
  if (hcl::as_literal_string(expression) != nullptr && !expression.range.file->path.ends_with(".json"))
    warn_quoted(expression, diagnostics);
  return read_provider_reference(expression, diagnostics);
}

std::map<std::string, ProviderReference> provider_map(const Attribute& attribute, Diagnostics& diagnostics,
                                                      std::map<std::string, SourceRange>* ranges) {
  std::map<std::string, ProviderReference> found;
  if (attribute.expression->kind != hcl::ExpressionKind::kObject) {
    diagnostics.error("Invalid expression", "A static map expression is required.", attribute.expression->range);
    return found;
  }
  for (const hcl::ObjectItem& item : static_cast<const hcl::Object&>(*attribute.expression).items) {
    const std::optional<ProviderReference> key = read_provider_reference(*item.key, diagnostics);
    const std::optional<ProviderReference> parent = provider_reference(*item.value, diagnostics);
    if (!key || !parent) continue;
    std::string child = key->text();
    if (!found.emplace(child, *parent).second) {
      diagnostics.error("Duplicate provider address",
                        fmt::format("A provider configuration was already passed to {} above. Each one can be passed "
                                    "only once.",
                                    child),
                        item.value->range);
    }
    if (ranges != nullptr) ranges->emplace(std::move(child), item.key->range);
  }
  return found;
}

}  // namespace terrace::config
