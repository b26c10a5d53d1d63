#include "cluster/type_advice.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text.h"
#include "lang/convert.h"
#include "lang/quote.h"

namespace terrace::cluster {

namespace {

std::string elements_in_words(const lang::Type& type) {
  if (type.is_dynamic()) return "values";
  const std::string name = type.friendly_name();
  return name.substr(0, name.find(' ')) + "s";
}

std::string type_in_words(const lang::Type& type) {
  std::vector<std::string> names;
  switch (type.kind()) {
    case lang::TypeKind::kString:
      return "text in quotes";
    case lang::TypeKind::kNumber:
      return "a number";
    case lang::TypeKind::kBool:
      return "true or false, without quotes";
    case lang::TypeKind::kList:
    case lang::TypeKind::kSet:
      return "a list of " + elements_in_words(type.element());
    case lang::TypeKind::kMap:
      return "a map of " + elements_in_words(type.element());
    case lang::TypeKind::kTuple:
      return fmt::format("a list of exactly {} values", type.elements().size());
    case lang::TypeKind::kObject:
      for (const lang::Type::Attribute& each : type.attributes()) names.push_back(each.name);
      return "an object with the attributes " + joined(names);
    case lang::TypeKind::kDynamic:
      break;
  }
  return "a constant value, with text in quotes";
}

// Formats a value as one line of a .tfvars file.
std::string literal_of(const lang::Value& value) {
  const lang::Type& type = value.type();
  if (!value.has_content()) return "null";
  if (type.kind() == lang::TypeKind::kString) return lang::quoted_literal(value.as_string());
  if (type.kind() == lang::TypeKind::kNumber) return value.as_number().text();
  if (type.kind() == lang::TypeKind::kBool) return value.as_bool() ? "true" : "false";
  const bool is_map = type.kind() == lang::TypeKind::kMap;
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < value.length(); ++i) {
    const std::string key = is_map             ? lang::quoted_literal(value.keys()[i]) + " = "
                            : type.is_object() ? type.attributes()[i].name + " = "
                                               : "";
    parts.push_back(key + literal_of(value.elements()[i]));
  }
  if (!is_map && !type.is_object()) return "[" + joined(parts) + "]";
  return parts.empty() ? "{}" : "{ " + joined(parts) + " }";
}

// Builds a value of `type` with `leaf` in the places where it fits, and defaults or placeholders in the others.
lang::Value sample_of(const lang::Type& type, const lang::Defaults* defaults, const lang::Value& leaf) {
  if (type.is_dynamic() || type == leaf.type()) return leaf;
  if (type.kind() == lang::TypeKind::kString) return lang::Value::string("text");
  if (type.kind() == lang::TypeKind::kNumber) return lang::Value::number(int64_t{1});
  if (type.kind() == lang::TypeKind::kBool) return lang::Value::boolean(true);
  if (type.is_collection()) {
    const lang::Value element = sample_of(type.element(), nullptr, leaf);
    if (type.kind() == lang::TypeKind::kMap) return lang::Value::map(element.type(), {{"name", element}});
    return lang::Value::tuple({element});
  }
  if (type.is_tuple()) {
    std::vector<lang::Value> elements;
    for (const lang::Type& each : type.elements()) elements.push_back(sample_of(each, nullptr, leaf));
    return lang::Value::tuple(std::move(elements));
  }
  std::vector<lang::Value::Member> members;
  for (const lang::Type::Attribute& each : type.attributes()) {
    const bool keeps_default = defaults != nullptr && defaults->values.contains(each.name) && each.type != leaf.type();
    members.emplace_back(each.name,
                         keeps_default ? defaults->values.at(each.name) : sample_of(each.type, nullptr, leaf));
  }
  return lang::Value::object(std::move(members));
}

// Returns the words after "such as" in the variable's description and in the messages of its rules.
std::vector<std::string> documented_examples(const config::Variable& variable) {
  std::string texts = variable.description;
  for (const config::CheckRule& rule : variable.validations) {
    if (const std::string* message = hcl::as_literal_string(*rule.error_message)) texts += "\n" + *message;
  }
  static const RE2 kExample(R"re(such as \[?(?:"([^"]+)"|([^\s,;]*[^\s,;.:])))re");
  std::vector<std::string> examples;
  re2::StringPiece rest(texts);
  for (std::string quoted, bare; RE2::FindAndConsume(&rest, kExample, &quoted, &bare);)
    examples.push_back(quoted + bare);
  return examples;
}

}  // namespace

std::string type_advice(const config::Variable& variable, const lang::Value& given,
                        const std::function<bool(const lang::Value&)>& is_valid) {
  const lang::Type& type = variable.constraint.type;
  const auto sample = [&](const lang::Value& leaf) {
    return sample_of(type, variable.constraint.defaults.get(), leaf);
  };
  const lang::Value usual = variable.sensitive ? lang::Value() : variable.default_value.value_or(lang::Value());
  const lang::Value placeholder = sample(lang::Value::string("text"));
  const lang::Value& leaf =
      given.has_content() && given.type().is_tuple() && given.length() > 0 ? given.elements().front() : given;
  std::vector<lang::Value> candidates;
  if (!variable.sensitive && leaf.has_content() && leaf.type().is_primitive()) {
    lang::Value repaired = sample(leaf);
    if (!repaired.identical(placeholder)) candidates.push_back(std::move(repaired));
  }
  if (usual.has_content() && (usual.type().is_primitive() || usual.length() > 0)) candidates.push_back(usual);
  for (const std::string& word : documented_examples(variable)) candidates.push_back(sample(lang::Value::string(word)));
  candidates.push_back(placeholder);
  if (variable.default_value && !variable.sensitive) candidates.push_back(usual);
  const auto example = std::ranges::find_if(candidates, [&](const lang::Value& candidate) {
    const Result<lang::Value, lang::ConvertError> converted = lang::convert(candidate, type);
    return converted && is_valid(*converted);
  });
  return fmt::format("Write {}. For example:\n\n  {} = {}", type_in_words(type), variable.name,
                     literal_of(example == candidates.end() ? placeholder : *example));
}

}  // namespace terrace::cluster
