// Reads what exists: what a killed run left behind, then every object that the state knows.
#include "plan/planner.h"

#include <fmt/format.h>

#include <algorithm>

#include "lang/members.h"
#include "schema/sameness.h"
#include "state/stored_value.h"
#include "state/value_json.h"

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

namespace {

struct NextTurn : std::suspend_always {
  Loop& loop;
  void await_suspend(std::coroutine_handle<> handle) { loop.post(handle); }
};

}  // namespace

// ---- what a killed run left ----

Task<void> Planner::recover() {
  if (!session_.has_leftovers()) co_return;
  std::vector<state::Intent> intents = session_.open_intents();
  TaskGroup group(loop_);
  for (const state::Intent& intent : intents) group.add(recover_one(intent));
  Task<void> joined = group.join();
  co_await joined;
  // What only a person can settle stays in the journal until an apply has gone on without it.
  if (diagnostics_.has_errors() || is_unsettled_) co_return;
  Task<Diagnostics> settling = session_.settle();
  diagnostics_.append(co_await settling);
}

Task<void> Planner::recover_one(state::Intent intent) {
  std::string address = intent.address.instance_text(intent.key);
  std::string source = provider_source(intent.provider);
  Diagnostics diagnostics;
  Task<schema::Provider*> getting = run_.providers_.get(intent.provider, diagnostics);
  schema::Provider* provider = co_await getting;
  const schema::TypeSchema* type = run_.providers_.type_schema(source, state::Mode::kManaged, intent.address.type);
  say(std::move(diagnostics), address, {});
  if (!provider || !type) {
    Diagnostics wrong;
    wrong.error(
        "Cannot check an interrupted create",
        fmt::format(
            "An earlier run was stopped while it created {}, and its provider is not available to check whether the "
            "object exists. Restore the provider's configuration and plan again. The journal is kept.",
            address));
    say(std::move(wrong), address, {});
    co_return;
  }
  schema::RecoverRequest request;
  request.type = intent.address.type;
  request.intent_token = intent.token;
  request.intent_time_s = intent.time_s;
  Result<Value, std::string> planned = state::decode_value(intent.planned, type->implied_type);
  Result<std::vector<Path>, std::string> unknown = state::decode_paths(intent.unknown);
  if (planned.ok() && unknown.ok())
    request.planned = state::make_unknown(*planned, *unknown);
  else
    request.planned = Value::null(type->implied_type);
  const std::vector<lang::PathMarks> marks = state::sensitive_marks(intent.sensitive);
  request.planned = lang::mark_paths(request.planned, marks);
  Task<schema::ReadResponse> recovering = provider->recover_create(request);
  schema::ReadResponse found = co_await recovering;
  bool wrong = found.diagnostics.has_errors();
  if (!found.new_state.has_content() && !found.diagnostics.empty()) {
    // It has been imported since.
    const state::Instance* known = session_.state().find(intent.address, intent.key);
    if (known && known->current && !wrong) co_return;
    is_unsettled_ = true;
  }
  say(std::move(found.diagnostics), address, {});
  if (wrong || !found.new_state.has_content()) co_return;
  auto object = std::make_shared<Object>();
  object->schema_version = type->version;
  object->attributes = state::encode_value(found.new_state.without_marks_deep(), type->implied_type);
  object->sensitive_attributes = intent.sensitive;
  object->private_data = found.private_data;
  // Whether the create was finished is not known, so the object is read, compared and mended like any other; its
  // provisioners have not run.
  object->tainted = std::any_of(desired_.resources().begin(), desired_.resources().end(), [&](const auto& desired) {
    return desired.config_address == config_address(intent.address) &&
           std::any_of(desired.meta->provisioners.begin(), desired.meta->provisioners.end(),
                       [](const DesiredProvisioner& one) { return !one.at_destroy; });
  });
  session_.edit().at(intent.address, intent.key, intent.provider).current = std::move(object);
}

// ---- refresh ----

const Prior* Planner::prior(const ResourceAddress& address, const InstanceKey& key, const std::string& deposed) const {
  const state::Instance* instance = plan_.prior_state.find(address, key);
  if (!instance) return nullptr;
  if (deposed.empty()) return prior(instance->current);
  const auto found = instance->deposed.find(deposed);
  return found == instance->deposed.end() ? nullptr : prior(found->second);
}

const Prior* Planner::prior(const ObjectPtr& object) const {
  const auto found = priors_.find(object.get());
  return object && found != priors_.end() ? &found->second : nullptr;
}

bool Planner::decode(const Place& place, const ObjectPtr& object, schema::Provider* provider,
                     const schema::TypeSchema& type, Prior& prior) {
  const auto address = [&place] { return place.address.instance_text(place.key); };
  prior.object = object;
  // Providers upgrade resources, not data sources.
  const bool is_data = place.address.mode == state::Mode::kData;
  if (!is_data && (object->schema_version != type.version || provider->upgrades_every_state(place.address.type))) {
    Checked<Value> upgraded = provider->upgrade_state(place.address.type, object->schema_version, object->attributes);
    bool wrong = upgraded.diagnostics.has_errors();
    say(std::move(upgraded.diagnostics), address(), {});
    if (wrong) return false;
    prior.value = std::move(upgraded.value);
    auto today = std::make_shared<Object>(*object);
    today->schema_version = type.version;
    today->attributes = state::encode_value(prior.value, type.implied_type);
    prior.object = std::move(today);
  } else {
    Result<Value, std::string> value = state::decode_value(object->attributes, type.implied_type);
    if (!value.ok() && is_data) value = Value::null(type.implied_type);  // read by another version of its provider
    if (!value.ok()) {
      Diagnostics wrong;
      wrong.error(
          "Failed to decode resource from state",
          fmt::format("The object of {} in the state does not fit the type {}: {}. Restore it from a backup, or remove "
                      "it from the state and import it.",
                      address(), place.address.type, value.error()));
      say(std::move(wrong), address(), {});
      return false;
    }
    prior.value = std::move(*value);
  }
  prior.marks = state::stored_marks(*object);
  return true;
}

Task<ObjectPtr> Planner::convert_moved(Place place, ObjectPtr object, schema::Provider& provider,
                                       const schema::TypeSchema& type) {
  const std::string address = place.address.instance_text(place.key);
  const MovedObjects::Origin& origin = moved_.other_types.at(address);
  const schema::MoveRequest request{place.address.type, provider_source(origin.provider),
                                    origin.type,        object->schema_version,
                                    object->attributes, object->private_data};
  Task<schema::ReadResponse> moving = provider.move_state(request);
  schema::ReadResponse response = co_await moving;
  if (!response.diagnostics.has_errors() && !response.new_state.has_content())
    response.diagnostics.error(
        "Provider returned no object",
        "The provider returned no object when it converted the moved resource. This is a bug in the provider.");
  const bool wrong = response.diagnostics.has_errors();
  say(std::move(response.diagnostics), address, origin.range);
  if (wrong) co_return nullptr;
  auto made = std::make_shared<Object>(*object);
  made->schema_version = type.version;
  made->attributes = state::encode_value(response.new_state, type.implied_type);
  made->private_data = std::move(response.private_data);
  made->identity = std::move(response.identity);
  made->identity_schema_version = type.identity_version;
  co_return made;
}

Task<void> Planner::refresh_one(uint32_t unit, StoredResource& stored, Place place, schema::Provider* provider,
                                const schema::TypeSchema* type, bool is_changing) {
  provider = run_.providers_.for_instance(provider, stored.second.provider, place.address, place.key);
  std::string address = place.address.instance_text(place.key);
  state::Instance& instance = stored.second.instances.at(place.key);
  ObjectPtr& slot = place.deposed.empty() ? instance.current : instance.deposed.at(place.deposed);
  ObjectPtr object = slot;
  if (!type) {
    Diagnostics wrong;
    wrong.error("Unsupported resource type",
                fmt::format("The state has {}, and the provider {} has no type {} in this release. Manage it with "
                            "Terraform, or remove it from the state with \"terrace state rm\".",
                            address, provider_source(stored.second.provider), place.address.type));
    say(std::move(wrong), address, {});
    co_return;
  }
  if (moved_.other_types.contains(address)) {
    Task<ObjectPtr> converting = convert_moved(place, object, *provider, *type);
    object = co_await converting;
    if (!object) co_return;
    is_changing = true;
  }
  Prior found;
  if (!decode(place, object, provider, *type, found)) co_return;
  Value before = found.value;
  bool read = options_.refresh && place.address.mode == state::Mode::kManaged &&
              (units_[unit].in_config || !forgotten(unit)) && wanted(unit, address);
  found.is_unread = read && options_.minimal_refresh && !is_changing && options_.mode == Mode::kNormal &&
                    units_[unit].in_config && object->schema_version == type->version;
  if (read && !found.is_unread) {
    std::string id = lang::text_of(found.value, "id");
    if (observer_) observer_->refresh_started(address, id);
    schema::ReadRequest request{place.address.type, found.value, found.object->private_data};
    if (found.object->identity_schema_version == type->identity_version) request.identity = found.object->identity;
    if (units_[unit].in_config)
      request.is_written = [this, unit](const std::string& name) { return desired_.is_written(unit, name); };
    Task<schema::ReadResponse> reading = provider->read_resource(request);
    schema::ReadResponse response = co_await reading;
    bool wrong = response.diagnostics.has_errors();
    say(std::move(response.diagnostics), address, {});
    if (wrong) co_return;
    if (observer_) observer_->refresh_completed(address, id);
    bool gone = !response.new_state.has_content();
    // What is only written in another way has not changed.
    const Value seen =
        type->empty_is_null && !gone ? schema::as_before(before, response.new_state) : response.new_state;
    if (gone || !seen.identical(before)) {
      Value shown = schema::mark_sensitive(type->block, lang::mark_paths(before, found.marks));
      Drift drift;
      drift.resource = planned_resource(unit, place.address, stored.second.provider);
      drift.key = place.key;
      drift.deposed = place.deposed;
      drift.action = gone ? Action::kDelete : Action::kUpdate;
      drift.before = std::move(shown);
      drift.after = gone ? Value::null(type->implied_type)
                         : schema::mark_sensitive(type->block, lang::mark_paths(seen, found.marks));
      plan_.drift.push_back(std::move(drift));
    }
    if (gone) {
      if (place.deposed.empty())
        instance.current.reset();
      else
        instance.deposed.erase(place.deposed);
      co_return;
    }
    // A provider that keeps nothing private leaves what another one stored there.
    if (response.private_data.empty()) response.private_data = found.object->private_data;
    const bool has_new_identity = !response.identity.empty() && response.identity != request.identity;
    if (!response.new_state.identical(before) || response.private_data != found.object->private_data ||
        has_new_identity) {
      auto changed = std::make_shared<Object>(*found.object);
      changed->attributes = state::encode_value(response.new_state, type->implied_type);
      changed->private_data = std::move(response.private_data);
      if (has_new_identity) {
        changed->identity = std::move(response.identity);
        changed->identity_schema_version = type->identity_version;
      }
      found.object = std::move(changed);
      found.value = std::move(response.new_state);
    }
  }
  slot = found.object;
  priors_.emplace(slot.get(), std::move(found));
}

Task<void> Planner::refresh_of_provider(std::string provider_address) {
  auto waiting = waiting_refresh_.find(provider_address);
  if (waiting == waiting_refresh_.end()) co_return;
  const auto resources = std::move(waiting->second);
  waiting_refresh_.erase(waiting);
  Diagnostics said;
  Task<schema::Provider*> getting = run_.providers_.get(provider_address, said);
  schema::Provider* provider = co_await getting;
  say(std::move(said), "", {});
  if (!provider) co_return;
  std::string source = provider_source(provider_address);
  TaskGroup group(loop_);
  // Reads that end at once don't pile up. The loop does not fall idle in between, so the others still meet in batches.
  constexpr std::size_t kAtOnce = 256;
  std::size_t count = 0;
  for (const auto& [unit, stored] : resources) {
    const ResourceAddress& address = stored->first;
    const schema::TypeSchema* type = run_.providers_.type_schema(source, address.mode, address.type);
    for (const auto& [key, instance] : stored->second.instances) {
      if (instance.current) group.add(refresh_one(unit, *stored, Place{address, key, ""}, provider, type));
      // A copy: a read that ends at once erases the object that is gone.
      for (const auto& [deposed, object] : std::map(instance.deposed))
        group.add(refresh_one(unit, *stored, Place{address, key, deposed}, provider, type));
      if (++count % kAtOnce != 0) continue;
      NextTurn turn{{}, loop_};
      co_await turn;
    }
  }
  Task<void> joined = group.join();
  co_await joined;
}

void Planner::adopt_configured_providers() {
  for (const auto& [unit, stored] : units_.stored()) {
    std::string& provider = stored->second.provider;
    if (!units_[unit].in_config || !is_read(unit) || provider == provider_of(unit)) continue;
    if (provider_source(provider) == provider_source(provider_of(unit))) provider = provider_of(unit);
  }
}

Task<void> Planner::refresh_all() {
  priors_.reserve(units_.stored().size());
  for (const auto& [unit, stored] : units_.stored()) {
    const auto& [address, resource] = *stored;
    // What data sources said is read anew, except where only their stored values are wanted.
    if (address.mode == state::Mode::kData && options_.mode != Mode::kDestroy) continue;
    if (is_read(unit) && !resource.instances.empty()) waiting_refresh_[resource.provider].emplace_back(unit, stored);
  }
  std::vector<std::string> independent;
  for (const auto& [provider, objects] : waiting_refresh_) {
    if (run_.providers_.independent(provider)) independent.push_back(provider);
  }
  TaskGroup group(loop_);
  for (const std::string& provider : independent) group.add(refresh_of_provider(provider));
  Task<void> joined = group.join();
  co_await joined;
}

}  // namespace terrace::plan
