// Plans the outputs of the root module.
#include "plan/planner.h"

#include <algorithm>

#include "state/value_json.h"

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

bool Planner::leaves_out_orphans(uint32_t unit) const {
  for (const uint32_t orphan : *units_[unit].orphans) {
    for (const StoredResource* stored : units_[orphan].in_state) {
      for (const auto& [key, instance] : stored->second.instances) {
        if (!wanted(orphan, stored->first.instance_text(key))) return true;
      }
    }
  }
  return false;
}

void Planner::plan_outputs() {
  std::map<std::string, OutputChange>& outputs = plan_.outputs;
  for (const auto& [name, stored] : plan_.initial_state.outputs) {
    OutputChange change;
    Result<Type, std::string> type = state::decode_type(stored.type);
    if (type.ok()) {
      Result<Value, std::string> value = state::decode_value(stored.value, *type);
      if (value.ok()) change.before = std::move(*value);
    }
    change.sensitive = stored.sensitive;
    if (stored.sensitive) change.before = change.before.with_marks(lang::Marks::kSensitive);
    change.action = !plan_.is_partial() ? Action::kDelete : Action::kNoOp;
    if (plan_.is_partial()) change.after = change.before;
    outputs[name] = std::move(change);
  }
  if (options_.mode == Mode::kDestroy) return;
  // By unit, seen through relays.
  std::vector<bool> is_planned(units_.size()), has_resources(units_.size());
  const auto are_planned = [&](const std::vector<uint32_t>& needs) {
    return std::ranges::all_of(needs, [&](uint32_t need) { return is_planned[need]; });
  };
  const auto have_resources = [&](const std::vector<uint32_t>& needs) {
    return std::ranges::any_of(needs, [&](uint32_t need) { return has_resources[need]; });
  };
  for (const uint32_t index : units_.order()) {
    const Unit& unit = units_[index];
    const bool is_selected = unit.relay ? are_planned(unit.needs) && !leaves_out_orphans(index) : active_[index];
    is_planned[index] = is_selected && !failed_[index] && !with_excludes_.contains(index);
    has_resources[index] = !unit.relay || have_resources(unit.needs) || !unit.orphans->empty();
  }
  const std::vector<DesiredOutput>& desired = desired_.outputs();
  for (uint32_t i = 0; i < desired.size(); ++i) {
    // With targets, only what they alone decide.
    if (!are_planned(desired[i].needs) || (!options_.targets.empty() && !have_resources(desired[i].needs))) continue;
    Checked<Value> value = desired_.evaluate_output(i);
    bool wrong = value.diagnostics.has_errors();
    if (options_.keeps_unfinished_outputs && (wrong || !value.value.is_wholly_known())) {
      if (const auto stored = outputs.find(desired[i].name); stored != outputs.end()) {
        stored->second.action = Action::kNoOp;
        stored->second.after = stored->second.before;
      }
      continue;
    }
    say(std::move(value.diagnostics), "", desired[i].range);
    if (wrong) continue;
    if (!desired[i].sensitive && any(value.value.marks_deep() & lang::Marks::kSensitive)) {
      Diagnostics exposed;
      exposed.error(
          "Output refers to sensitive values",
          "To reduce the risk of accidentally exporting sensitive data that was intended to be only internal, "
          "Terraform requires that any root module output containing sensitive data be explicitly marked as "
          "sensitive, to confirm your intent.\n\nIf you do intend to export this data, annotate the output value as "
          "sensitive by adding the following argument:\n    sensitive = true");
      say(std::move(exposed), "", desired[i].range);
      continue;
    }
    auto [place, is_new] = outputs.try_emplace(desired[i].name);
    OutputChange& change = place->second;
    Value plain = value.value.without_marks_deep();
    bool same =
        !is_new && change.before.without_marks_deep().identical(plain) && change.sensitive == desired[i].sensitive;
    change.action = same || (is_new && plain.is_null()) ? Action::kNoOp : is_new ? Action::kCreate : Action::kUpdate;
    change.sensitive = desired[i].sensitive;
    change.after = change.sensitive ? value.value.with_marks(lang::Marks::kSensitive) : value.value;
  }
}

}  // namespace terrace::plan
