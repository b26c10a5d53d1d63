#include "cli/run/cluster/stack_folder.h"

#include <fmt/format.h>
#include <filesystem>

#include "base/own_process.h"
#include "cli/run/cluster_directory.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/protections.h"
#include "cluster/run/edit_checks.h"
#include "cluster/run/state_checks.h"
#include "cluster/states/moved_states.h"

namespace terrace::cli {

namespace {

bool has_own_state(Context& context, ClusterAccess& access, stacks::StateCheck check, const std::string& only) {
  state::Backends& backends = access.backends;
  // The command itself reports the errors of the configurations that it needs.
  const stacks::StackGraph graph = stacks::find_stacks(context.files, backends, context.environment.all()).value;
  const Diagnostics diagnostics = stacks::check_own_states(context.files, backends, graph, check, only);
  context.show(diagnostics);
  return !diagnostics.has_errors();
}

// If the working directory is the folder of a stack, opens its cluster and returns what `check` says in that cluster's
// directory. Returns true elsewhere.
bool holds_in_cluster(Context& context, std::optional<ClusterAccess>& access, const std::function<bool()>& check) {
  constexpr const char* kCluster = "../..";
  if (!is_cluster_directory(context.files, kCluster)) return true;
  const std::filesystem::path here = std::filesystem::current_path();
  std::filesystem::current_path(kCluster);
  if (!access) access.emplace(context).takes_values_file = false;
  const bool holds = check();
  std::filesystem::current_path(here);
  return holds;
}

// Returns whether the working directory is a stack whose state the cluster's operators share. It reports no errors.
bool is_shared_stack(Context& context) {
  const std::filesystem::path here = working_directory();
  if (here.parent_path().filename() != "stacks") return false;
  std::optional<ClusterAccess> access;
  return !holds_in_cluster(context, access, [&] {
    const stacks::StackGraph graph =
        stacks::find_stacks(context.files, access->backends, context.environment.all()).value;
    const auto stack = graph.stacks().find(here.filename());
    return !cluster::has_shared_states(graph) || stack == graph.stacks().end() ||
           cluster::has_local_state(stack->second);
  });
}

}  // namespace

bool require_own_state(Context& context, stacks::StateCheck check) {
  const std::filesystem::path here = working_directory();
  if (here.parent_path().filename() != "stacks") return true;
  std::optional<ClusterAccess> access;
  return holds_in_cluster(context, access,
                          [&] { return has_own_state(context, *access, check, here.filename().string()); });
}

bool require_own_states(Context& context) {
  if (!is_cluster_directory(context.files)) return true;
  ClusterAccess access(context);
  return has_own_state(context, access, stacks::StateCheck::kLocationsAndCopies, "");
}

bool StackGuard::cluster_is_free() {
  return holds_in_cluster(context_, access_, [&] {
    return context_.check(access_->check_session_lock()) && context_.check(cluster::require_current_states(*access_));
  });
}

bool StackGuard::in_cluster(const Step& step, Diagnostics& diagnostics) {
  const std::filesystem::path folder = working_directory();
  if (folder.parent_path().filename() != "stacks") return true;
  return holds_in_cluster(context_, access_, [&] {
    Status<> done = access_->stacks().order().empty() ? access_->read() : Status<>();
    if (done.ok() && access_->has_stack(folder.filename())) done = step(*access_, folder.filename());
    if (done.ok() || done.error().code == Error::kShown || done.error().code == Error::kInterrupted)
      return context_.check(done);
    diagnostics.error(done.error().message, done.error().detail);
    return false;
  });
}

Status<> StackGuard::lock(const std::string& stack, Duration timeout) {
  TRY(access_->connect());
  locked_stack_ = stack;
  return lock_.emplace(access_->cluster(), access_->reporter)
      .acquire(fmt::format("{} in stacks/{}", command_, stack), timeout);
}

void StackGuard::record(const plan::Plan& plan, bool has_succeeded) {
  if (!lock_ || !plan::has_changes(plan)) return;
  const plan::Counts counts = plan::count_changes(plan);
  lock_->record("apply", locked_stack_,
                fmt::format("{} to add, {} to change, {} to destroy.", counts.create, counts.update, counts.destroy),
                has_succeeded);
}

bool StackGuard::may_edit_state(bool locks, Duration lock_timeout) {
  if (!is_shared_stack(context_)) return true;
  // It reads no state, because the edit may be the repair of one.
  const Step step = [&](cluster::Directory& directory, const std::string& stack) -> Status<> {
    TRY(directory.connect());
    TRY(cluster::require_no_session_lock(directory, directory.cluster()));
    return locks ? lock(stack, lock_timeout) : Status<>();
  };
  Diagnostics diagnostics;
  const bool may = in_cluster(step, diagnostics);
  context_.show(diagnostics);
  return may;
}

bool StackGuard::show_losses(const plan::Plan& plan, Diagnostics& diagnostics) {
  const Step step = [&](cluster::Directory& directory, const std::string& stack) -> Status<> {
    diagnostics.append(cluster::loss_warnings(TRY(cluster::find_losses(directory, {{{stack, &plan}}})),
                                              plan.mode == plan::Mode::kDestroy));
    return {};
  };
  return !cluster::may_lose_data({{std::filesystem::path(working_directory()).filename(), &plan}}) ||
         in_cluster(step, diagnostics);
}

bool StackGuard::review(const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics) {
  const bool destroys = plan.mode == plan::Mode::kDestroy;
  const Step step = [&](cluster::Directory& directory, const std::string& stack) -> Status<> {
    if (!destroys) diagnostics = cluster::check_states_are_shared(directory, {stack}, Severity::kError);
    if (!diagnostics.has_errors()) diagnostics = cluster::check_stack_edit(directory, stack, plan);
    TRY(cluster::shown_unless(!diagnostics.has_errors()));
    const cluster::Plans plans = {{stack, &plan}};
    TRY(cluster::refuse_protected(TRY(cluster::find_protections(directory, plans))));
    losses_ = TRY(cluster::find_losses(directory, {plans}));
    TRY(cluster::require_consent_to_plans(directory, losses_, flags.consent));
    diagnostics.append(cluster::loss_warnings(losses_, destroys));
    return {};
  };
  return !plan::has_changes(plan) || in_cluster(step, diagnostics);
}

bool StackGuard::approve(const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics) {
  const Step step = [&](cluster::Directory& directory, const std::string& stack) -> Status<> {
    if (!losses_.empty() && !flags.consent.auto_approve && !flags.is_destroy)
      TRY(directory.reporter.confirm(cluster::loss_question(directory.values(), losses_)));
    // Without changes, an apply still saves what the refresh has found.
    const bool concerns_others = plan::has_changes(plan) || cluster::has_shared_states(directory.stacks());
    if (flags.lock && concerns_others && directory.was_created("s3")) TRY(lock(stack, flags.lock_timeout));
    if (!losses_.exposed.empty()) {
      TRY(directory.connect());
      TRY(cluster::check_termination(directory.cluster(), losses_, losses_.exposed));
    }
    // The lock would keep its own bucket from being deleted.
    if (lock_ && cluster::destroys_bucket({{stack, &plan}}, directory.bucket("cloudinit"))) lock_.reset();
    return {};
  };
  return in_cluster(step, diagnostics);
}

}  // namespace terrace::cli
