// The apply of a run across stacks.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/run/own_process.h"
#include "cli/run/stacks/cluster_run.h"
#include "cli/run/stacks/stack_run.h"
#include "cli/views/apply_text.h"
#include "cli/views/progress.h"
#include "cluster/edits/applied_values.h"
#include "plan/approval.h"

namespace terrace::cli {

namespace {

std::string counts_text(const StackRun& run) {
  return fmt::format("{} added, {} changed, {} destroyed", run.added, run.updated, run.destroyed);
}

// Keeps the stack from starting. The first reason counts.
void stop(StackRun& run, const std::string& reason) {
  if (std::exchange(run.not_applied, true)) return;
  run.outcome = (run.changed ? counts_text(run) + ", the rest not started: " : "not started: ") + reason;
}

std::map<std::string, std::string> values_of(const StackRun& run) {
  return cluster::values_to_record(run.operation->run().plan(), *run.operation->configuration().root);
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

int ClusterRun::apply(Signals& signals) {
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
  const std::vector<std::string> users_first(selected_.rbegin(), selected_.rend());
  for (const std::string& name : users_first) co_await delete_first(name, signals);
  TaskGroup group(context_.loop);
  for (const std::string& name : selected_) group.add(apply_one(name, signals));
  co_await group.join();
}

// Deletes the objects that would keep another stack from replacing what they use. After a failure, no stack starts.
Task<void> ClusterRun::delete_first(std::string name, Signals& signals) {
  StackRun& run = *runs_.at(name);
  if (run.order.first.empty() || run.not_applied || signals.interrupt.requested) co_return;
  apply::Options options;
  options.held = run.order.first;
  options.held.flip();
  const bool deleted = co_await run_steps(name, std::move(options), signals);
  if (deleted) co_return;
  run.not_applied = true;
  for (const auto& [other, its_run] : runs_) stop(*its_run, name + " failed");
}

// Lets the stacks that depend on `name` start, and returns whether those that used its old objects have been applied.
Task<bool> ClusterRun::wait_for_users(std::string name) {
  StackRun& run = *runs_.at(name);
  run.usable.set();
  bool is_later = false;
  for (const std::string& other : selected_) {
    is_later = is_later || other == name;
    if (!run.order.users.contains(other)) continue;
    // The final deletions of an earlier stack may in turn wait for this one.
    Event& applied = is_later ? runs_.at(other)->finished : runs_.at(other)->usable;
    co_await applied;
    if (runs_.at(other)->not_applied) co_return false;
  }
  co_return true;
}

Task<void> ClusterRun::apply_one(std::string name, Signals& signals) {
  StackRun& run = *runs_.at(name);
  std::string blocked;
  std::vector<std::string> before = waits_for(name);
  for (const std::string& other : before) {
    Event& usable = runs_.at(other)->usable;
    co_await usable;
    if (blocked.empty() && runs_.at(other)->not_applied) blocked = other;
  }
  std::string reason;
  if (signals.interrupt.requested)
    reason = "interrupted";
  else if (!blocked.empty())
    reason = flags_.destroy ? blocked + " depends on this stack and failed"
                            : fmt::format("depends on {}, which failed", blocked);
  else if (run.failed)
    reason = "its plan failed";
  if (!reason.empty()) stop(run, reason);
  if (!run.not_applied) {
    progress_->begin(name);
    bool applied = co_await apply_stack(name, run, signals);
    run.not_applied = !applied;
  }
  progress_->finish(name, run.not_applied);
  run.usable.set();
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
  std::string surprise = plan::unapproved(approved, run.operation->run().plan());
  if (surprise.empty()) co_return true;
  const char* next = flags_.saved == nullptr ? "run the same command again" : "save a new plan";
  tell_error(
      name, "The plan has changed",
      fmt::format("The stacks that {} depends on have changed, and now {} would also change. The approved plan did not "
                  "show that change, so the apply of this stack stopped before it. To see and approve the change, {}.",
                  name, surprise, next));
  run.outcome = fmt::format("not started: its plan changed, {}", next);
  co_return false;
}

Task<bool> ClusterRun::apply_stack(std::string name, StackRun& run, Signals& signals) {
  bool reads_others = !flags_.destroy && !flags_.refresh_only;
  if (reads_others && (run.changed || depends_on_changed(name))) {
    bool as_shown = co_await plan_again(name, run);
    if (!as_shown) co_return false;
  }
  if (!plan::applyable(run.operation->run().plan())) {
    // What the refresh found is saved all the same.
    apply::Options silent;
    silent.interrupt = &signals.interrupt;
    silent.applied_values = values_of(run);
    apply::ApplyResult saved = co_await run.operation->apply(silent);
    if (saved.diagnostics.has_errors()) tell(name, saved.diagnostics);
    run.outcome = saved.diagnostics.has_errors() ? first_error(saved.diagnostics)
                  : run.changed                  ? counts_text(run)
                                                 : kStackUnchanged;
    if (run.changed && run.view) {
      saved.destroyed = run.destroyed;
      run.view->applied(saved, run.operation->session().state(), false);
    }
    co_return !saved.diagnostics.has_errors();
  }
  apply::Options options;
  options.applied_values = values_of(run);
  if (run.order.deletes_last) {
    options.held = cluster::final_deletions(run.operation->run().plan());
    options.resume = [this, name] { return wait_for_users(name); };
  }
  co_return co_await run_steps(name, std::move(options), signals);
}

// Runs the steps that `options` selects, and prints them. Sets the outcome, unless more steps are to follow.
Task<bool> ClusterRun::run_steps(std::string name, apply::Options options, Signals& signals) {
  StackRun& run = *runs_.at(name);
  const bool is_first_part = !options.held.empty() && !options.resume;
  Printer printer(context_, *progress_, name);
  if (flags_.parallelism > 0) options.parallelism = flags_.parallelism;
  options.interrupt = &signals.interrupt;
  const auto both = context_.json_file ? make_both_observers(printer, run.view->apply_observer()) : nullptr;
  options.observer = both ? both.get() : run.view ? &run.view->apply_observer() : &printer;
  SystemProcesses processes(context_.network);
  options.processes = &processes;
  run.changed = true;
  apply::ApplyResult result = co_await run.operation->apply(options);
  tell(name, result.diagnostics);
  const bool failed = result.diagnostics.has_errors() || result.interrupted || !result.skipped.empty();
  result.destroyed += run.destroyed;
  run.added = result.added;
  run.updated = result.changed;
  run.destroyed = result.destroyed;
  if (is_first_part && !failed) co_return true;
  if (run.view) run.view->applied(result, run.operation->session().state(), flags_.destroy);
  run.outcome = counts_text(run);
  if (!result.skipped.empty()) run.outcome += fmt::format(", {} not started", result.skipped.size());
  if (result.diagnostics.has_errors()) run.outcome += ". " + first_error(result.diagnostics);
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
