// Expands count and for_each of a resource or a module call.
#include <algorithm>

#include <fmt/format.h>

#include "config/evaluation.h"
#include "lang/convert.h"

namespace terrace::config {

using lang::Marks;
using lang::Type;
using lang::Value;

std::size_t Expansion::size() const {
  switch (kind) {
    case Kind::kCount:
      return static_cast<std::size_t>(count);
    case Kind::kForEach:
      return each.size();
    default:
      return 1;
  }
}

InstanceKey Expansion::key(std::size_t index) const {
  switch (kind) {
    case Kind::kCount:
      return static_cast<int64_t>(index);
    case Kind::kForEach:
      return each[index].first;
    default:
      return std::monostate{};
  }
}

std::optional<std::size_t> Expansion::find(const InstanceKey& key) const {
  if (kind == Kind::kSingle && std::holds_alternative<std::monostate>(key)) return 0;
  if (kind == Kind::kCount && std::holds_alternative<int64_t>(key)) {
    int64_t index = std::get<int64_t>(key);
    if (index >= 0 && index < count) return static_cast<std::size_t>(index);
  }
  if (kind == Kind::kForEach && std::holds_alternative<std::string>(key)) {
    const std::string& name = std::get<std::string>(key);
    auto found =
        std::lower_bound(each.begin(), each.end(), name,
                         [](const Value::Member& member, const std::string& sought) { return member.first < sought; });
    if (found != each.end() && found->first == name) return static_cast<std::size_t>(found - each.begin());
  }
  return std::nullopt;
}

bool Expansion::has(const InstanceKey& key) const {
  return find(key).has_value();
}

namespace {

Expansion unknown_expansion() {
  Expansion expansion;
  expansion.kind = Expansion::Kind::kUnknown;
  return expansion;
}

Expansion expand_count(const hcl::Expression& expression, Value value, Diagnostics& diagnostics) {
  auto reject = [&](std::string detail, Code code = Code::kNone) {
    diagnostics.error(code, "Invalid count argument", std::move(detail), expression.range);
    return unknown_expansion();
  };
  if (value.has(Marks::kEphemeral)) {
    return reject(
        "The given \"count\" is derived from an ephemeral value, which can't be kept between a plan and its apply. Use "
        "only non-ephemeral values to specify the number of resource instances.");
  }
  value = value.without_marks();
  if (value.is_null()) return reject("The given \"count\" argument value is null. An integer is required.");
  Result<Value, lang::ConvertError> number = lang::convert(value, Type::number());
  if (!number) {
    diagnostics.error("Incorrect value type", fmt::format("Invalid expression value: {}.", number.error().message),
                      expression.range);
    return unknown_expansion();
  }
  if (!value.is_known()) {
    return reject(
        "The \"count\" value depends on resource attributes that cannot be determined until apply, so terrace cannot "
        "predict how many instances will be created. To work around this, use the -target argument to first apply only "
        "the resources that the count depends on.",
        Code::kUnknownExpansion);
  }
  if (!number->as_number().is_integer())
    return reject(
        "The given \"count\" argument value is unsuitable: value must be a whole number, between "
        "-9223372036854775808 and 9223372036854775807.");
  std::optional<int64_t> count = number->as_number().to_int64();
  if (!count || *count < 0)
    return reject("The given \"count\" argument value is unsuitable: must be greater than or equal to zero.");
  if (*count > kMaxInstances)
    return reject(fmt::format("The given \"count\" argument value is too large. The limit is {}.", kMaxInstances));
  Expansion expansion;
  expansion.kind = Expansion::Kind::kCount;
  expansion.count = *count;
  return expansion;
}

Expansion expand_for_each(const hcl::Expression& expression, Value value, Diagnostics& diagnostics) {
  auto reject = [&](std::string detail, Code code = Code::kNone) {
    diagnostics.error(code, "Invalid for_each argument", std::move(detail), expression.range);
    return unknown_expansion();
  };
  const Type& type = value.type();
  if (value.has(Marks::kSensitive)) {
    return reject(
        "Sensitive values, or values derived from sensitive values, cannot be used as for_each arguments. If used, the "
        "sensitive value could be exposed as a resource instance key.");
  }
  if (any(value.marks_deep() & Marks::kEphemeral) &&
      (type.kind() == lang::TypeKind::kSet || value.has(Marks::kEphemeral))) {
    return reject(
        "The given \"for_each\" value is derived from an ephemeral value, which can't be kept between a plan and its "
        "apply. Use only non-ephemeral values to specify a resource's instance keys.");
  }
  value = value.without_marks();
  if (value.is_null()) {
    return reject(
        "The given \"for_each\" argument value is unsuitable: the given \"for_each\" argument value is null. A map, or "
        "set of strings is allowed.");
  }
  bool map = type.is_object() || type.kind() == lang::TypeKind::kMap;
  bool set = type.kind() == lang::TypeKind::kSet;
  if (!map && !set && !type.is_dynamic()) {
    return reject(
        fmt::format("The given \"for_each\" argument value is unsuitable: the \"for_each\" argument must be a map, or "
                    "set of strings, and you have provided a value of type {}.",
                    type.friendly_name()));
  }
  bool unknown_keys = !value.is_known() || (set && !value.is_wholly_known());
  if (unknown_keys) {
    return reject(
        fmt::format(
            "The \"for_each\" {} includes {} derived from resource attributes that cannot be determined until apply, "
            "and "
            "so terrace cannot determine the full set of keys that will identify the instances of this resource.\n\n"
            "When working with unknown values in for_each, it's better to {}.\n\nAlternatively, you could use the "
            "-target "
            "planning option to first apply only the resources that the for_each value depends on.",
            set ? "set" : "map", set ? "values" : "keys",
            set ? "use a map value where the keys are defined statically in your configuration and where only the "
                  "values "
                  "contain apply-time results"
                : "define the map keys statically in your configuration and place apply-time results only in the map "
                  "values"),
        Code::kUnknownExpansion);
  }
  Expansion expansion;
  expansion.kind = Expansion::Kind::kForEach;
  for (std::size_t i = 0; i < value.length(); ++i) {
    const Value& element = value.elements()[i];
    if (!set) {
      expansion.each.emplace_back(type.is_object() ? type.attributes()[i].name : value.keys()[i], element);
      continue;
    }
    if (element.is_null()) {
      diagnostics.error(
          "Invalid for_each set argument",
          "The given \"for_each\" argument value is unsuitable: \"for_each\" sets must not contain null values.",
          expression.range);
      return unknown_expansion();
    }
    if (element.type().kind() != lang::TypeKind::kString) {
      diagnostics.error(
          "Invalid for_each set argument",
          fmt::format("The given \"for_each\" argument value is unsuitable: \"for_each\" supports maps and "
                      "sets of strings, but you have provided a set containing type {}.",
                      element.type().friendly_name()),
          expression.range);
      return unknown_expansion();
    }
    expansion.each.emplace_back(element.as_string(), element);
  }
  return expansion;
}

}  // namespace

Expansion Evaluation::expand(const hcl::Expression* count, const hcl::Expression* for_each, ModuleInstance& module,
                             Diagnostics& diagnostics) {
  const hcl::Expression* expression = count != nullptr ? count : for_each;
  if (expression == nullptr) return {};
  std::size_t before = diagnostics.items().size();
  Value value = evaluate(*expression, module, {}, diagnostics);
  Expansion expansion = unknown_expansion();
  Diagnostics problems;
  if (diagnostics.items().size() == before) {
    expansion = count != nullptr ? expand_count(*expression, std::move(value), problems)
                                 : expand_for_each(*expression, std::move(value), problems);
  }
  for (Diagnostic& each : problems.items()) {
    if (!is_isolated_ || each.code != Code::kUnknownExpansion) diagnostics.add(std::move(each));
  }
  if (!is_isolated_) return expansion;
  // One instance stands for all.
  if (count != nullptr) return {Expansion::Kind::kCount, 1, {}};
  return {Expansion::Kind::kForEach, 1, {{"", Value::dynamic()}}};
}

}  // namespace terrace::config
