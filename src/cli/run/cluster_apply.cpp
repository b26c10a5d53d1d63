// The apply of a run across stacks.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/run/cluster_run.h"
#include "cli/run/own_process.h"
#include "cli/run/stack_run.h"
#include "cli/views/apply_text.h"
#include "cli/views/progress.h"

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

// For the summary: an error of AWS's has been shown whole above it, and its brief is the action and the code.
Diagnostics in_brief(Diagnostics diagnostics) {
  for (Diagnostic& each : diagnostics.items()) {
    if (each.code != Code::kRequestFailed) continue;
    each.summary = std::exchange(each.brief, {});
    each.detail.clear();
  }
  return diagnostics;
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
