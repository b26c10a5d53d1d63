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

}  // namespace

Diagnostics Configured::check_imports() const {
  Diagnostics diagnostics;
  for (const config::ModulePath& path : graph_.paths()) {
    for (const config::Import& import : path.module->imports) {
      if (find_unit(in_module(path.address, import.resource))) continue;
      diagnostics.error(
          "Configuration for import target does not exist",
          fmt::format("The configuration for the given import target {} does not exist. Write a block for it "
                      "first: all import blocks must have an associated resource in the configuration.",
                      import.resource),
          import.to->range);
    }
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

const Configured::ImportTargets& Configured::import_targets(const config::Import& import,
                                                            config::ModuleInstance& module, Diagnostics& diagnostics) {
  auto [place, is_new] = import_targets_.try_emplace({&import, &module});
  ImportTargets& targets = place->second;
  if (!is_new) return targets;
  targets.expansion = evaluation_->expand(nullptr, import.for_each, module, diagnostics);
  if (targets.expansion.kind == config::Expansion::Kind::kUnknown) return targets;
  for (size_t i = 0; i < targets.expansion.size(); ++i) {
    config::InstanceKey key = targets.expansion.key(i);
    config::InstanceContext context;
    if (import.for_each) {
      context.key = &key;
      context.each_value = &targets.expansion.each[i].second;
    }
    targets.by_address[in_module(module.address, address_text(*import.to, module, context, diagnostics))] = i;
  }
  return targets;
}

Checked<Value> Configured::import_id(uint32_t resource, const DesiredInstance& instance) {
  Checked<Value> result;
  config::ModuleInstance* own = modules_[instance.module];
  // The block in the outermost module wins.
  for (config::ModuleInstance* module = own; module != nullptr; module = module->parent) {
    for (const config::Import& import : module->module->imports) {
      if (in_module(module->static_address, import.resource) != resources_[resource].config_address) continue;
      const ImportTargets& targets = import_targets(import, *module, result.diagnostics);
      auto target = targets.by_address.find(in_module(own->address, sources_[resource].resource->address()) +
                                            state::key_text(instance.key));
      if (target == targets.by_address.end()) continue;
      config::InstanceKey key = targets.expansion.key(target->second);
      config::InstanceContext context;
      if (import.for_each) {
        context.key = &key;
        context.each_value = &targets.expansion.each[target->second].second;
      }
      result.value = evaluation_->evaluate(*import.id, *module, context, result.diagnostics);
      result = checked_id(import, std::move(result));
      break;
    }
  }
  return result;
}

}  // namespace terrace::plan
