// Preconditions, postconditions and check blocks during an apply.
#include <algorithm>

#include "apply/executor.h"

namespace terrace::apply {

// Returns false if a condition fails. The change is then not started.
bool Executor::check_request(const ResourceChange& change) {
  const PlannedResource& resource = resource_of(change);
  if (!resource.in_config || !run_.desired().resources()[resource.unit].has_rules) return true;
  Diagnostics diagnostics;
  const plan::DesiredInstance* instance = instance_of(change, diagnostics);
  if (instance) diagnostics.append(run_.desired().check_request(resource.unit, *instance));
  bool holds = !diagnostics.has_errors();
  add_diagnostics(std::move(diagnostics), change);
  return holds;
}

// Returns false if a condition fails for the new object. Its dependents then wait for the next run.
bool Executor::check_result(const ResourceChange& change) {
  const PlannedResource& resource = resource_of(change);
  if (!resource.in_config || !run_.desired().resources()[resource.unit].has_rules) return true;
  Diagnostics diagnostics;
  const plan::DesiredInstance* instance = instance_of(change, diagnostics);
  Value all = values_.resource_value(resource.unit, resource.address.module);
  Value value = all;
  if (const int64_t* index = std::get_if<int64_t>(&change.key)) value = all.elements()[static_cast<size_t>(*index)];
  if (const std::string* name = std::get_if<std::string>(&change.key)) value = all.attribute(*name);
  if (instance) diagnostics.append(run_.desired().check_result(resource.unit, *instance, value));
  bool holds = !diagnostics.has_errors();
  add_diagnostics(std::move(diagnostics), change);
  return holds;
}

// Evaluates the checks that were unknown during planning and that no step evaluated, and records all results.
void Executor::settle_checks() {
  if (plan_.mode == plan::Mode::kNormal) {
    for (const ResourceChange& change : plan_.changes) {
      if (change.action == Action::kNoOp && check_request(change)) check_result(change);
    }
    if (!plan_.is_partial()) result_.diagnostics.append(run_.desired().check_modules());
  }
  state_.checks = plan_.checks;
  std::vector<state::CheckResult> now = run_.desired().checks();
  for (size_t i = 0; i < now.size() && plan_.mode == plan::Mode::kNormal; ++i) {
    for (const state::CheckObject& object : now[i].objects) {
      std::vector<state::CheckObject>& kept = state_.checks[i].objects;
      auto same =
          std::find_if(kept.begin(), kept.end(), [&](const auto& one) { return one.address == object.address; });
      if (same == kept.end())
        kept.push_back(object);
      else
        *same = object;
    }
    if (!now[i].objects.empty()) state_.checks[i].sum_up();
  }
}

}  // namespace terrace::apply
