#include "cli/run/cluster/stack_folder.h"

#include <filesystem>

#include "base/own_process.h"
#include "cli/run/cluster_directory.h"
#include "cluster/run/data_loss.h"
#include "cluster/run/edit_checks.h"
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
  access.emplace(context).takes_values_file = false;
  const bool holds = check();
  std::filesystem::current_path(here);
  return holds;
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

bool StackGuard::approve(const plan::Plan& plan, const RunFlags& flags, Diagnostics& diagnostics) {
  const std::filesystem::path folder = working_directory();
  if (folder.parent_path().filename() != "stacks" || !plan::has_changes(plan)) return true;
  return holds_in_cluster(context_, access_, [&] {
    const Status<> checked = check(folder.filename(), plan, flags, diagnostics);
    if (checked.ok() || checked.error().code == Error::kShown || checked.error().code == Error::kInterrupted)
      return context_.check(checked);
    diagnostics.error(checked.error().message, checked.error().detail);
    return false;
  });
}

Status<> StackGuard::check(const std::string& stack, const plan::Plan& plan, const RunFlags& flags,
                           Diagnostics& diagnostics) {
  cluster::Directory& directory = *access_;
  TRY(directory.read());
  if (!directory.has_stack(stack)) return {};
  diagnostics = cluster::check_stack_edit(directory, stack, plan);
  TRY(cluster::shown_unless(!diagnostics.has_errors()));
  const cluster::Plans plans = {{stack, &plan}};
  if (plan.mode == plan::Mode::kNormal)
    diagnostics.append(TRY(cluster::approve_data_loss(directory, TRY(cluster::find_losses(directory, plans)),
                                                      flags.auto_approve, flags.allow_data_loss)));
  if (!flags.lock || !directory.was_created("s3")) return {};
  TRY(directory.connect());
  TRY(lock_.emplace(directory.cluster(), directory.reporter).acquire("apply in stacks/" + stack, flags.lock_timeout));
  // The lock would keep its own bucket from being deleted.
  if (cluster::destroys_bucket(plans, directory.bucket("cloudinit"))) lock_.reset();
  return {};
}

}  // namespace terrace::cli
