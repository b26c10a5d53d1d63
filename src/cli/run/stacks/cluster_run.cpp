#include "cli/run/stacks/cluster_run.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/age.h"
#include "cli/run/cluster/edit_checks.h"
#include "cli/run/own_process.h"
#include "cli/run/stacks/stack_run.h"
#include "cli/run/stacks/state_checks.h"
#include "cli/run/variable_questions.h"
#include "cli/views/progress.h"
#include "cluster/values.h"
#include "plan/configured.h"

namespace terrace::cli {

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

ClusterRun::ClusterRun(Context& context, ClusterAccess& access, RunFlags flags)
    : context_(context),
      access_(access),
      flags_(std::move(flags)),
      inputs_(context.files, working_directory(), apply::InputFiles::Use::kRecord),
      providers_(context, this, &access.aws_access(), &inputs_),
      errors_(context.shown_once) {
  if (flags_.plan_time_s == 0) flags_.plan_time_s = whole_seconds(context.clock.wall());
  flags_.input = flags_.input && may_ask(context);
}

ClusterRun::~ClusterRun() = default;

bool ClusterRun::find(const Arguments& names, bool dependents) {
  Diagnostics wrong = flags_.check(context_);
  context_.show(wrong);
  if (wrong.has_errors() || !flags_.open_json_file(context_)) return false;
  if (!access_.read(flags_.variables)) return false;
  Checked<std::vector<std::string>> selected = access_.stacks().select(names, flags_.only, dependents);
  context_.show(selected.diagnostics);
  if (selected.diagnostics.has_errors()) return false;
  selected_ = std::move(selected.value);
  if ((!flags_.targets.empty() || !flags_.excludes.empty()) && selected_.size() > 1) {
    const std::string option = flags_.targets.empty() ? "-exclude" : "-target";
    return context_.refuse(option + " needs one stack",
                           option + " selects objects of a single stack. Name that stack and add -only.");
  }
  return true;
}

void ClusterRun::plan(const char* operation) {
  if (flags_.json || context_.json_file) print_json_version(context_);
  for (const std::string& name : selected_) {
    auto [run, added] = runs_.emplace(name, std::make_unique<StackRun>(context_.loop));
    if (flags_.json || context_.json_file) run->second->view = make_json_view(context_, name);
  }
  refusal_ = check_fixed_values(context_, access_);
  if (refusal_.has_errors()) return;
  planning_ = std::make_unique<Doing>(context_, planning_text());
  if (context_.signals == nullptr)
    context_.loop.run(plan_all(operation));
  else
    interrupted_ = !context_.signals->run(plan_all(operation));
  planning_.reset();
  if (interrupted_) return;
  std::erase_if(selected_, [this](const std::string& name) { return empty_.contains(name); });
  if (flags_.saved != nullptr) refusal_ = compare_with_saved_plan();
  if (!refusal_.has_errors()) check_edits();
}

void ClusterRun::check_edits() {
  if (flags_.destroy || flags_.refresh_only) return;
  Checked<cluster::StackOrders> orders = order_edits(context_, access_, plans(), selected_);
  refusal_ = std::move(orders.diagnostics);
  for (auto& [name, order] : orders.value) runs_.at(name)->order = std::move(order);
}

cluster::Plans ClusterRun::plans() const {
  cluster::Plans plans;
  for (const std::string& name : selected_) {
    if (const plan::Plan* plan = plan_of(name)) plans.emplace(name, plan);
  }
  return plans;
}

// "Planning 12 stacks, 9 done: efs, rds, worker".
std::string ClusterRun::planning_text() const {
  std::string open;
  std::size_t done = 0;
  for (const std::string& name : selected_) {
    if (runs_.at(name)->planned.is_set())
      ++done;
    else
      open += (open.empty() ? ": " : ", ") + name;
  }
  if (selected_.size() == 1) return "Planning " + selected_.front();
  return fmt::format("Planning {} stacks{}", selected_.size(),
                     done == 0 ? std::string() : fmt::format(", {} done{}", done, open));
}

Task<std::optional<lang::Value>> ClusterRun::outputs_for(std::string state) {
  std::optional<lang::Value> outputs;
  StackRun* run = progress_ ? nullptr : owner_of(state);
  if (run != nullptr) {
    Event& planned = run->planned;
    co_await planned;
    outputs = planned_outputs_of(*run);
  }
  co_return outputs;
}

RunView* ClusterRun::view_of(const std::string& name) const {
  return runs_.at(name)->view.get();
}

void ClusterRun::tell(const std::string& name, const Diagnostics& diagnostics) {
  if (RunView* view = view_of(name)) view->diagnostics(diagnostics);
  if (!flags_.json) context_.show(errors_.add(name, diagnostics), access_.stacks().at(name).directory);
}

void ClusterRun::tell_error(const std::string& name, std::string summary, std::string detail) {
  Diagnostics diagnostics;
  diagnostics.error(std::move(summary), std::move(detail));
  tell(name, diagnostics);
}

const plan::Plan* ClusterRun::plan_of(const std::string& name) const {
  const StackRun& run = *runs_.at(name);
  return run.operation && run.made && !run.failed ? &run.operation->run().plan() : nullptr;
}

const Diagnostics& ClusterRun::plan_errors(const std::string& name) const {
  return runs_.at(name)->diagnostics;
}

bool ClusterRun::makes_nothing_twice() {
  Diagnostics diagnostics;
  const bool is_safe = creates_no_duplicates(context_, access_, plans(), diagnostics);
  tell(first_stack(), diagnostics);
  return is_safe;
}

void ClusterRun::close() {
  const bool was_ended = context_.signals != nullptr && context_.signals->interrupt.requested;
  if (!interrupted_ && (!was_ended || context_.signals->is_changing)) {
    context_.loop.run(close_all());
  } else {
    (void)run_within(context_.loop, kUnlockingTime, close_all());
    context_.loop.drop_tasks();
  }
  if (const std::string locks = errors_.take_locks_text(); !locks.empty()) context_.print("\n" + locks);
}

Task<bool> ClusterRun::close_all() {
  TaskGroup group(context_.loop);
  for (const auto& [name, run] : runs_) {
    if (run->operation) group.add(close_one(name));
  }
  co_await group.join();
  co_return true;
}

Task<void> ClusterRun::close_one(std::string name) {
  Diagnostics diagnostics = co_await runs_.at(name)->operation->close();
  tell(name, diagnostics);
}

schema::ProviderRegistry& ClusterRun::registry(const std::string& name) {
  return providers_.registry(join_path(working_directory(), access_.stacks().at(name).directory));
}

Task<bool> ClusterRun::plan_all(const char* operation) {
  TaskGroup group(context_.loop);
  for (const std::string& name : selected_) group.add(plan_one(name, operation));
  co_await group.join();
  co_return true;
}

std::string ClusterRun::failed_need_of(const std::string& name) const {
  for (const std::string& needed : access_.stacks().at(name).needs) {
    const auto found = runs_.find(needed);
    if (found == runs_.end() || !found->second->planned.is_set() || !found->second->failed) continue;
    return found->second->needs_failed.empty() ? needed : found->second->needs_failed;
  }
  return {};
}

Task<void> ClusterRun::plan_one(std::string name, std::string operation) {
  StackRun& run = *runs_.at(name);
  run.diagnostics = Diagnostics();
  run.made = false;
  run.needs_failed.clear();
  RunFlags flags = flags_;
  flags.variables.insert(flags.variables.begin(), {config::VariableOption::Kind::kFile, cluster::kValuesFile});
  for (config::VariableOption& option : flags.variables) {
    if (option.kind == config::VariableOption::Kind::kFile) option.text = join_path(working_directory(), option.text);
  }
  const std::string& directory = access_.stacks().at(name).directory;
  apply::OperationSettings settings = flags.settings(context_, directory);
  settings.workspace = state::kDefaultWorkspace;
  settings.variables.undeclared_allowed = true;
  plan::PlanObserver* observer = run.view ? &run.view->plan_observer() : nullptr;
  apply::Effects effects = providers_.effects(join_path(working_directory(), directory), observer);
  // The journal of a local state has what is needed to recover it, and a state holds secrets.
  if (flags_.json || !access_.stacks().at(name).state.starts_with("s3://")) effects.print_state = nullptr;
  std::unique_ptr<apply::Operation> before = std::exchange(run.operation, nullptr);
  run.operation = std::make_unique<apply::Operation>(effects, std::move(settings));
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
  const bool reads_plans = !flags_.destroy && !flags_.refresh_only;
  if (!run.diagnostics.has_errors() && !reads_plans && run.operation->session().state().empty() &&
      !run.operation->session().has_leftovers()) {
    empty_.insert(name);
  } else if (!run.diagnostics.has_errors()) {
    run.made = true;
    plan::PlanOptions options = flags_.plan_options();
    options.keeps_unfinished_outputs = flags_.refresh_only;
    options.has_outside_users = true;
    Diagnostics planned = co_await run.operation->plan(std::move(options));
    // What a failed object or stack would have given is unknown; errors that say only this are left out.
    Diagnostics causes = plan::without_unknown_counts(planned);
    if (causes.has_errors()) planned = std::move(causes);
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
  if (planning_) planning_->update(planning_text());
}

// The stack of this run whose state is called so; files have absolute paths.
StackRun* ClusterRun::owner_of(const std::string& state) const {
  for (const auto& [name, run] : runs_) {
    const stacks::Stack& stack = access_.stacks().at(name);
    const std::string file = stack.directory + "/terraform.tfstate";
    if (state == stack.state || state == join_path(working_directory(), stack.state) ||
        state == join_path(working_directory(), file))
      return run.get();
  }
  return nullptr;
}

// Nothing where the state file tells it: when objects are destroyed or only read.
std::optional<lang::Value> ClusterRun::planned_outputs_of(const StackRun& run) const {
  // What went wrong in the other stack is said there; here nothing can be known.
  if (run.failed) return lang::Value::dynamic();
  if (flags_.destroy || flags_.refresh_only) return std::nullopt;
  return outputs_to_store(run.operation->run().plan());
}

}  // namespace terrace::cli
