#include "cli/run/stacks/cluster_run.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/age.h"
#include "base/own_process.h"
#include "base/text.h"
#include "cli/run/variable_questions.h"
#include "cli/views/apply_text.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/nodes/volume_moves.h"
#include "cluster/run/certificate_wait.h"
#include "cluster/run/first_run.h"

namespace terrace::cli {

// Prints what one stack does, and counts it.
class ClusterRun::Printer final : public ApplyPrinter {
 public:
  Printer(Context& context, Progress& progress, const std::string& stack, bool is_quiet)
      : ApplyPrinter(context, stack + ": "), progress_(progress), stack_(stack), is_quiet_(is_quiet) {}
  void completed(const Event& event) override {
    ApplyPrinter::completed(event);
    if (event.step != plan::Step::kReadData) progress_.step(stack_);
  }

 private:
  void print(const std::string& line) override {
    if (!is_quiet_) ApplyPrinter::print(line);
  }

  Progress& progress_;
  std::string stack_;
  bool is_quiet_;
};

ClusterRun::ClusterRun(Context& context, ClusterAccess& access, RunFlags flags)
    : StacksRun(access, flags_, flags.intent()),
      context_(context),
      access_(access),
      flags_(std::move(flags)),
      inputs_(context.files, working_directory(), apply::InputFiles::Use::kRecord),
      providers_(context, this, &access.aws_access, &inputs_),
      errors_(context.shown_once) {
  if (flags_.plan_time_s == 0) flags_.plan_time_s = whole_seconds(context.clock.wall());
  flags_.input = flags_.input && may_ask(context);
  is_saved_plan_ = flags_.saved != nullptr;
}

bool ClusterRun::read_directory() {
  Diagnostics wrong = flags_.check(context_);
  context_.show(wrong);
  return !wrong.has_errors() && flags_.open_json_file(context_) && context_.check(access_.read(flags_.variables));
}

bool ClusterRun::find(const Arguments& names, bool dependents) {
  return read_directory() && select(names, dependents);
}

bool ClusterRun::find_wanted(const Arguments& names) {
  return read_directory() && select(names.empty() ? cluster::wanted_stacks(access_) : names, false);
}

bool ClusterRun::is_guided() const {
  return flags_.is_up && cluster::chooses_stacks(access_.values());
}

// The directory has read its states before the apply. A stack stays new until one of its applies is complete.
bool ClusterRun::is_brief(const std::string& name) const {
  if (!is_guided() || !cluster::is_platform_stack(name)) return false;
  if (!access_.was_created(name)) return true;
  const plan::Plan* plan = plan_of(name);
  if (plan == nullptr || !plan->prior_state.applied_values.empty()) return false;
  const plan::Counts counts = plan::count_changes(*plan);
  return counts.create > 0 && counts.update + counts.destroy + counts.import + counts.forget == 0;
}

bool ClusterRun::select(const Result<Arguments>& names, bool dependents) {
  if (!context_.check(names)) return false;
  Result<std::vector<std::string>> selected = access_.select(*names, flags_.only, dependents);
  if (!context_.check(selected)) return false;
  selected_ = std::move(*selected);
  if ((!flags_.targets.empty() || !flags_.excludes.empty()) && selected_.size() > 1) {
    const std::string option = flags_.targets.empty() ? "-exclude" : "-target";
    return context_.refuse(option + " needs one stack",
                           option + " selects objects of a single stack. Name that stack and add -only.");
  }
  return true;
}

void ClusterRun::show_before_plan(const Diagnostics& diagnostics) {
  if (show_refusal(context_, flags_, diagnostics) || !flags_.json) return;
  for (const Diagnostic& each : diagnostics.items()) access_.reporter.caution(each.summary + ". " + each.detail);
}

bool ClusterRun::preview_gate() {
  return context_.check(gate_.preview(selected_, [this](const Diagnostics& found) { show_before_plan(found); }));
}

bool ClusterRun::open_gate(const std::string& command, const Arguments& names) {
  return context_.check(
      gate_.open(command, names, selected_, [this](const Diagnostics& found) { show_before_plan(found); }));
}

void ClusterRun::plan(const char* operation) {
  if (flags_.json || context_.json_file) {
    print_json_version(context_);
    for (const std::string& name : selected_) views_[name] = make_json_view(context_, name);
  }
  if (!begin_planning()) return;
  planning_ = std::make_unique<Doing>(context_, planning_text());
  if (context_.signals == nullptr)
    context_.loop.run(plan_all(operation));
  else
    interrupted_ = !context_.signals->run(plan_all(operation));
  planning_.reset();
  if (interrupted_) return;
  std::erase_if(selected_, [this](const std::string& name) { return empty_.contains(name); });
  if (flags_.saved != nullptr) refusal_ = compare_with_saved_plan();
  if (!refusal_.has_errors()) refusal_ = gate_.review(selected_, plans());
}

std::unique_ptr<apply::Operation> ClusterRun::make_operation(const std::string& name) {
  const stacks::Stack& stack = access_.stacks().at(name);
  RunView* view = view_of(name);
  apply::Effects effects = providers_.effects(join_path(working_directory(), stack.directory),
                                              view != nullptr ? &view->plan_observer() : nullptr);
  // The journal of a local state has what is needed to recover it, and a state holds secrets.
  if (flags_.json || !stack.state.starts_with("s3://")) effects.print_state = nullptr;
  return std::make_unique<apply::Operation>(effects, flags_.stack_settings(context_, stack.directory));
}

schema::ProviderRegistry& ClusterRun::registry(const std::string& name) {
  return providers_.registry(join_path(working_directory(), access_.stacks().at(name).directory));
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

void ClusterRun::on_planned() {
  if (planning_) planning_->update(planning_text());
}

void ClusterRun::tell(const std::string& name, const Diagnostics& diagnostics) {
  if (RunView* view = view_of(name)) view->diagnostics(diagnostics);
  if (!flags_.json) context_.show(errors_.add(name, diagnostics), access_.stacks().at(name).directory);
}

bool ClusterRun::check(const Status<>& outcome) {
  if (outcome.ok() || outcome.error().code == Error::kShown || outcome.error().code == Error::kInterrupted)
    return context_.check(outcome);
  Diagnostics diagnostics;
  diagnostics.error(outcome.error().message, outcome.error().detail);
  tell(first_stack(), diagnostics);
  return false;
}

int ClusterRun::pass_gate(const cluster::Gate::Step& act, const cluster::Gate::Step& ask) {
  const Status<> passed = gate_.pass([this](const Diagnostics& found) { tell(first_stack(), found); },
                                     [&] { return ask ? ask() : ask_for_approval(); }, act);
  return check(passed) ? 0 : 1;
}

Status<> ClusterRun::apply(Signals& signals, cluster::Gate& passed) {
  cluster::ClusterLock* lock = passed.lock();
  cluster::Losses& losses = passed.findings().losses;
  // The stack https asks ACM in the midst of its apply.
  if (plans().contains("https") && !cluster::steps_before_certificate_wait(*plan_of("https")).empty())
    TRY(access_.connect());
  TRY(grow_databases(lock, flags_.consent));
  if (!losses.smaller.empty())
    TRY(cluster::shrink_groups(access_.cluster(), access_.reporter, lock, losses, flags_.consent.allow_data_loss));
  if (!losses.given_up.empty()) TRY(cluster::give_up_disks(access_.cluster(), access_.reporter, losses.given_up));
  signals.is_changing = true;
  if (is_guided()) dns_timeout_ = flags_.dns_timeout;
  progress_ = std::make_unique<Progress>(context_);
  begun_ = context_.clock.monotonic();
  for (const std::string& name : selected_) {
    const plan::Plan* plan = plan_of(name);
    plan::Counts counts = plan == nullptr ? plan::Counts() : plan::count_changes(*plan);
    progress_->add(name, counts.create + counts.update + counts.destroy);
  }
  context_.loop.run(apply_all(signals.interrupt, passed));
  progress_.reset();
  context_.has_changed = context_.has_changed || has_changes();
  if (lock != nullptr && has_changes()) record_in(*lock);
  Status<> has_no_disks;
  if (!losses.disks.roles.empty() && !totals().has_failed)
    has_no_disks = cluster::delete_disk_remains(access_.cluster(), access_.reporter, losses.disks);
  if (lock != nullptr) lock->release();  // its warning comes before the last lines
  TRY(has_no_disks);
  return cluster::shown_unless(summarize() == 0);
}

ClusterRun::Totals ClusterRun::totals() const {
  Totals sum;
  for (const auto& [name, run] : runs_) {
    sum.added += run->added;
    sum.updated += run->updated;
    sum.destroyed += run->destroyed;
    sum.has_failed = sum.has_failed || run->not_applied;
  }
  return sum;
}

void ClusterRun::record_in(cluster::ClusterLock& lock) {
  std::vector<std::string> changed;
  for (const auto& [name, run] : runs_) {
    if (run->not_applied || run->added + run->updated + run->destroyed > 0) changed.push_back(name);
  }
  const auto [added, updated, destroyed, has_failed] = totals();
  lock.record(flags_.destroy ? "destroy" : "apply", joined(changed),
              fmt::format("{} added, {} changed, {} destroyed.", added, updated, destroyed), !has_failed);
}

Task<apply::ApplyResult> ClusterRun::apply_steps(std::string name, apply::Options options) {
  RunView* view = view_of(name);
  Printer printer(context_, *progress_, name, is_brief(name));
  if (flags_.parallelism > 0) options.parallelism = flags_.parallelism;
  const auto both = context_.json_file ? make_both_observers(printer, view->apply_observer()) : nullptr;
  options.observer = both ? both.get() : view != nullptr ? &view->apply_observer() : &printer;
  SystemProcesses processes(context_.network);
  options.processes = &processes;
  apply::ApplyResult result = co_await runs_.at(name)->operation->apply(options);
  co_return result;
}

void ClusterRun::on_applied(const std::string& name, const apply::ApplyResult& result) {
  if (RunView* view = view_of(name))
    view->applied(result, runs_.at(name)->operation->session().state(), flags_.destroy);
}

// The operator can delegate the zone while the nodes start. A lookup now would make resolvers remember its absence.
void ClusterRun::on_finished(const std::string& name) {
  const StackRun& run = *runs_.at(name);
  progress_->finish(name, run.not_applied);
  if (name != "route53" || !is_guided() || flags_.json || run.added == 0) return;
  if (const auto task = cluster::delegation_task(access_.values(), run.operation->session().state(), {}))
    context_.print(context_.style("\n[bold]You can delegate the domain now:[reset]") + "\n" +
                   context_.list_item(*task));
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

}  // namespace terrace::cli
