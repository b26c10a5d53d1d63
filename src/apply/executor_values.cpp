// Resolves a change with the values that are known so far.
#include <fmt/format.h>

#include "apply/executor.h"
#include "plan/ignored.h"

namespace terrace::apply {

const plan::DesiredInstance* Executor::instance_of(const ResourceChange& change, Diagnostics& diagnostics) {
  const PlannedResource& resource = resource_of(change);
  auto [place, is_new] = expansions_.try_emplace(resource.unit);
  if (is_new) {
    Checked<plan::Expansion> expansion = run_.desired().expand(resource.unit);
    diagnostics.append(std::move(expansion.diagnostics));
    for (const plan::DesiredInstance& instance : expansion.value.instances) {
      place->second[{run_.desired().module_address(instance.module), instance.key}] = instance;
    }
  }
  auto found = place->second.find({resource.address.module, change.key});
  return found == place->second.end() ? nullptr : &found->second;
}

// Opens the ephemeral resources that the provider needs and, unless the object is only destroyed, those of its block.
Task<bool> Executor::open_ephemerals(const ResourceChange& change, bool is_made) {
  const PlannedResource& resource = resource_of(change);
  std::vector<uint32_t> needs;
  if (is_made) needs = run_.desired().resources()[resource.unit].needs;
  for (const plan::DesiredProvider& provider : run_.desired().providers()) {
    if (provider.address == *resource.provider) needs.insert(needs.end(), provider.needs.begin(), provider.needs.end());
  }
  Task<Diagnostics> opening = run_.ephemerals().open_needed(std::move(needs), values_);
  Diagnostics diagnostics = co_await opening;
  const bool are_open = !diagnostics.has_errors();
  add_diagnostics(std::move(diagnostics), change);
  co_return are_open;
}

Checked<Value> Executor::final_config(const ResourceChange& change, const plan::DesiredInstance& instance) {
  Checked<Value> evaluated = run_.desired().evaluate(resource_of(change).unit, instance);
  if (plan_.is_partial() && !evaluated.diagnostics.has_errors() && !evaluated.value.is_wholly_known())
    evaluated.diagnostics.error(
        "Configuration contains unknown value",
        fmt::format("{} refers to an object that does not exist, and that this plan leaves out. "
                    "Apply again without -target and -exclude.",
                    plan_.address_of(change)));
  return evaluated;
}

// Evaluates the configuration with the values that are known so far, and has the provider plan it again.
Task<void> Executor::resolve_config(const ResourceChange& change, Resolved& resolved) {
  const PlannedResource& resource = resource_of(change);
  const plan::DesiredResource& desired = run_.desired().resources()[resource.unit];
  Diagnostics diagnostics;
  const plan::DesiredInstance* instance = instance_of(change, diagnostics);
  if (instance) {
    Checked<Value> evaluated = final_config(change, *instance);
    diagnostics.append(std::move(evaluated.diagnostics));
    resolved.marks.clear();
    if (!diagnostics.has_errors())
      diagnostics.append(resolved.provider->validate_resource(resource.address.type, evaluated.value));
    resolved.config = lang::unmark_deep(evaluated.value, resolved.marks);
    drop_ephemeral_marks(resolved.marks);
    if (!resolved.prior.is_null() && !diagnostics.has_errors())
      plan::ignore_changes(desired, resolved.type->block, resolved.prior, resolved.prior_marks, resolved.config,
                           resolved.marks);
  } else if (!diagnostics.has_errors()) {
    diagnostics.error(
        "Provider produced inconsistent final plan",
        fmt::format("{} is in the plan but no longer in the configuration, now that more values are known. Plan again.",
                    plan_.address_of(change)));
  }
  if (!diagnostics.has_errors()) {
    const Value& prior = resolved.prior;
    schema::PlanRequest request{resource.address.type, prior,
                                schema::proposed_new(resolved.type->block, prior, resolved.config), resolved.config,
                                prior.is_null() ? std::string() : resolved.private_data};
    Task<schema::PlanResponse> planning = resolved.provider->plan_resource(request);
    schema::PlanResponse response = co_await planning;
    diagnostics.append(std::move(response.diagnostics));
    resolved.planned = std::move(response.planned);
    resolved.private_data = std::move(response.private_data);
    for (const Path& path : response.requires_replace) {
      std::optional<Value> was = lang::value_at(prior, path);
      std::optional<Value> will = lang::value_at(resolved.planned, path);
      if (prior.is_null() || (was && will && was->identical(*will))) continue;
      diagnostics.error("Provider produced inconsistent final plan",
                        fmt::format("{} was planned as an in-place update, but the final value of its attribute {} "
                                    "forces a replacement. Plan again.",
                                    plan_.address_of(change), lang::path_text(path)));
    }
  }
  resolved.failed = diagnostics.has_errors();
  add_diagnostics(std::move(diagnostics), change);
}

Task<Executor::Resolved> Executor::resolve(const ResourceChange& change, Step step) {
  const PlannedResource& resource = resource_of(change);
  Resolved resolved;
  Task<schema::Provider*> getting = provider_of(change);
  resolved.provider = co_await getting;
  resolved.type = type_of(change);
  resolved.failed = !resolved.provider || !resolved.type;
  if (resolved.failed) co_return resolved;
  resolved.prior = Value::null(resolved.type->implied_type);
  if (step == Step::kUpdate) {
    const state::Instance* stored = state_.find(resource.address, change.key);
    resolved.failed = !stored || !stored->current;
    if (resolved.failed) co_return resolved;
    resolved.prior = lang::unmark_deep(stored_value(stored->current, *resolved.type, plan_.address_of(change)),
                                       resolved.prior_marks);
  }
  resolved.private_data = change.details->private_data;
  resolved.planned = lang::unmark_deep(change.after, resolved.marks);
  resolved.config = change.config;
  if (!change.config.is_wholly_known()) {
    Task<void> resolving = resolve_config(change, resolved);
    co_await resolving;
  }
  co_return resolved;
}

// Skips the change silently if the values that are now known equal the object's.
bool Executor::keep_unchanged(const ResourceChange& change, const Resolved& resolved) {
  const schema::Block& block = resolved.type->block;
  const Value after = schema::mark_sensitive(block, lang::mark_paths(resolved.planned, resolved.marks));
  if (!after.identical(schema::mark_sensitive(block, lang::mark_paths(resolved.prior, resolved.prior_marks))))
    return false;
  const PlannedResource& resource = resource_of(change);
  auto kept = std::make_shared<Object>(*state_.find(resource.address, change.key)->current);
  kept->dependencies = resource.dependencies;
  kept->create_before_destroy = resource.create_before_destroy;
  put(change, "", std::move(kept), "");
  values_.set(resource.unit, *resolved.type, resource.address.module, change.key, after);
  return true;
}

}  // namespace terrace::apply
