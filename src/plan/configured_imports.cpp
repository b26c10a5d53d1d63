// Evaluates `import` blocks: their target instances, and the ID or identity of each.
#include <fmt/format.h>

#include <algorithm>
#include "lang/explain.h"
#include "plan/configured.h"

namespace terrace::plan {

using lang::Value;

namespace {

// Returns why `id` is unusable, or nullptr.
const char* unusable_id(const Value& id) {
  if (!id.is_known())
    return "The import block \"id\" argument depends on resource attributes that cannot be determined until apply, so "
           "terrace cannot plan to import this resource.";
  if (id.is_null()) return "The import ID cannot be null.";
  if (id.type().kind() != lang::TypeKind::kString) return "The import ID value is unsuitable: not a string.";
  return id.as_string().empty() ? "The import ID value evaluates to an empty string, please provide a non-empty value."
                                : nullptr;
}

const char* unusable_identity(const Value& identity) {
  if (!identity.is_wholly_known())
    return "The identity is not known until apply. Use values that are known during the plan.";
  const bool has_members =
      identity.has_content() && (identity.type().is_object() || identity.type().kind() == lang::TypeKind::kMap);
  return has_members ? nullptr : "The identity must be an object, such as { name = \"example\" }.";
}

Checked<Value> checked_id(const config::Import& import, Checked<Value> id) {
  const char* why = import.by_identity ? unusable_identity(id.value) : unusable_id(id.value);
  if (any(id.value.marks_deep() & lang::Marks::kEphemeral))
    why = "The value can't be ephemeral, because the plan shows and stores it.";
  if (why && !id.diagnostics.has_errors())
    id.diagnostics.error(id.value.is_wholly_known() ? Code::kNone : Code::kUnknownExpansion,
                         import.by_identity ? "Invalid import identity argument" : "Invalid import id argument", why,
                         import.id->range);
  id.value = id.diagnostics.has_errors() ? Value() : id.value.without_marks_deep();
  return id;
}

// Returns each.key and each.value. Unlike that of a resource, the for_each of an `import` block may be a list.
std::vector<std::pair<config::InstanceKey, Value>> import_elements(const Value& marked, const SourceRange& range,
                                                                   Diagnostics& diagnostics) {
  std::vector<std::pair<config::InstanceKey, Value>> elements;
  const Value value = marked.without_marks();
  const lang::TypeKind kind = value.type().kind();
  const auto reject = [&](const char* why, Code code = Code::kNone) {
    diagnostics.error(code, "Invalid for_each argument", why, range);
    return decltype(elements)();
  };
  if (!value.is_wholly_known())
    return reject(
        "The for_each of an import block is not known until apply. Use values that are known during the plan.",
        Code::kUnknownExpansion);
  if (marked.has(lang::Marks::kSensitive) || any(marked.marks_deep() & lang::Marks::kEphemeral))
    return reject("The for_each of an import block can't be sensitive or ephemeral, because the plan shows it.");
  if (value.is_null()) return elements;
  if (value.type().is_primitive()) return reject("The for_each of an import block must be a list, a set or a map.");
  for (size_t i = 0; i < value.length(); ++i) {
    const Value& element = value.elements()[i];
    config::InstanceKey key = static_cast<int64_t>(i);
    if (value.type().is_object()) key = value.type().attributes()[i].name;
    if (kind == lang::TypeKind::kMap) key = value.keys()[i];
    // In a set, each.key is the element.
    const lang::Type type =
        kind == lang::TypeKind::kSet && element.has_content() ? element.type() : lang::Type::dynamic();
    if (type == lang::Type::string()) key = element.as_string();
    if (type == lang::Type::number()) key = element.as_number().to_int64().value_or(-1);
    elements.emplace_back(std::move(key), element);
  }
  return elements;
}

Diagnostic missing_target(const config::Import& import) {
  Diagnostic error;
  error.summary = "Configuration for import target does not exist";
  error.detail = fmt::format(
      "The configuration for the given import target {} does not exist. Write a block for it "
      "first: all import blocks must have an associated resource in the configuration.",
      import.resource);
  error.subject = import.to->range;
  return error;
}

config::InstanceContext context_of(const config::Import& import, const std::pair<config::InstanceKey, Value>& element) {
  config::InstanceContext context;
  if (!import.for_each) return context;
  context.key = &element.first;
  context.each_value = &element.second;
  return context;
}

}  // namespace

Diagnostics Configured::check_import_key(uint32_t resource, const std::string& address,
                                         const SourceRange& range) const {
  Diagnostics diagnostics;
  const Repetition found = address.ends_with("\"]") ? Repetition::kForEach
                           : address.ends_with(']') ? Repetition::kCount
                                                    : Repetition::kSingle;
  const Repetition wanted = repetition(resource);
  if (found == wanted) return diagnostics;
  const char* advice = wanted == Repetition::kCount ? "uses count. End the address with an index, such as [0]"
                       : wanted == Repetition::kForEach
                           ? "uses for_each. End the address with a key, such as [\"name\"]"
                           : "uses neither count nor for_each. Remove the key from the address";
  diagnostics.error("Invalid import 'to' expression",
                    fmt::format("The import block names {}, but that resource {}.", address, advice), range);
  return diagnostics;
}

Diagnostics Configured::validate_imports() const {
  Diagnostics diagnostics;
  for (const config::ModulePath& path : graph_.paths()) {
    for (const config::Import& import : path.module->imports) {
      const std::string resource = in_module(path.address, import.resource);
      const std::optional<uint32_t> unit = find_unit(resource);
      const hcl::Traversal* to = import.for_each ? nullptr : hcl::as_traversal(*import.to);
      if (unit && to) diagnostics.append(check_import_key(*unit, lang::traversal_text(*to), import.to->range));
      if (!unit && resource.starts_with("module.")) diagnostics.add(missing_target(import));
    }
  }
  return diagnostics;
}

Diagnostics Configured::check_imports() const {
  Diagnostics diagnostics = validate_imports();
  for (const config::Import& import : configuration_.root->imports) {
    if (import.resource.starts_with("module.") || find_unit(import.resource)) continue;
    Diagnostic missing = missing_target(import);
    missing.address = import.resource;
    diagnostics.add(std::move(missing));
  }
  return diagnostics;
}

std::string Configured::address_text(const hcl::Expression& expression, config::ModuleInstance& module,
                                     const config::InstanceContext& context, Diagnostics& diagnostics) {
  if (const hcl::Traversal* traversal = hcl::as_traversal(expression)) return lang::traversal_text(*traversal);
  if (expression.kind == hcl::ExpressionKind::kRelativeTraversal) {
    const auto& relative = static_cast<const hcl::RelativeTraversal&>(expression);
    hcl::Traversal rest;
    rest.steps = relative.steps;
    return address_text(*relative.source, module, context, diagnostics) + lang::traversal_text(rest);
  }
  const auto& index = static_cast<const hcl::Index&>(expression);
  Value key = evaluation_->evaluate(*index.key, module, context, diagnostics).without_marks();
  std::string collection = address_text(*index.collection, module, context, diagnostics);
  if (key.has_content() && key.type().kind() == lang::TypeKind::kString)
    return collection + state::key_text(key.as_string());
  if (key.has_content() && key.type().kind() == lang::TypeKind::kNumber)
    return collection + "[" + key.as_number().text() + "]";
  diagnostics.error("Invalid import address expression", "The key in the address must be a known string or number.",
                    index.key->range);
  return collection;
}

const Configured::ExpandedImport& Configured::expand_import(const config::Import& import,
                                                            config::ModuleInstance& module, Diagnostics& diagnostics) {
  auto [place, is_new] = expanded_imports_.try_emplace({&import, &module});
  ExpandedImport& expanded = place->second;
  if (!is_new) return expanded;
  Diagnostics reported;
  std::vector<std::pair<config::InstanceKey, Value>> elements(1);
  if (import.for_each) {
    const Value all = evaluation_->evaluate(*import.for_each, module, {}, reported);
    elements.clear();
    if (!reported.has_errors()) elements = import_elements(all, import.for_each->range, reported);
  }
  for (const auto& element : elements) {
    const std::string address =
        in_module(module.address, address_text(*import.to, module, context_of(import, element), reported));
    if (reported.has_errors()) break;
    if (!expanded.emplace(address, element).second)
      reported.error("Duplicate import configuration",
                     fmt::format("Two elements of for_each import to {}. Use each.key in the address.", address),
                     import.to->range);
  }
  diagnostics.append(std::move(reported));
  return expanded;
}

Checked<std::vector<ImportTarget>> Configured::import_targets(uint32_t resource) {
  Checked<std::vector<ImportTarget>> targets;
  const auto imports = imports_.find(resource);
  if (imports == imports_.end()) return targets;
  for (const auto& [path, import] : imports->second) {
    for (config::ModuleInstance* module : instances_of(path, targets.diagnostics)) {
      for (const auto& [address, element] : expand_import(*import, *module, targets.diagnostics)) {
        targets.diagnostics.append(check_import_key(resource, address, import->to->range));
        if (targets.diagnostics.has_errors()) return targets;
        targets.value.push_back({address, import->to->range});
      }
    }
  }
  return targets;
}

Checked<Value> Configured::import_id(uint32_t resource, const DesiredInstance& instance) {
  Checked<Value> result;
  const auto imports = imports_.find(resource);
  if (imports == imports_.end()) return result;
  config::ModuleInstance* own = modules_[instance.module];
  const std::string address =
      in_module(own->address, sources_[resource].resource->address()) + state::key_text(instance.key);
  // The block in the outermost module wins.
  for (const auto& [path, import] : imports->second) {
    config::ModuleInstance* module = own;
    while (module->static_address != graph_.paths()[path].address) module = module->parent;
    const ExpandedImport& expanded = expand_import(*import, *module, result.diagnostics);
    const auto target = expanded.find(address);
    if (target == expanded.end()) continue;
    result.value = evaluation_->evaluate(*import->id, *module, context_of(*import, target->second), result.diagnostics);
    return checked_id(*import, std::move(result));
  }
  return result;
}

}  // namespace terrace::plan
