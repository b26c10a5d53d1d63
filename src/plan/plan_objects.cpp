// Plans the objects of managed resources: what the provider makes of the configuration and of what is there.
#include "plan/planner.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "base/json_fields.h"
#include "plan/ignored.h"
#include "plan/import.h"

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

// One instance on its way through the steps below. Each gives false after an error was said.
struct Planner::Draft {
  uint32_t unit;
  uint32_t resource;
  const DesiredInstance& instance;
  const DesiredResource& desired;
  schema::Provider* provider;
  const schema::TypeSchema& type;
  const ResourceAddress& address;
  std::string name = address.instance_text(instance.key);
  const state::Instance* stored = nullptr;
  const Prior* before = nullptr;
  ResourceChange change = {};
  bool replace = false;
};

Task<void> Planner::plan_managed(uint32_t unit, const Expansion& expansion, schema::Provider* provider,
                                 const schema::TypeSchema* type) {
  const DesiredResource& desired = desired_.resources()[unit];
  if (expansion.instances.size() > plan_.changes.capacity())
    plan_.changes.reserve(plan_.changes.capacity() + expansion.instances.size());
  check_import_targets(unit, expansion);
  std::vector<const state::Instance*> kept;
  ResourceAddress address{"", desired.mode, desired.type, desired.name};
  for (const DesiredInstance& instance : expansion.instances) {
    address.module = desired_.module_address(instance.module);
    Draft draft{unit, planned_resource(unit, address, provider_of(unit)), instance, desired, provider, *type, address};
    Task<void> planning = plan_instance(draft);
    co_await planning;
    if (draft.stored) kept.push_back(draft.stored);
  }
  warn_of_incomplete_replaces(unit, expansion);
  plan_orphans(unit, std::move(kept));
}

void Planner::check_imports() {
  Diagnostics found = desired_.check_imports();
  for (Diagnostic& each : found.items()) {
    const std::string resource = std::exchange(each.address, "");
    const auto names_it = [&](const std::string& target) {
      return target_matches(Units::without_keys(target), resource);
    };
    if (resource.empty() || options_.targets.empty() || std::ranges::any_of(options_.targets, names_it))
      diagnostics_.add(std::move(each));
  }
}

void Planner::check_import_targets(uint32_t unit, const Expansion& expansion) {
  const DesiredResource& desired = desired_.resources()[unit];
  Checked<std::vector<ImportTarget>> targets = desired_.import_targets(unit);
  say(std::move(targets.diagnostics), "", desired.range);
  if (targets.value.empty()) return;
  std::set<std::string> known;
  for (const DesiredInstance& instance : expansion.instances) {
    const ResourceAddress address{desired_.module_address(instance.module), desired.mode, desired.type, desired.name};
    known.insert(address.instance_text(instance.key));
  }
  for (const StoredResource* stored : units_[unit].in_state) {
    for (const auto& [key, instance] : stored->second.instances) known.insert(stored->first.instance_text(key));
  }
  for (const ImportTarget& target : targets.value) {
    if (known.contains(target.address)) continue;
    diagnostics_.error("Configuration for import target does not exist",
                       fmt::format("The import block names {}, but the configuration has no such instance. Check the "
                                   "keys in the address against count and for_each.",
                                   target.address),
                       target.range);
  }
}

void Planner::warn_of_incomplete_replaces(uint32_t unit, const Expansion& expansion) {
  if (desired_.repetition(unit) == Repetition::kSingle) return;
  const DesiredResource& desired = desired_.resources()[unit];
  for (const std::string& replace : options_.replaces) {
    std::vector<std::string> meant;
    for (const DesiredInstance& instance : expansion.instances) {
      ResourceAddress address{desired_.module_address(instance.module), desired.mode, desired.type, desired.name};
      if (address.instance_text({}) == replace)
        meant.push_back(fmt::format("\n  -replace={}", json_text(nlohmann::json(address.instance_text(instance.key)))));
    }
    std::string detail =
        fmt::format("Your force-replace request for {} doesn't match any resource instances because ", replace);
    if (!meant.empty()) {
      detail += fmt::format("it lacks an instance key.\n\nTo force replacement of {} instead:{}",
                            meant.size() == 1 ? "the single declared instance, use the following option"
                                              : "particular instances, use one or more of the following options",
                            fmt::join(meant, ""));
    } else if (expansion.instances.empty() && replace == desired.config_address) {
      detail += "this resource doesn't have any instances.";
    } else {
      continue;
    }
    diagnostics_.warning("Incompletely-matched force-replace resource instance", std::move(detail));
  }
}

const Planner::TriggerIndex& Planner::trigger_index(uint32_t unit) {
  const auto [place, is_new] = trigger_indexes_.try_emplace(unit);
  for (size_t i = 0; is_new && i < changes_of_[unit].size(); ++i) {
    const ResourceChange& change = plan_.changes[changes_of_[unit][i]];
    place->second.try_emplace({plan_.resource_of(change).address.module, change.key}, changes_of_[unit][i]);
  }
  return place->second;
}

bool Planner::triggered(uint32_t unit, const std::string& module, const InstanceKey& key) {
  const DesiredResource& desired = desired_.resources()[unit];
  for (const MetaArguments::Trigger& trigger : desired.meta->replace_triggered_by) {
    const InstanceKey& meant = trigger.own_key ? key : trigger.key;
    bool found = false;
    const TriggerIndex& index = trigger_index(trigger.resource);
    for (auto each = index.lower_bound({module, trigger.has_key ? meant : InstanceKey()});
         each != index.end() && each->first.first == module && (!trigger.has_key || each->first.second == meant);
         ++each) {
      const ResourceChange& change = plan_.changes[each->second];
      found = true;
      if (change.action != Action::kUpdate && !is_replace(change.action)) continue;
      if (trigger.path.empty()) return true;
      std::optional<Value> before = lang::value_at(change.before, trigger.path);
      std::optional<Value> after = lang::value_at(change.after, trigger.path);
      if (before.has_value() != after.has_value() || (before && !before->identical(*after))) return true;
    }
    if (found || failed_[trigger.resource]) continue;
    const DesiredResource& other = desired_.resources()[trigger.resource];
    diagnostics_.error(
        fmt::format("no change found for {}.{}{} in {}", other.type, other.name,
                    trigger.has_key ? state::key_text(meant) : "", module.empty() ? "the root module" : module),
        "", desired.range);
  }
  return false;
}

Task<bool> Planner::import_instance(uint32_t unit, ResourceAddress address, InstanceKey key, Value wanted_id,
                                    schema::Provider* provider, const schema::TypeSchema& type) {
  const std::string name = address.instance_text(key), id = import_text(wanted_id);
  if (observer_) {
    observer_->import_started(name, id);
    observer_->refresh_started(name, id);
  }
  Task<Checked<ObjectPtr>> finding = find_object(*provider, type, address.type, name, wanted_id);
  Checked<ObjectPtr> found = co_await finding;
  if (observer_ && found.value) observer_->refresh_completed(name, id);
  say(std::move(found.diagnostics), name, desired_.resources()[unit].range);
  Prior taken;
  if (!found.value || !decode(Place{address, key, ""}, found.value, provider, type, taken)) co_return false;
  const Object* object = taken.object.get();
  plan_.prior_state.at(address, key, provider_of(unit)).current = taken.object;
  priors_.emplace(object, std::move(taken));
  co_return true;
}

bool Planner::passes(const Draft& draft, Diagnostics diagnostics) {
  const bool wrong = diagnostics.has_errors();
  say(std::move(diagnostics), draft.name, draft.desired.range);
  return !wrong;
}

void Planner::find_prior(Draft& draft) {
  // Most resources are in one module instance, and the unit knows their place.
  const std::vector<StoredResource*>& known = units_[draft.unit].in_state;
  if (known.size() == 1 && known[0]->first.module == draft.address.module) {
    const auto found = known[0]->second.instances.find(draft.instance.key);
    draft.stored = found == known[0]->second.instances.end() ? nullptr : &found->second;
  } else {
    draft.stored = plan_.prior_state.find(draft.address, draft.instance.key);
  }
  draft.before = draft.stored ? prior(draft.stored->current) : nullptr;
}

Task<bool> Planner::import_prior(Draft& draft, Value id) {
  draft.change.details.edit().importing_id = import_text(id);
  draft.change.details.edit().by_identity = !id.type().is_primitive();
  Task<bool> importing = import_instance(draft.unit, draft.address, draft.instance.key, id, draft.provider, draft.type);
  const bool imported = co_await importing;
  find_prior(draft);
  co_return imported;
}

// Why another object is wanted, whatever the provider says. Triggers are said of a new object, too, as Terraform does.
ActionReason Planner::forced_replacement(const Draft& draft) {
  if (triggered(draft.unit, draft.address.module, draft.instance.key)) return ActionReason::kReplaceByTriggers;
  const std::vector<std::string>& asked = options_.replaces;
  if (draft.before && draft.before->object->tainted) return ActionReason::kReplaceBecauseTainted;
  if (draft.before && std::find(asked.begin(), asked.end(), draft.name) != asked.end())
    return ActionReason::kReplaceByRequest;
  return ActionReason::kNone;
}

// What the provider makes of the object that exists, and whether that takes another one.
Task<schema::PlanResponse> Planner::plan_update(Draft& draft) {
  const Prior& before = *draft.before;
  ResourceChange& change = draft.change;
  schema::PlanRequest request{draft.desired.type, before.value,
                              schema::proposed_new(draft.type.block, before.value, change.config), change.config,
                              before.object->private_data};
  Task<schema::PlanResponse> planning = draft.provider->plan_resource(request);
  schema::PlanResponse response = co_await planning;
  for (Path& path : response.requires_replace) {
    std::optional<Value> was = lang::value_at(before.value, path);
    std::optional<Value> will = lang::value_at(response.planned, path);
    if (was.has_value() == will.has_value() && (!was || was->identical(*will))) continue;
    change.details.edit().replace_paths.push_back(std::move(path));
  }
  if (!draft.replace && !change.details->replace_paths.empty()) {
    draft.replace = true;
    change.reason = ActionReason::kReplaceBecauseCannotUpdate;
  }
  co_return response;
}

// Evaluates the configuration, and has the provider say what the object will be.
Task<bool> Planner::plan_value(Draft& draft) {
  Checked<Value> evaluated{{}, desired_.check_request(draft.unit, draft.instance)};
  if (!evaluated.diagnostics.has_errors()) evaluated = desired_.evaluate(draft.unit, draft.instance);
  if (!passes(draft, std::move(evaluated.diagnostics))) co_return false;
  if (!passes(draft, draft.provider->validate_resource(draft.desired.type, evaluated.value))) co_return false;
  const Prior* before = draft.before;
  const schema::Block& block = draft.type.block;
  ResourceChange& change = draft.change;
  change.reason = forced_replacement(draft);
  draft.replace = before && change.reason != ActionReason::kNone;
  std::vector<lang::PathMarks> marks;
  schema::PlanResponse response;
  if (before && !before->object->tainted) {
    change.config = lang::unmark_deep(evaluated.value, marks);
    ignore_changes(draft.desired, block, before->value, before->marks, change.config, marks);
    Task<schema::PlanResponse> planning = plan_update(draft);
    response = co_await planning;
  }
  if ((!before || draft.replace) && !response.diagnostics.has_errors()) {
    // ignore_changes holds for an object that goes on, not for the one in its place.
    marks.clear();
    change.config = lang::unmark_deep(evaluated.value, marks);
    const Value none = Value::null(draft.type.implied_type);
    schema::PlanRequest request{draft.desired.type, none, schema::proposed_new(block, none, change.config),
                                change.config, ""};
    Task<schema::PlanResponse> planning = draft.provider->plan_resource(request);
    schema::PlanResponse created = co_await planning;
    created.diagnostics.append(std::move(response.diagnostics));
    response = std::move(created);
  }
  if (!response.diagnostics.has_errors() && !response.planned.has_content()) {
    response.diagnostics.error(
        "Provider produced invalid plan",
        fmt::format("The provider planned no value for {}. This is a bug in the provider.", draft.name));
  }
  if (!passes(draft, std::move(response.diagnostics))) co_return false;
  drop_ephemeral_marks(marks);
  change.after = schema::mark_sensitive(block, lang::mark_paths(response.planned, marks));
  change.config = schema::write_only_unknown(block, std::move(change.config));
  if (!response.private_data.empty()) change.details.edit().private_data = std::move(response.private_data);
  co_return true;
}

void Planner::choose_action(Draft& draft) {
  ResourceChange& change = draft.change;
  if (draft.replace) {
    change.action = forgotten(draft.unit)                      ? Action::kCreateThenForget
                    : units_[draft.unit].create_before_destroy ? Action::kCreateThenDelete
                                                               : Action::kDeleteThenCreate;
    check_destroy(draft.unit, draft.address.module, draft.name);
  } else if (!draft.before) {
    change.action = Action::kCreate;
  } else if (change.after.identical(change.before)) {
    change.action = Action::kNoOp;
    change.after = change.before;
    change.config = Value();
  } else {
    change.action = Action::kUpdate;
  }
}

Task<void> Planner::plan_instance(Draft& draft) {
  const uint32_t unit = draft.unit, resource = draft.resource;
  const DesiredInstance& instance = draft.instance;
  const schema::TypeSchema& type = draft.type;
  ResourceChange& change = draft.change;
  draft.provider = run_.providers_.for_instance(draft.provider, provider_of(unit), draft.address, instance.key);
  find_prior(draft);
  // An object that could not be read has its error already. Nobody may think that it would be made again.
  bool ok = draft.before || !draft.stored || !draft.stored->current;
  // An object that was imported and has been deleted since is created.
  if (ok && !draft.stored && wanted(unit, draft.name)) {
    Checked<Value> id = desired_.import_id(unit, instance);
    ok = passes(draft, std::move(id.diagnostics));
    if (ok && !id.value.is_null()) ok = co_await import_prior(draft, id.value);
  }
  change.before = draft.before
                      ? schema::mark_sensitive(type.block, lang::mark_paths(draft.before->value, draft.before->marks))
                      : Value::null(type.implied_type);
  if (ok && !wanted(unit, draft.name)) {
    if (draft.before) values_.set(unit, type, draft.address.module, instance.key, change.before);
    co_return;
  }
  if (ok) ok = co_await plan_value(draft);
  if (!ok) {
    fail(unit);
    co_return;
  }
  if (draft.before && draft.before->is_unread && (draft.replace || !change.after.identical(change.before))) {
    priors_.erase(draft.before->object.get());
    StoredResource& stored = *plan_.prior_state.resources.find(draft.address);
    const Place place{draft.address, instance.key, ""};
    Task<void> reading = refresh_one(unit, stored, place, draft.provider, &type, true);
    co_await reading;
    change = {};
    draft.replace = false;
    Task<void> again = plan_instance(draft);
    co_return co_await again;
  }
  change.resource = resource;
  change.key = instance.key;
  note_move(change, draft.name);
  choose_action(draft);
  check_result(unit, instance, change.after, draft.name);
  values_.set(unit, type, draft.address.module, instance.key, change.after);
  changes_of_[unit].push_back(static_cast<uint32_t>(plan_.changes.size()));
  plan_.changes.push_back(std::move(change));
  // Deposed objects of an interrupted create-before-destroy go.
  if (!draft.stored) co_return;
  for (const auto& [key, object] : draft.stored->deposed) plan_delete(resource, instance.key, key, ActionReason::kNone);
}

}  // namespace terrace::plan
