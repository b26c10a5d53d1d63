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

std::set<std::string> Planner::pending_modules(uint32_t unit) const {
  std::set<std::string> modules;
  // Relays are seen through.
  std::vector<uint32_t> waiting = desired_.resources()[unit].meta->explicit_needs;
  std::set<uint32_t> seen;
  while (!waiting.empty()) {
    uint32_t need = waiting.back();
    waiting.pop_back();
    if (!seen.insert(need).second) continue;
    if (units_[need].relay) waiting.insert(waiting.end(), units_[need].needs.begin(), units_[need].needs.end());
    for (uint32_t index : changes_of_[need]) {
      const ResourceChange& change = plan_.changes[index];
      if (change.action != Action::kNoOp) modules.insert(plan_.resource_of(change).address.module);
    }
  }
  return modules;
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
  const std::set<std::string> changing = pending_modules(unit);
  TaskGroup group(loop_);
  for (const DesiredInstance& instance : expansion.instances) {
    ResourceAddress address{desired_.module_address(instance.module), desired.mode, desired.type, desired.name};
    if (plan_.is_partial() && !wanted(unit, address.instance_text(instance.key))) {
      keep_stored(unit, Place{address, instance.key, ""}, provider, *type);
      continue;
    }
    const bool pending =
        changing.contains(address.module) || std::ranges::any_of(changing, [&](const std::string& module) {
          return !in_sibling_instances(module, address.module);
        });
    uint32_t resource = planned_resource(unit, address, provider_of(unit));
    group.add(read_instance(unit, resource, instance, pending, provider, *type));
  }
  Task<void> joined = group.join();
  co_await joined;
}

Task<void> Planner::read_instance(uint32_t unit, uint32_t resource, DesiredInstance instance, bool pending,
                                  schema::Provider* provider, const schema::TypeSchema& type) {
  const DesiredResource& desired = desired_.resources()[unit];
  const ResourceAddress address = plan_.resources[resource].address;
  std::string name = address.instance_text(instance.key);
  Checked<Value> evaluated{{}, desired_.check_request(unit, instance)};
  if (!evaluated.diagnostics.has_errors()) evaluated = desired_.evaluate(unit, instance);
  std::vector<lang::PathMarks> marks;
  Value config = lang::unmark_deep(evaluated.value, marks);
  if (!evaluated.diagnostics.has_errors())
    evaluated.diagnostics.append(provider->validate_data(desired.type, evaluated.value));
  bool wrong = evaluated.diagnostics.has_errors();
  say(std::move(evaluated.diagnostics), name, desired.range);
  if (wrong) {
    values_.fail(unit);
    failed_[unit] = true;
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
    values_.fail(unit);
    failed_[unit] = true;
    co_return;
  }
  if (observer_)
    observer_->read_completed(name, lang::text_of(response.state, "id"), loop_.clock().monotonic() - start);
  values_.set(unit, type, address.module, instance.key,
              schema::mark_sensitive(type.block, lang::mark_paths(response.state, marks)));
  say(desired_.check_result(unit, instance, response.state), name, desired.range);
  // A sibling stack's planned outputs can be unknown: then there is nothing to store yet.
  if (desired.in_check || !response.state.is_wholly_known()) {
    read_later(desired.in_check ? ActionReason::kReadBecauseCheckNested : ActionReason::kReadBecauseConfigUnknown,
               response.state);
    co_return;
  }
  auto object = std::make_shared<Object>();
  object->schema_version = type.version;
  object->attributes = state::encode_value(response.state.without_marks_deep(), type.implied_type);
  std::vector<Path> sensitive;
  for (const lang::PathMarks& mark : marks) {
    if (any(mark.marks & lang::Marks::kSensitive)) sensitive.push_back(mark.path);
  }
  if (!sensitive.empty()) object->sensitive_attributes = state::encode_paths(sensitive);
  plan_.prior_state.at(address, instance.key, provider_of(unit)).current = std::move(object);
}

}  // namespace terrace::plan
