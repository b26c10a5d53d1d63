#include "json_format/plan_json.h"

#include "base/json_fields.h"
#include "json_format/configuration_json.h"
#include "json_format/json_values.h"
#include "json_format/state_json.h"
#include "plan/plan_run.h"
#include "plan/provider_table.h"
#include "state/value_json.h"
#include "state/version.h"

namespace terrace::json_format {

namespace {

using Json = OrderedJson;

std::string change_actions(plan::Action action) {
  switch (action) {
    case plan::Action::kCreate:
      return R"(["create"])";
    case plan::Action::kRead:
      return R"(["read"])";
    case plan::Action::kUpdate:
      return R"(["update"])";
    case plan::Action::kDelete:
      return R"(["delete"])";
    case plan::Action::kDeleteThenCreate:
      return R"(["delete","create"])";
    case plan::Action::kCreateThenDelete:
      return R"(["create","delete"])";
    case plan::Action::kCreateThenForget:
      return R"(["create","forget"])";
    case plan::Action::kForget:
      return R"(["forget"])";
    default:
      return R"(["no-op"])";
  }
}

Json change_json(plan::Action action, const lang::Value& before, const lang::Value& after) {
  Json change = {{"actions", Json::parse(change_actions(action))}, {"before", known_json(before)}};
  if (after.is_wholly_known() || known_json(after) != Json(nullptr)) change["after"] = known_json(after);
  return change;
}

// Returns the planned object as its provider reports it.
lang::Value reported_after(schema::ProviderRegistry& registry, const plan::Plan& plan,
                           const plan::ResourceChange& change) {
  const plan::PlannedResource& resource = plan.resource_of(change);
  const schema::TypeSchema* type = plan::schema_of(registry, *resource.provider, resource.address);
  if (type == nullptr || !type->reported || !change.config.has_content() || change.action == plan::Action::kNoOp)
    return change.after;
  std::vector<lang::PathMarks> marks;
  const lang::Value after = lang::unmark_deep(change.after, marks);
  const lang::Value before =
      change.action == plan::Action::kUpdate ? change.before.without_marks_deep() : lang::Value();
  return lang::mark_paths(type->reported(change.config, before, after), marks);
}

Json resource_change_json(const plan::ResourceChange& change, const lang::Value& after) {
  Json json = change_json(change.action, change.before, after);
  json["after_unknown"] = after.is_wholly_known() ? Json::object() : unknown_json(after);
  json["before_sensitive"] = sensitive_json(change.before);
  json["after_sensitive"] = sensitive_json(after);
  if (!change.details->replace_paths.empty()) json["replace_paths"] = Json::array();
  for (const lang::Path& path : change.details->replace_paths) {
    Json steps = Json::array();
    for (const lang::PathStep& step : path)
      steps.push_back(step.kind == lang::PathStep::Kind::kAttribute ? Json(step.name) : known_json(step.key));
    json["replace_paths"].push_back(steps);
  }
  if (!change.details->importing_id.empty()) json["importing"] = importing_json(change);
  return json;
}

// How a resource instance is named in every part of a plan's JSON.
Json name_json(const plan::PlannedResource& resource, const state::InstanceKey& key, bool with_module) {
  Json json = {{"address", resource.address.instance_text(key)}};
  if (with_module && !resource.address.module.empty()) json["module_address"] = resource.address.module;
  json["mode"] = resource.address.mode == state::Mode::kData ? "data" : "managed";
  json["type"] = resource.address.type;
  json["name"] = resource.address.name;
  if (Json index = key_json(key); !index.is_null()) json["index"] = index;
  json["provider_name"] = plan::provider_source(*resource.provider);
  return json;
}

Json planned_output_json(const plan::OutputChange& output) {
  Json json = {{"sensitive", output.is_hidden()}};
  if (output.after.is_wholly_known()) {
    json["type"] = type_json(output.after.type());
    json["value"] = known_json(output.after);
  }
  return json;
}

Json planned_values_json(schema::ProviderRegistry& registry, const plan::Plan& plan) {
  Json json = Json::object();
  for (const auto& [name, output] : plan.outputs) {
    if (output.action != plan::Action::kDelete) json["outputs"][name] = planned_output_json(output);
  }
  ModuleTree tree;
  for (const plan::ResourceChange& change : plan.changes) {
    bool forgotten = change.action == plan::Action::kForget;
    if ((change.after.is_null() && !forgotten) || !change.deposed.empty()) continue;
    const plan::PlannedResource& resource = plan.resource_of(change);
    Json value = name_json(resource, change.key, false);
    const schema::TypeSchema* type = plan::schema_of(registry, *resource.provider, resource.address);
    value["schema_version"] = type == nullptr ? 0 : type->version;
    const lang::Value after = reported_after(registry, plan, change);
    if (!forgotten) value["values"] = known_json(after);
    value["sensitive_values"] = sensitive_json(after);
    tree.add(resource.address.module, std::move(value));
  }
  json["root_module"] = tree.json();
  return json;
}

// The state that the plan starts from, with the outputs that are known already as they will be.
Json prior_state_json(schema::ProviderRegistry& registry, const plan::Plan& plan) {
  state::State state = plan.prior_state;
  state.checks.clear();
  for (const auto& [name, output] : plan.outputs) {
    if (output.action == plan::Action::kDelete || !output.after.is_wholly_known()) continue;
    if (output.after.is_null())
      state.outputs.erase(name);
    else
      state.outputs[name] = {json_text(known_json(output.after)), state::encode_type(output.after.type()),
                             output.sensitive};
  }
  return state_json(registry, state);
}

}  // namespace

Json importing_json(const plan::ResourceChange& change) {
  if (change.details->by_identity) return {{"identity", checked_json<Json>(change.details->importing_id)}};
  return {{"id", change.details->importing_id}};
}

std::string plan_json(schema::ProviderRegistry& registry, const plan::Plan& plan, const config::ObjectGraph& graph) {
  Json json = {{"format_version", "1.2"}, {"terraform_version", state::kTerraformVersion}};
  for (const auto& [name, variable] : graph.paths()[0].module->variables) {
    auto given = plan.variables.find(name);
    if (given != plan.variables.end()) {
      json["variables"][name]["value"] = known_json(given->second.value);
    } else if (variable.default_value) {
      json["variables"][name]["value"] = known_json(*variable.default_value);
    }
  }
  json["planned_values"] = planned_values_json(registry, plan);
  for (const plan::Drift& drift : plan.drift) {
    plan::ResourceChange change;
    change.action = drift.action;
    change.before = drift.before;
    Json one = name_json(plan.resources[drift.resource], drift.key, true);
    if (!drift.previous_address.empty()) one["previous_address"] = drift.previous_address;
    if (!drift.deposed.empty()) one["deposed"] = drift.deposed;
    one["change"] = resource_change_json(change, drift.after);
    json["resource_drift"].push_back(one);
  }
  for (const plan::ResourceChange& change : plan.changes) {
    const plan::PlannedResource& resource = plan.resource_of(change);
    Json one = name_json(resource, change.key, true);
    if (!change.details->previous_address.empty()) one["previous_address"] = change.details->previous_address;
    if (!change.deposed.empty()) one["deposed"] = change.deposed;
    one["change"] = resource_change_json(change, reported_after(registry, plan, change));
    std::string reason = plan::action_reason(change.reason);
    if (!reason.empty()) one["action_reason"] = reason;
    json["resource_changes"].push_back(one);
  }
  for (const auto& [name, output] : plan.outputs) {
    Json one = change_json(output.action, output.before, output.after);
    one["after_unknown"] = output.after.is_wholly_known() ? Json(false) : unknown_json(output.after);
    one["before_sensitive"] = output.is_hidden();
    one["after_sensitive"] = output.is_hidden();
    json["output_changes"][name] = one;
  }
  Json prior_state = prior_state_json(registry, plan);
  if (prior_state.contains("values")) json["prior_state"] = std::move(prior_state);
  json["configuration"] = configuration_json(graph, registry);
  Json relevant = relevant_attributes_json(graph, plan);
  if (!relevant.empty()) json["relevant_attributes"] = relevant;
  if (!plan.checks.empty()) json["checks"] = checks_json(plan.checks);
  json["timestamp"] = plan.timestamp;
  json["applyable"] = plan::applyable(plan);
  json["complete"] = !plan.is_partial() && !plan.errored;
  json["errored"] = plan.errored;
  return json_text(json) + "\n";
}

}  // namespace terrace::json_format
