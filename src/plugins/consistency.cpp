#include "plugins/consistency.h"

#include <fmt/format.h>

#include "lang/path.h"

namespace terrace::plugins {

namespace {

using lang::Path;
using lang::PathStep;
using lang::TypeKind;
using lang::Value;
using schema::Attribute;
using schema::Block;
using schema::NestedBlock;
using schema::Nesting;

std::string location(const Path& path) {
  return path.empty() ? "the object" : lang::path_text(path).substr(1);
}

Path within(Path path, PathStep step) {
  path.push_back(std::move(step));
  return path;
}

// Finds the paths at which a plan contradicts the configuration.
class PlanCheck {
 public:
  explicit PlanCheck(std::vector<std::string>& wrong) : wrong_(wrong) {}

  void block(const Block& block, const Value& prior, const Value& config, const Value& planned, const Path& path) {
    if (!config.has_content() || !planned.has_content()) {
      // Unknown values cannot be checked.
      if (config.is_known() && config.is_null() != planned.is_null())
        wrong_.push_back(location(path) + (config.is_null() ? ": planned without being configured"
                                                            : ": configured, but missing from the plan"));
      return;
    }
    auto of = [](const Value& object, const std::string& name) {
      const Value* found = object.has_content() ? object.find_attribute(name) : nullptr;
      return found != nullptr ? *found : Value();
    };
    for (const Attribute& attribute : block.attributes)
      this->attribute(attribute, of(prior, attribute.name), of(config, attribute.name), of(planned, attribute.name),
                      within(path, PathStep::attribute(attribute.name)));
    for (const NestedBlock& nested : block.blocks)
      nest(nested, of(prior, nested.name), of(config, nested.name), of(planned, nested.name),
           within(path, PathStep::attribute(nested.name)));
  }

 private:
  void attribute(const Attribute& attribute, const Value& prior, const Value& config, const Value& planned,
                 const Path& path) {
    if (attribute.write_only) {
      if (!planned.is_null()) wrong_.push_back(location(path) + ": a write-only argument has a planned value");
      return;
    }
    if (attribute.computed && config.is_null()) return;
    if (!config.is_wholly_known() || planned.identical(config)) return;
    // The provider may keep the prior value as equivalent.
    if (!prior.is_null() && planned.identical(prior)) return;
    if (attribute.nested && config.has_content() && planned.has_content())
      nest(*attribute.nested, prior, config, planned, path);
    else
      wrong_.push_back(location(path) + ": the planned value differs from the configuration");
  }

  void nest(const NestedBlock& nested, const Value& prior, const Value& config, const Value& planned,
            const Path& path) {
    if (nested.nesting == Nesting::kSingle) {
      block(nested.block, prior, config, planned, path);
      return;
    }
    if (!config.is_known()) return;
    const size_t expected = config.is_null() ? 0 : config.length();
    if (!planned.is_known() || (planned.is_null() ? 0 : planned.length()) != expected) {
      // Elements of a set may turn out to be equal.
      if (nested.nesting != Nesting::kSet || config.is_wholly_known())
        wrong_.push_back(location(path) + ": the number of blocks differs from the configuration");
      return;
    }
    if (nested.nesting == Nesting::kSet) return;
    for (size_t i = 0; i < expected; ++i) {
      const bool is_map = nested.nesting == Nesting::kMap;
      const Value key = is_map ? Value::string(config.keys()[i]) : Value::number(static_cast<int64_t>(i));
      const Value* before = nullptr;
      if (prior.has_content() && is_map) before = prior.find_key(config.keys()[i]);
      if (prior.has_content() && !is_map && i < prior.length()) before = &prior.elements()[i];
      block(nested.block, before != nullptr ? *before : Value(), config.elements()[i], planned.elements()[i],
            within(path, PathStep::index(key)));
    }
  }

  std::vector<std::string>& wrong_;
};

void compare(const Value& planned, const Value& made, const Path& path, std::vector<std::string>& wrong) {
  if (!planned.is_known() || planned.identical(made)) return;
  const TypeKind kind = planned.type().kind();
  const bool has_both =
      planned.has_content() && made.has_content() && !planned.type().is_primitive() && made.type().kind() == kind;
  const bool is_set = kind == TypeKind::kSet;
  // A set with unknown elements may come out smaller.
  if (has_both && is_set && !planned.is_wholly_known() && made.length() <= planned.length()) return;
  if (!has_both || is_set || planned.length() != made.length()) {
    wrong.push_back(location(path) + ": the new value differs from the plan");
    return;
  }
  for (size_t i = 0; i < planned.length(); ++i) {
    PathStep step = PathStep::index(Value::number(static_cast<int64_t>(i)));
    if (kind == TypeKind::kObject) step = PathStep::attribute(planned.type().attributes()[i].name);
    if (kind == TypeKind::kMap) step = PathStep::index(Value::string(planned.keys()[i]));
    if ((kind == TypeKind::kMap && planned.keys()[i] != made.keys()[i]) ||
        (kind == TypeKind::kObject && step.name != made.type().attributes()[i].name)) {
      wrong.push_back(location(path) + ": the new keys differ from the plan");
      return;
    }
    compare(planned.elements()[i], made.elements()[i], within(path, std::move(step)), wrong);
  }
}

Diagnostics bug(const std::string& summary, const std::string& what, const std::vector<std::string>& wrong) {
  Diagnostics diagnostics;
  if (wrong.empty()) return diagnostics;
  diagnostics.error(summary, fmt::format("{}:\n\n  - {}\n\nThis is a bug in the provider. Report it to the provider's "
                                         "developers.",
                                         what, fmt::join(wrong, "\n  - ")));
  return diagnostics;
}

}  // namespace

Diagnostics check_planned(const std::string& provider, const Block& block, const Value& prior, const Value& config,
                          const Value& planned) {
  std::vector<std::string> wrong;
  PlanCheck(wrong).block(block, prior, config, planned, {});
  return bug("Provider produced invalid plan", fmt::format("Provider {} returned an invalid plan", provider), wrong);
}

Diagnostics check_applied(const std::string& provider, const Value& planned, const Value& made) {
  std::vector<std::string> wrong;
  compare(planned, made, {}, wrong);
  return bug("Provider produced inconsistent result after apply",
             fmt::format("The result of provider {} does not match its plan", provider), wrong);
}

}  // namespace terrace::plugins
