
// The planning of a run across stacks.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/own_process.h"
#include "cluster/node_config/check.h"
#include "cluster/run/run.h"
#include "plan/configured.h"

namespace terrace::cluster {

namespace {

// Returns the planned outputs as a state will have them: without those that are null, and sensitive ones marked.
lang::Value outputs_to_store(const plan::Plan& plan) {
  const lang::Value outputs = plan::planned_outputs(plan);
  std::vector<lang::Value::Member> members;
  for (std::size_t i = 0; i < outputs.length(); ++i) {
    const std::string& name = outputs.type().attributes()[i].name;
    const lang::Value& value = outputs.elements()[i];
    if (value.is_null()) continue;
    members.emplace_back(name, plan.outputs.at(name).sensitive ? value.with_marks(lang::Marks::kSensitive) : value);
  }
  return lang::Value::object(std::move(members));
}

}  // namespace

bool StacksRun::begin_planning() {
  for (const std::string& name : selected_) runs_.emplace(name, std::make_unique<StackRun>(directory_.loop));
  refusal_ = gate_.review_values();
  return !refusal_.has_errors();
}

bool StacksRun::has_changes() const {
  return std::ranges::any_of(runs_, [](const auto& each) {
    return each.second->made && plan::has_changes(each.second->operation->run().plan());
  });
}

Plans StacksRun::plans() const {
  Plans plans;
  for (const std::string& name : selected_) {
    if (const plan::Plan* plan = plan_of(name)) plans.emplace(name, plan);
  }
  return plans;
}

Task<std::optional<lang::Value>> StacksRun::outputs_for(std::string state) {
  std::optional<lang::Value> outputs;
  StackRun* run = interrupt_ != nullptr ? nullptr : owner_of(state);
  if (run != nullptr) {
    Event& planned = run->planned;
    co_await planned;
    outputs = planned_outputs_of(*run);
  }
  co_return outputs;
}

const plan::Plan* StacksRun::plan_of(const std::string& name) const {
  const StackRun& run = *runs_.at(name);
  return run.operation && run.made && !run.failed ? &run.operation->run().plan() : nullptr;
}

Task<bool> StacksRun::close_all() {
  TaskGroup group(directory_.loop);
  for (const auto& [name, run] : runs_) {
    if (run->operation) group.add(close_one(name));
  }
  co_await group.join();
  co_return true;
}

Task<void> StacksRun::close_one(std::string name) {
  Diagnostics diagnostics = co_await runs_.at(name)->operation->close();
  tell(name, diagnostics);
}

Task<bool> StacksRun::plan_all(const char* operation) {
  TaskGroup group(directory_.loop);
  for (const std::string& name : selected_) group.add(plan_one(name, operation));
  co_await group.join();
  co_return true;
}

std::string StacksRun::failed_need_of(const std::string& name) const {
  for (const std::string& needed : directory_.stacks().at(name).needs) {
    const auto found = runs_.find(needed);
    if (found == runs_.end() || !found->second->planned.is_set() || !found->second->failed) continue;
    return found->second->needs_failed.empty() ? needed : found->second->needs_failed;
  }
  return {};
}

Task<void> StacksRun::plan_one(std::string name, std::string operation) {
  StackRun& run = *runs_.at(name);
  run.diagnostics = Diagnostics();
  run.made = false;
  run.needs_failed.clear();
  std::unique_ptr<apply::Operation> before = std::exchange(run.operation, make_operation(name));
  if (before) {
    run.operation->load(*before);
    before.reset();
  } else {
    Diagnostics loaded = run.operation->load();
    run.diagnostics.append(std::move(loaded));
  }
  if (!run.diagnostics.has_errors()) {
    Diagnostics opened = co_await run.operation->open(operation);
    run.diagnostics.append(std::move(opened));
  }
  const bool reads_plans = !plan_flags_.destroy && !plan_flags_.refresh_only;
  if (!run.diagnostics.has_errors() && !reads_plans && run.operation->session().state().empty() &&
      !run.operation->session().has_leftovers()) {
    empty_.insert(name);
  } else if (!run.diagnostics.has_errors()) {
    run.made = true;
    plan::PlanOptions options = plan_flags_.plan_options();
    options.keeps_unfinished_outputs = plan_flags_.refresh_only;
    options.has_outside_users = true;
    Diagnostics planned = co_await run.operation->plan(std::move(options));
    // What a failed object or stack would have given is unknown; errors that say only this are left out.
    Diagnostics causes = plan::without_unknown_counts(planned);
    if (causes.has_errors()) planned = std::move(causes);
    node_config::advise_on_templates(planned);
    // From outputs that nobody knows, a plan would replace what is in order. Destroying takes them from the states.
    if (reads_plans || planned.has_errors()) run.needs_failed = failed_need_of(name);
    if (!run.needs_failed.empty()) {
      run.made = false;
      planned = Diagnostics();
      planned.error("The stack was not planned",
                    fmt::format("{} depends on {}, which could not be planned.", name, run.needs_failed));
    }
    run.diagnostics.append(std::move(planned));
  }
  run.failed = run.diagnostics.has_errors();
  run.planned.set();
  on_planned();
}

// The stack of this run whose state is called so; files have absolute paths.
StackRun* StacksRun::owner_of(const std::string& state) const {
  for (const auto& [name, run] : runs_) {
    const stacks::Stack& stack = directory_.stacks().at(name);
    const std::string file = stack.directory + "/terraform.tfstate";
    if (state == stack.state || state == join_path(working_directory(), stack.state) ||
        state == join_path(working_directory(), file))
      return run.get();
  }
  return nullptr;
}

// Nothing where the state file tells it: when objects are destroyed or only read.
std::optional<lang::Value> StacksRun::planned_outputs_of(const StackRun& run) const {
  // What went wrong in the other stack is said there; here nothing can be known.
  if (run.failed) return lang::Value::dynamic();
  if (plan_flags_.destroy || plan_flags_.refresh_only) return std::nullopt;
  return outputs_to_store(run.operation->run().plan());
}

}  // namespace terrace::cluster
