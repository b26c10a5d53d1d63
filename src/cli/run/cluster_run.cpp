#include "cli/run/cluster_run.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/run/etcd_replacement.h"
#include "cli/run/own_process.h"
#include "cli/run/stack_run.h"
#include "cli/run/variable_questions.h"
#include "cli/views/apply_text.h"
#include "cli/views/plan_listing.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cli/views/progress.h"
#include "cluster/parameters.h"
#include "cluster/state_values.h"
#include "cluster/strays.h"
#include "cluster/values.h"
#include "plan/configured.h"

namespace terrace::cli {

namespace {

// Does the new plan do nothing that the approved one did not say?
std::string unapproved(const plan::Plan& approved, const plan::Plan& now) {
  std::map<std::string, plan::Action> known;
  for (const plan::ResourceChange& change : approved.changes)
    known[approved.address_of(change) + change.deposed] = change.action;
  for (const plan::ResourceChange& change : now.changes) {
    if (change.action == plan::Action::kNoOp || change.action == plan::Action::kRead) continue;
    auto found = known.find(now.address_of(change) + change.deposed);
    if (found == known.end() || (found->second != change.action && !plan::is_replace(found->second)))
      return now.address_of(change);
  }
  return {};
}

// The tags that an object would have; empty where they are not known yet.
std::map<std::string, std::string> tags_of(const lang::Value& object) {
  std::map<std::string, std::string> tags;
  const lang::Value* all =
      object.has_content() && object.type().is_object() ? object.find_attribute("tags_all") : nullptr;
  if (all == nullptr || !all->is_wholly_known() || !all->has_content()) return tags;
  for (const std::string& key : all->keys()) {
    const lang::Value* value = all->find_key(key);
    tags[key] = value->has_content() ? value->as_string() : "";
  }
  return tags;
}

// For the summary: an error of AWS's has been shown whole above it, and its brief is the action and the code.
Diagnostics in_brief(Diagnostics diagnostics) {
  for (Diagnostic& each : diagnostics.items()) {
    if (each.code != Code::kRequestFailed) continue;
    each.summary = std::exchange(each.brief, {});
    each.detail.clear();
  }
  return diagnostics;
}

// A state does not store outputs that are null: nobody may build on one that only a plan has.
lang::Value without_nulls(const lang::Value& outputs) {
  std::vector<lang::Value::Member> members;
  for (std::size_t i = 0; i < outputs.length(); ++i) {
    if (!outputs.elements()[i].is_null())
      members.emplace_back(outputs.type().attributes()[i].name, outputs.elements()[i]);
  }
  return lang::Value::object(std::move(members));
}

}  // namespace

// Prints what one stack does, and counts it.
class ClusterRun::Printer final : public ApplyPrinter {
 public:
  Printer(Context& context, Progress& progress, const std::string& stack)
      : ApplyPrinter(context, stack + ": "), progress_(progress), stack_(stack) {}
  void completed(const Event& event) override {
    ApplyPrinter::completed(event);
    if (event.step != plan::Step::kReadData) progress_.step(stack_);
  }

 private:
  Progress& progress_;
  std::string stack_;
};

ClusterRun::ClusterRun(Context& context, ClusterAccess& access, RunFlags flags)
    : context_(context), access_(access), flags_(std::move(flags)), providers_(context, this, &access.aws_access()) {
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
  planning_ = std::make_unique<Doing>(context_, planning_text());
  if (context_.signals == nullptr)
    context_.loop.run(plan_all(operation));
  else
    interrupted_ = !context_.signals->run(plan_all(operation));
  planning_.reset();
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
  if (!flags_.json) context_.show(diagnostics, access_.stacks().at(name).directory);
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
  std::vector<cluster::Creation> creations;
  std::set<std::string> known;
  for (const std::string& stack : access_.stacks().order()) {
    if (!access_.can_read(stack)) return false;
    auto run = runs_.find(stack);
    const plan::Plan* plan = run == runs_.end() ? nullptr : plan_of(stack);
    // What was deleted by hand is in the state as it was stored, what a killed run had made in the plan's alone.
    for (std::string& id : cluster::ids_of(access_.state(stack))) known.insert(std::move(id));
    if (plan == nullptr) continue;
    for (std::string& id : cluster::ids_of(plan->prior_state)) known.insert(std::move(id));
    for (const plan::ResourceChange& change : plan->changes) {
      std::map<std::string, std::string> tags = tags_of(change.after);
      if (change.action == plan::Action::kCreate && change.details->importing_id.empty() && tags.contains("Cluster"))
        creations.push_back({stack, plan->address_of(change), plan->resource_of(change).address.type, std::move(tags)});
    }
  }
  if (creations.empty()) return true;
  if (!access_.connect()) return false;
  const auto found = run_until_signal(
      context_, cluster::find_strays(access_.aws(), access_.values().name, std::move(creations), std::move(known)));
  if (!found) return false;
  const Result<std::vector<cluster::Stray>, aws::ApiError>& strays = *found;
  if (!strays) return access_.refuse("Searching for objects that are in no state", strays.error());
  if (strays->empty()) return true;
  const std::string& stack = strays->front().as.stack;
  std::string commands;
  for (const cluster::Stray& stray : *strays)
    commands += fmt::format("\n  terrace -chdir=stacks/{} import -var-file=../../{} '{}' {}", stray.as.stack,
                            cluster::kValuesFile, stray.as.address, stray.id);
  tell_error(
      stack, "What this plan would create exists already",
      fmt::format(
          "AWS already has {} object{} with the tags of objects to create, but no state contains {}. Nothing was "
          "changed.\n\nIf stacks/{}/terraform.tfstate is an old copy, replace it with the newest one; "
          "terraform.tfstate.backup next to it is the state before the last run. If you have no newer copy, import the "
          "objects one by one:\n{}\n\nIf an object does not belong to this cluster, remove its tag Cluster.",
          strays->size(), strays->size() == 1 ? "" : "s", strays->size() == 1 ? "it" : "them", stack, commands));
  return false;
}

int ClusterRun::apply(Signals& signals) {
  if (const plan::Plan* etcd = runs_.contains("etcd") && !flags_.destroy ? plan_of("etcd") : nullptr) {
    Diagnostics said;
    const bool goes_on = approve_etcd_replacement(context_, access_, *etcd, flags_.auto_approve, said);
    tell("etcd", said);
    if (!goes_on) return 1;
  }
  signals.is_changing = true;
  progress_ = std::make_unique<Progress>(context_);
  begun_ = context_.clock.monotonic();
  for (const std::string& name : selected_) {
    const plan::Plan* plan = plan_of(name);
    plan::Counts counts = plan == nullptr ? plan::Counts() : plan::count_changes(*plan);
    progress_->add(name, counts.create + counts.update + counts.destroy);
  }
  context_.loop.run(apply_all(signals));
  progress_.reset();
  return summarize();
}

void ClusterRun::close() {
  const bool was_ended = context_.signals != nullptr && context_.signals->interrupt.requested;
  if (!interrupted_ && (!was_ended || context_.signals->is_changing)) {
    context_.loop.run(close_all());
    return;
  }
  (void)run_within(context_.loop, kUnlockingTime, close_all());
  context_.loop.drop_tasks();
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
  flags.variables.insert(flags.variables.begin(),
                         {config::VariableOption::Kind::kFile, join_path(working_directory(), cluster::kValuesFile)});
  const std::string& directory = access_.stacks().at(name).directory;
  apply::OperationSettings settings = flags.settings(context_, directory);
  settings.workspace = state::kDefaultWorkspace;
  settings.variables.undeclared_allowed = true;
  plan::PlanObserver* observer = run.view ? &run.view->plan_observer() : nullptr;
  apply::Effects effects = providers_.effects(join_path(working_directory(), directory), observer);
  if (flags_.json) effects.print_state = nullptr;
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
  if (!run.diagnostics.has_errors()) {
    run.made = true;
    plan::PlanOptions options = flags_.plan_options();
    Diagnostics planned = co_await run.operation->plan(std::move(options));
    // What a failed object or stack would have given is unknown; errors that say only this are left out.
    Diagnostics causes = plan::without_unknown_counts(planned);
    if (causes.has_errors()) planned = std::move(causes);
    // From outputs that nobody knows, a plan would replace what is in order. Destroying takes them from the states.
    const bool reads_plans = !flags_.destroy && !flags_.refresh_only;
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
  return without_nulls(plan::planned_outputs(run.operation->run().plan()));
}

// The stacks of this run that have to be done before `name`: those it needs, or those that need it where all is
// destroyed.
std::vector<std::string> ClusterRun::waits_for(const std::string& name) const {
  std::vector<std::string> before;
  for (const std::string& other : selected_) {
    const std::string& needing = flags_.destroy ? other : name;
    const std::string& needed = flags_.destroy ? name : other;
    const std::vector<std::string>& needs = access_.stacks().at(needing).needs;
    if (std::find(needs.begin(), needs.end(), needed) != needs.end()) before.push_back(other);
  }
  return before;
}

Task<void> ClusterRun::apply_all(Signals& signals) {
  TaskGroup group(context_.loop);
  for (const std::string& name : selected_) group.add(apply_one(name, signals));
  co_await group.join();
}

Task<void> ClusterRun::apply_one(std::string name, Signals& signals) {
  StackRun& run = *runs_.at(name);
  std::string blocked;
  std::vector<std::string> before = waits_for(name);
  for (const std::string& other : before) {
    Event& finished = runs_.at(other)->finished;
    co_await finished;
    if (blocked.empty() && runs_.at(other)->not_applied) blocked = other;
  }
  if (signals.interrupt.requested) {
    run.outcome = "not started: interrupted";
  } else if (!blocked.empty()) {
    run.outcome = flags_.destroy ? fmt::format("not started: {} depends on it and failed", blocked)
                                 : fmt::format("not started: depends on {}, which failed", blocked);
  } else if (run.failed) {
    run.outcome = "not started: its plan failed";
  }
  run.not_applied = !run.outcome.empty();
  if (!run.not_applied) {
    progress_->begin(name);
    bool applied = co_await apply_stack(name, run, signals);
    run.not_applied = !applied;
  }
  progress_->finish(name, run.not_applied);
  run.finished.set();
}

// A stack that others' outputs were unknown to is planned again with what they have become, from the files as they were
// when the plan was shown; the new plan may do nothing else.
Task<bool> ClusterRun::plan_again(std::string name, StackRun& run) {
  plan::Plan approved = run.operation->run().plan();
  Diagnostics closed = co_await run.operation->close();
  std::string operation = "OperationTypeApply";
  co_await plan_one(name, std::move(operation));
  if (run.failed || closed.has_errors()) {
    tell(name, closed);
    tell(name, run.diagnostics);
    run.outcome = "not started: the second plan, with the actual values of the other stacks, failed. " +
                  first_error(run.diagnostics);
    co_return false;
  }
  std::string surprise = unapproved(approved, run.operation->run().plan());
  if (surprise.empty()) co_return true;
  tell_error(
      name, "The plan has changed",
      fmt::format(
          "The stacks that {} depends on have changed, and now {} would also change, which the approved plan did not "
          "show. This stack was not changed. To see and approve the new plan, run the same command again.",
          name, surprise));
  run.outcome = "not started: its plan changed, run the command again";
  co_return false;
}

Task<bool> ClusterRun::apply_stack(std::string name, StackRun& run, Signals& signals) {
  bool reads_others = !flags_.destroy && !flags_.refresh_only;
  if (reads_others && depends_on_changed(name)) {
    bool as_shown = co_await plan_again(name, run);
    if (!as_shown) co_return false;
  }
  if (!plan::applyable(run.operation->run().plan())) {
    // What the refresh found is saved all the same.
    apply::Options silent;
    silent.interrupt = &signals.interrupt;
    apply::ApplyResult saved = co_await run.operation->apply(silent);
    if (saved.diagnostics.has_errors()) tell(name, saved.diagnostics);
    run.outcome = saved.diagnostics.has_errors() ? first_error(saved.diagnostics) : "no changes";
    co_return !saved.diagnostics.has_errors();
  }
  Printer printer(context_, *progress_, name);
  apply::Options options;
  if (flags_.parallelism > 0) options.parallelism = flags_.parallelism;
  options.interrupt = &signals.interrupt;
  const auto both = context_.json_file ? make_both_observers(printer, run.view->apply_observer()) : nullptr;
  options.observer = both ? both.get() : run.view ? &run.view->apply_observer() : &printer;
  SystemProcesses processes(context_.network);
  options.processes = &processes;
  run.changed = true;
  apply::ApplyResult result = co_await run.operation->apply(options);
  tell(name, result.diagnostics);
  if (run.view) run.view->applied(result, run.operation->session().state(), flags_.destroy);
  bool failed = result.diagnostics.has_errors() || result.interrupted;
  run.added = result.added;
  run.updated = result.changed;
  run.destroyed = result.destroyed;
  run.outcome = fmt::format("{} added, {} changed, {} destroyed", result.added, result.changed, result.destroyed);
  if (!result.skipped.empty()) run.outcome += fmt::format(", {} not started", result.skipped.size());
  if (result.diagnostics.has_errors()) run.outcome += ". " + first_error(in_brief(result.diagnostics));
  co_return !failed;
}

bool ClusterRun::depends_on_changed(const std::string& name) const {
  const std::vector<std::string>& needs = access_.stacks().at(name).needs;
  return std::any_of(needs.begin(), needs.end(), [&](const std::string& needed) {
    auto run = runs_.find(needed);
    return run != runs_.end() && run->second->changed;
  });
}

}  // namespace terrace::cli
