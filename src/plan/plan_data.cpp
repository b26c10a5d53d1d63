// Reads data sources, now or when the apply can.
#include "plan/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "lang/members.h"
#include "state/value_json.h"

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

Diagnostics check_failed(Desired& desired, uint32_t unit, const DesiredInstance& instance, Diagnostics errors) {
  Diagnostics warnings;
  for (Diagnostic& one : errors.items()) {
    if (one.severity == Severity::kError) desired.check_failed(unit, instance, one.summary + ": " + one.detail);
    one.severity = Severity::kWarning;
    warnings.add(std::move(one));
  }
  return warnings;
}

std::set<std::string, std::less<>> Planner::pending_scopes(uint32_t unit) const {
  const MetaArguments& meta = *desired_.resources()[unit].meta;
  std::set<uint32_t> awaited;
  for (std::vector<uint32_t> waiting = meta.deep_needs; !waiting.empty();) {
    const uint32_t need = waiting.back();
    waiting.pop_back();
    if (awaited.insert(need).second)
      waiting.insert(waiting.end(), units_[need].needs.begin(), units_[need].needs.end());
  }
  awaited.insert(meta.explicit_needs.begin(), meta.explicit_needs.end());
  std::set<std::string, std::less<>> scopes;
  for (const uint32_t need : awaited) {
    if (units_[need].is_data) continue;  // reading changes nothing
    // Their deletion is planned last.
    for (const uint32_t orphan : *units_[need].orphans) {
      if (!active_[orphan] || units_[orphan].is_data || options_.mode != Mode::kNormal) continue;
      for (const StoredResource* stored : units_[orphan].in_state) {
        if (std::ranges::any_of(stored->second.instances,
                                [](const auto& each) { return each.second.current != nullptr; }))
          scopes.insert(shared_scope(stored->first.module, units_[unit]));
      }
    }
    for (const uint32_t index : changes_of_[need]) {
      const ResourceChange& change = plan_.changes[index];
      if (change.action == Action::kNoOp || !change.deposed.empty()) continue;
      scopes.insert(shared_scope(plan_.resource_of(change).address.module, units_[unit]));
      if (scopes.contains("")) return scopes;
    }
  }
  return scopes;
}

void Planner::find_provider_inputs() {
  std::set<std::string_view> in_use;
  for (const auto& [unit, stored] : units_.stored()) {
    if (active_[unit] && !units_[unit].is_data)
      in_use.insert(units_[unit].in_config ? provider_of(unit) : stored->second.provider);
  }
  std::vector<uint32_t> waiting;
  for (const DesiredProvider& provider : desired_.providers()) {
    if (in_use.contains(provider.address)) waiting.insert(waiting.end(), provider.needs.begin(), provider.needs.end());
  }
  while (!waiting.empty()) {
    const uint32_t unit = waiting.back();
    waiting.pop_back();
    if (provider_inputs_.insert(unit).second)
      waiting.insert(waiting.end(), units_[unit].needs.begin(), units_[unit].needs.end());
  }
}

// An instance keeps its stored result if its block can't be evaluated, as after a destroy that stopped half way.
Task<void> Planner::read_again(uint32_t unit) {
  const DesiredResource& desired = desired_.resources()[unit];
  const schema::TypeSchema* type =
      run_.providers_.type_schema(desired_.providers()[desired.provider].source, desired.mode, desired.type);
  if (!type) co_return;
  const Checked<Expansion> expansion = desired_.expand(unit);
  for (const DesiredInstance& instance : expansion.value.instances) {
    const Checked<Value> config = desired_.evaluate(unit, instance);
    if (config.diagnostics.has_errors() || !config.value.is_wholly_known()) continue;
    Diagnostics reported;
    Task<schema::Provider*> getting = run_.providers_.get(provider_of(unit), reported);
    schema::Provider* provider = co_await getting;
    say(std::move(reported), "", desired.range);
    if (!provider || !run_.providers_.configured(provider_of(unit))) co_return;
    const ResourceAddress address{desired_.module_address(instance.module), desired.mode, desired.type, desired.name};
    Task<void> reading =
        read_instance(unit, planned_resource(unit, address, provider_of(unit)), instance, false, provider, *type);
    co_await reading;
  }
}

void Planner::drop_destroyed_data() {
  for (uint32_t unit = 0; unit < units_.size(); ++unit) {
    if (!units_[unit].is_data || !is_destroyed(unit) || provider_inputs_.contains(unit)) continue;
    for (StoredResource* stored : units_[unit].in_state) {
      for (auto& [key, instance] : stored->second.instances) {
        if (wanted(unit, stored->first.instance_text(key))) instance = {};
      }
    }
  }
}

void Planner::drop_stored(uint32_t unit) {
  auto& resources = plan_.prior_state.resources;
  for (const StoredResource* stored : std::exchange(units_.at(unit).in_state, {}))
    resources.erase(resources.find(stored->first));
}

void Planner::keep_stored(uint32_t unit, const Place& place, schema::Provider* provider,
                          const schema::TypeSchema& type) {
  const state::Instance* instance = session_.state().find(place.address, place.key);
  Prior known;
  if (!instance || !instance->current || !decode(place, instance->current, provider, type, known)) return;
  plan_.prior_state.at(place.address, place.key, provider_of(unit)).current = instance->current;
  values_.set(unit, type, place.address.module, place.key,
              schema::mark_sensitive(type.block, lang::mark_paths(known.value, known.marks)));
}

Task<void> Planner::plan_data(uint32_t unit, const Expansion& expansion, schema::Provider* provider,
                              const schema::TypeSchema* type) {
  const DesiredResource& desired = desired_.resources()[unit];
  drop_stored(unit);
  const std::set<std::string, std::less<>> pending = pending_scopes(unit);
  TaskGroup group(loop_);
  for (const DesiredInstance& instance : expansion.instances) {
    ResourceAddress address{desired_.module_address(instance.module), desired.mode, desired.type, desired.name};
    if (plan_.is_partial() && !wanted(unit, address.instance_text(instance.key))) {
      keep_stored(unit, Place{address, instance.key, ""}, provider, *type);
      continue;
    }
    uint32_t resource = planned_resource(unit, address, provider_of(unit));
    group.add(read_instance(unit, resource, instance, is_in_one_of(pending, address.module), provider, *type));
  }
  Task<void> joined = group.join();
  co_await joined;
}

Task<void> Planner::read_instance(uint32_t unit, uint32_t resource, DesiredInstance instance, bool pending,
                                  schema::Provider* provider, const schema::TypeSchema& type) {
  const DesiredResource& desired = desired_.resources()[unit];
  const ResourceAddress address = plan_.resources[resource].address;
  std::string name = address.instance_text(instance.key);
  const bool checks = options_.mode != Mode::kDestroy;
  Checked<Value> evaluated{{}, checks ? desired_.check_request(unit, instance) : Diagnostics()};
  if (!evaluated.diagnostics.has_errors()) evaluated = desired_.evaluate(unit, instance);
  std::vector<lang::PathMarks> marks;
  Value config = lang::unmark_deep(evaluated.value, marks);
  if (!evaluated.diagnostics.has_errors())
    evaluated.diagnostics.append(provider->validate_data(desired.type, evaluated.value));
  bool wrong = evaluated.diagnostics.has_errors();
  say(std::move(evaluated.diagnostics), name, desired.range);
  if (wrong) {
    fail(unit);
    co_return;
  }
  auto read_later = [&](ActionReason reason, const Value& planned) {
    ResourceChange change;
    change.resource = resource;
    change.key = instance.key;
    change.action = Action::kRead;
    change.reason = reason;
    change.before = Value::null(type.implied_type);
    change.after = schema::mark_sensitive(type.block, lang::mark_paths(planned, marks));
    change.config = config;
    values_.set(unit, type, address.module, instance.key, change.after);
    if (options_.mode != Mode::kNormal) return;  // only that apply has steps for data sources
    changes_of_[unit].push_back(static_cast<uint32_t>(plan_.changes.size()));
    plan_.changes.push_back(std::move(change));
  };
  const Value unread =
      schema::computed_unknown(type.block, schema::proposed_new(type.block, Value::null(type.implied_type), config));
  bool known = config.is_wholly_known() && run_.providers_.configured(provider_of(unit));
  if (!known || pending) {
    read_later(known ? ActionReason::kReadBecauseDependencyPending : ActionReason::kReadBecauseConfigUnknown, unread);
    co_return;
  }
  if (observer_) observer_->read_started(name);
  Duration start = loop_.clock().monotonic();
  schema::DataRequest request{desired.type, config};
  provider = run_.providers_.for_instance(provider, provider_of(unit), address, instance.key);
  Task<schema::DataResponse> reading = provider->read_data(request);
  schema::DataResponse response = co_await reading;
  wrong = response.diagnostics.has_errors();
  if (wrong && desired.in_check) {
    say(check_failed(desired_, unit, instance, std::move(response.diagnostics)), name, desired.range);
    read_later(ActionReason::kReadBecauseCheckNested, unread);
    co_return;
  }
  say(std::move(response.diagnostics), name, desired.range);
  if (wrong) {
    fail(unit);
    co_return;
  }
  response.state = lang::unmark_deep(response.state, marks);
  if (observer_)
    observer_->read_completed(name, lang::text_of(response.state, "id"), loop_.clock().monotonic() - start);
  values_.set(unit, type, address.module, instance.key,
              schema::mark_sensitive(type.block, lang::mark_paths(response.state, marks)));
  if (checks) check_result(unit, instance, response.state, name);
  // A sibling stack's planned outputs can be unknown: then there is nothing to store yet.
  if (desired.in_check || !response.state.is_wholly_known()) {
    read_later(desired.in_check ? ActionReason::kReadBecauseCheckNested : ActionReason::kReadBecauseConfigUnknown,
               response.state);
    co_return;
  }
  auto object = std::make_shared<Object>();
  object->schema_version = type.version;
  object->attributes = state::encode_value(response.state, type.implied_type);
  std::vector<Path> sensitive;
  for (const lang::PathMarks& mark : marks) {
    if (any(mark.marks & lang::Marks::kSensitive)) sensitive.push_back(mark.path);
  }
  if (!sensitive.empty()) object->sensitive_attributes = state::encode_paths(sensitive);
  plan_.prior_state.at(address, instance.key, provider_of(unit)).current = std::move(object);
}

}  // namespace terrace::plan
