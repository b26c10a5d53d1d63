// Plans what goes: objects that the configuration has no more, or that a `removed` block lets stay.
#include "plan/planner.h"

#include <fmt/format.h>

#include <algorithm>

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

bool Planner::forgotten(uint32_t unit) const {
  if (units_[unit].in_config) return !desired_.resources()[unit].destroy;
  if (options_.mode != Mode::kNormal) return false;
  return std::any_of(removals_.begin(), removals_.end(), [this, unit](const Removal& removal) {
    return !removal.destroy && target_matches(removal.address, units_[unit].config_address);
  });
}

void Planner::check_removals() {
  if (options_.mode == Mode::kRefreshOnly) return;
  for (const Removal& removal : removals_) {
    for (uint32_t unit = 0; unit < units_.size(); ++unit) {
      if (!units_[unit].in_config || !target_matches(removal.address, units_[unit].config_address)) continue;
      diagnostics_.error("Removed resource still exists",
                         fmt::format("This statement declares that {} was removed, but it is still declared in "
                                     "configuration.",
                                     removal.address),
                         desired_.resources()[unit].range);
      break;
    }
  }
  std::string list;
  for (const ResourceChange& change : plan_.changes) {
    if (change.action == Action::kForget || change.action == Action::kCreateThenForget)
      list += "\n - " + plan_.address_of(change);
  }
  if (list.empty()) return;
  diagnostics_.warning(
      "Some objects will no longer be managed by terrace",
      fmt::format(
          "If you apply this plan, terrace will discard its tracking information for the following objects, but "
          "it will not delete them:{}\n\nAfter applying this plan, terrace will no longer manage these "
          "objects. You will need to import them into terrace to manage them again.",
          list));
}

ActionReason Planner::orphan_reason(uint32_t unit, const std::string& module, const InstanceKey& key,
                                    bool moved) const {
  if (options_.mode == Mode::kDestroy) return ActionReason::kNone;
  if (!units_[unit].in_config)
    return moved ? ActionReason::kDeleteBecauseNoMoveTarget : ActionReason::kDeleteBecauseNoResourceConfig;
  if (!desired_.has_module(module)) return ActionReason::kDeleteBecauseNoModule;
  const Repetition repetition = desired_.repetition(unit);
  const bool fits = repetition == Repetition::kCount     ? std::holds_alternative<int64_t>(key)
                    : repetition == Repetition::kForEach ? std::holds_alternative<std::string>(key)
                                                         : std::holds_alternative<std::monostate>(key);
  if (!fits) return ActionReason::kDeleteBecauseWrongRepetition;
  return repetition == Repetition::kCount ? ActionReason::kDeleteBecauseCountIndex
                                          : ActionReason::kDeleteBecauseEachKey;
}

void Planner::check_destroy(uint32_t unit, const std::string& module, const std::string& name) {
  if (!desired_.resources()[unit].prevent_destroy || forgotten(unit)) return;
  Checked<bool> prevented = desired_.prevents_destroy(unit, module);
  if (prevented.value)
    prevented.diagnostics.error(
        "Instance cannot be destroyed",
        fmt::format("Resource {} has lifecycle.prevent_destroy set, but the plan calls for this resource to be "
                    "destroyed. To avoid this error and continue with the plan, either disable "
                    "lifecycle.prevent_destroy or reduce the scope of the plan using the -target option.",
                    name));
  say(std::move(prevented.diagnostics), name, desired_.resources()[unit].range);
}

void Planner::plan_delete(uint32_t resource, const InstanceKey& key, const std::string& deposed, ActionReason reason) {
  const PlannedResource& planned = plan_.resources[resource];
  const Prior* before = prior(planned.address, key, deposed);
  const schema::TypeSchema* type =
      run_.providers_.type_schema(provider_source(*planned.provider), planned.address.mode, planned.address.type);
  if (!before || !type) return;
  uint32_t unit = planned.unit;
  // What a target only needs keeps its deposed objects.
  if (!deposed.empty() && !is_destroyed(unit) && !is_targeted(planned.address.instance_text(key))) return;
  if (units_[unit].in_config && deposed.empty())
    check_destroy(unit, planned.address.module, planned.address.instance_text(key));
  ResourceChange change;
  change.resource = resource;
  change.key = key;
  change.deposed = deposed;
  change.action = forgotten(unit) ? Action::kForget : Action::kDelete;
  change.reason = reason;
  if (deposed.empty() && options_.mode != Mode::kDestroy) note_move(change, planned.address.instance_text(key));
  change.before = schema::mark_sensitive(type->block, lang::mark_paths(before->value, before->marks));
  change.after = Value::null(type->implied_type);
  changes_of_[unit].push_back(static_cast<uint32_t>(plan_.changes.size()));
  plan_.changes.push_back(std::move(change));
}

void Planner::plan_orphans(uint32_t unit, std::vector<const state::Instance*> kept) {
  std::ranges::sort(kept);
  for (const StoredResource* stored : units_[unit].in_state) {
    const auto& [address, resource] = *stored;
    for (const auto& [key, instance] : resource.instances) {
      if (std::ranges::binary_search(kept, &instance)) continue;
      std::string name = address.instance_text(key);
      if (!wanted(unit, name)) {
        if (units_[unit].in_config) value_from_state(unit, *stored, key, instance);  // it stays, and others see it
        continue;
      }
      uint32_t index = planned_resource(unit, address, resource.provider);
      if (instance.current)
        plan_delete(index, key, "", orphan_reason(unit, address.module, key, !previous_address(name).empty()));
      for (const auto& [deposed, object] : instance.deposed) plan_delete(index, key, deposed, ActionReason::kNone);
    }
  }
}

}  // namespace terrace::plan
