// The apply of a run across stacks.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/edits/applied_values.h"
#include "cluster/edits/database_changes.h"
#include "cluster/edits/protections.h"
#include "cluster/run/certificate_wait.h"
#include "cluster/run/run.h"
#include "plan/approval.h"

namespace terrace::cluster {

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
  return values_to_record(run.operation->run().plan(), *run.operation->configuration().root);
}

}  // namespace

// The stacks of this run that have to be done before `name`: those it needs, or those that need it where all is
// destroyed.
std::vector<std::string> StacksRun::waits_for(const std::string& name) const {
  std::vector<std::string> before;
  for (const std::string& other : selected_) {
    const std::string& needing = plan_flags_.destroy ? other : name;
    const std::string& needed = plan_flags_.destroy ? name : other;
    const std::vector<std::string>& needs = directory_.stacks().at(needing).needs;
    if (std::find(needs.begin(), needs.end(), needed) != needs.end()) before.push_back(other);
  }
  return before;
}

Status<> StacksRun::grow_databases(ClusterLock* lock, Consent consent) {
  if (!plans().contains(kDatabaseStack) || runs_.at(kDatabaseStack)->failed) return {};
  StackRun& run = *runs_.at(kDatabaseStack);
  const StorageGrowth growth = TRY(grow_storage(directory_, *plan_of(kDatabaseStack), lock, consent));
  for (const plan::ResourceChange* grown : growth.grown) {
    run.changed = true;
    if (changed_attributes(grown->before, grown->after).size() == 1) ++run.updated;  // or else the rest counts it
  }
  if (!growth.refusals.has_errors()) return {};
  // RDS can refuse for hours, so the other stacks go on.
  tell(kDatabaseStack, growth.refusals);
  stop(run, "");
  run.outcome_errors = growth.refusals;
  return {};
}

Task<void> StacksRun::apply_all(apply::Interrupt& interrupt, Gate& passed) {
  interrupt_ = &interrupt;
  passed_ = &passed;
  for (const auto& [name, order] : passed.findings().orders) runs_.at(name)->order = order;
  const std::vector<std::string> users_first(selected_.rbegin(), selected_.rend());
  for (const std::string& name : users_first) co_await delete_first(name);
  TaskGroup group(directory_.loop);
  for (const std::string& name : selected_) group.add(apply_one(name));
  co_await group.join();
}

// Deletes the objects that would keep another stack from replacing what they use. After a failure, no stack starts.
Task<void> StacksRun::delete_first(std::string name) {
  StackRun& run = *runs_.at(name);
  if (run.order.first.empty() || run.not_applied || interrupt_->requested) co_return;
  apply::Options options;
  options.held = run.order.first;
  options.held.flip();
  const bool deleted = co_await run_steps(name, std::move(options));
  if (deleted) co_return;
  run.not_applied = true;
  for (const auto& [other, its_run] : runs_) stop(*its_run, name + " failed");
}

// Lets the stacks that depend on `name` start, and returns whether those that used its old objects have been applied.
Task<bool> StacksRun::wait_for_users(std::string name) {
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

Task<void> StacksRun::apply_one(std::string name) {
  StackRun& run = *runs_.at(name);
  std::string blocked;
  std::vector<std::string> before = waits_for(name);
  for (const std::string& other : before) {
    Event& usable = runs_.at(other)->usable;
    co_await usable;
    if (blocked.empty() && runs_.at(other)->not_applied) blocked = other;
  }
  // The timer of the renewals stands still while a laptop sleeps.
  ClusterLock* lock = passed_->lock();
  Status<> locked;
  if (lock != nullptr && !interrupt_->requested) locked = co_await lock->renew_in_task();
  std::string reason;
  if (interrupt_->requested)
    reason = "interrupted";
  else if (!locked.ok())
    reason = locked.error().code == Error::kConflict ? "this run has lost its lock on the cluster"
                                                     : "this run can't renew its lock on the cluster";
  else if (!blocked.empty())
    reason = plan_flags_.destroy ? blocked + " depends on this stack and failed"
                                 : fmt::format("depends on {}, which failed", blocked);
  else if (run.failed)
    reason = "its plan failed";
  if (!reason.empty()) stop(run, reason);
  if (!run.not_applied) {
    on_begun(name);
    // The lock would keep its own bucket from being deleted.
    const bool deletes_lock =
        lock != nullptr && destroys_bucket({{name, plan_of(name)}}, directory_.bucket("cloudinit"));
    if (deletes_lock) co_await lock->release_in_task();
    bool applied = co_await apply_stack(name, run);
    run.not_applied = !applied;
  }
  on_finished(name);
  run.usable.set();
  run.finished.set();
}

// A stack that others' outputs were unknown to is planned again with what they have become, from the files as they were
// when the plan was shown; the new plan may do nothing else.
Task<bool> StacksRun::plan_again(std::string name, StackRun& run) {
  plan::Plan approved = run.operation->run().plan();
  Diagnostics closed = co_await run.operation->close();
  std::string operation = "OperationTypeApply";
  co_await plan_one(name, std::move(operation));
  if (run.failed || closed.has_errors()) {
    tell(name, closed);
    tell(name, run.diagnostics);
    run.outcome = "not started: the second plan, with the actual values of the other stacks, failed. ";
    run.outcome_errors = run.diagnostics;
    co_return false;
  }
  std::string surprise = plan::unapproved(approved, run.operation->run().plan());
  if (surprise.empty()) co_return true;
  const char* next = is_saved_plan_ ? "save a new plan" : "run the same command again";
  Diagnostics changed;
  changed.error(
      "The plan has changed",
      fmt::format("The stacks that {} depends on have changed, and now {} would also change. The approved plan did not "
                  "show that change, so the apply of this stack stopped before it. To see and approve the change, {}.",
                  name, surprise, next));
  tell(name, changed);
  run.outcome = fmt::format("not started: its plan changed, {}", next);
  co_return false;
}

Task<bool> StacksRun::apply_stack(std::string name, StackRun& run) {
  bool reads_others = !plan_flags_.destroy && !plan_flags_.refresh_only;
  if (reads_others && (run.changed || depends_on_changed(name))) {
    bool as_shown = co_await plan_again(name, run);
    if (!as_shown) co_return false;
  }
  const Losses& losses = passed_->findings().losses;
  if (!losses.exposed.empty() && terminates_nodes({{name, plan_of(name)}})) {
    const Status<> checked = co_await check_termination(*directory_.cluster().bucket, losses, losses.exposed);
    if (!checked.ok()) {
      run.outcome = "not started. ";
      run.outcome_errors.error(checked.error().message, checked.error().detail);
      tell(name, run.outcome_errors);
      co_return false;
    }
  }
  const bool waits_for_certificate =
      name == "https" && !steps_before_certificate_wait(run.operation->run().plan()).empty();
  if (waits_for_certificate) {
    const bool may_wait = co_await request_certificate(name, run);
    if (!may_wait) co_return false;
  }
  if (waits_for_certificate && deletes_addresses(run.operation->run().plan())) {
    const bool is_issued = co_await run_certificate_steps(name, true);
    if (!is_issued) {
      co_await explain_certificate_wait(name);
      co_return false;
    }
    const bool as_shown = co_await plan_again(name, run);
    if (!as_shown) co_return false;
  }
  if (!plan::applyable(run.operation->run().plan())) {
    // What the refresh found is saved all the same.
    apply::Options silent;
    silent.interrupt = interrupt_;
    silent.applied_values = values_of(run);
    apply::ApplyResult saved = co_await run.operation->apply(silent);
    if (saved.diagnostics.has_errors()) tell(name, saved.diagnostics);
    run.outcome = saved.diagnostics.has_errors() ? "" : run.changed ? counts_text(run) : kStackUnchanged;
    run.outcome_errors = saved.diagnostics;
    if (run.changed) {
      saved.destroyed = run.destroyed;
      on_applied(name, saved);
    }
    co_return !saved.diagnostics.has_errors();
  }
  apply::Options options;
  options.applied_values = values_of(run);
  if (run.order.deletes_last) {
    options.held = final_deletions(run.operation->run().plan());
    options.resume = [this, name] { return wait_for_users(name); };
  }
  const bool applied = co_await run_steps(name, std::move(options));
  if (!applied && waits_for_certificate) co_await explain_certificate_wait(name);
  co_return applied;
}

Task<void> StacksRun::explain_certificate_wait(std::string name) {
  if (interrupt_->requested) co_return;
  const Diagnostics needs =
      co_await check_certificate_wait(directory_, runs_.at(name)->operation->session().state(), true);
  tell(name, needs);
}

Task<bool> StacksRun::run_certificate_steps(std::string name, bool with_the_wait) {
  apply::Options options;
  options.held = steps_before_certificate_wait(*plan_of(name), with_the_wait);
  if (options.held.empty()) co_return true;
  options.held.flip();
  co_return co_await run_steps(name, std::move(options));
}

// Creates the certificate and its records, and nothing that is billed. Returns whether ACM can issue it.
Task<bool> StacksRun::request_certificate(std::string name, StackRun& run) {
  // ACM looks for the records at once. After a miss, its next look can take hours, so the delegation comes first.
  const state::State none;
  Diagnostics checked;
  if (requests_certificate(*plan_of(name))) checked = co_await await_dns(directory_, none, dns_timeout_);
  if (!checked.has_errors()) {
    const bool requested = co_await run_certificate_steps(name, false);
    if (!requested) co_return false;
    checked = co_await await_dns(directory_, run.operation->session().state(), dns_timeout_);
  }
  tell(name, checked);
  if (!checked.has_errors()) {
    directory_.reporter.note("The stack https waits until ACM has issued the certificate. That can take 30 minutes.");
    co_return co_await plan_again(name, run);
  }
  run.outcome = counts_text(run) + ", the rest not started. ";
  run.outcome_errors = checked;
  co_return false;
}

// Runs the steps that `options` selects. Sets the outcome, unless more steps are to follow.
Task<bool> StacksRun::run_steps(std::string name, apply::Options options) {
  StackRun& run = *runs_.at(name);
  const bool is_first_part = !options.held.empty() && !options.resume;
  options.interrupt = interrupt_;
  run.changed = true;
  apply::ApplyResult result = co_await apply_steps(name, std::move(options));
  tell(name, result.diagnostics);
  const bool failed = result.diagnostics.has_errors() || result.interrupted || !result.skipped.empty();
  result.added += run.added;
  result.changed += run.updated;
  result.destroyed += run.destroyed;
  run.added = result.added;
  run.updated = result.changed;
  run.destroyed = result.destroyed;
  if (is_first_part && !failed) co_return true;
  on_applied(name, result);
  run.outcome = counts_text(run);
  if (!result.skipped.empty()) run.outcome += fmt::format(", {} not started", result.skipped.size());
  if (result.diagnostics.has_errors()) run.outcome += ". ";
  run.outcome_errors = result.diagnostics;
  co_return !failed;
}

bool StacksRun::depends_on_changed(const std::string& name) const {
  const std::vector<std::string>& needs = directory_.stacks().at(name).needs;
  return std::any_of(needs.begin(), needs.end(), [&](const std::string& needed) {
    auto run = runs_.find(needed);
    return run != runs_.end() && run->second->changed;
  });
}

}  // namespace terrace::cluster
