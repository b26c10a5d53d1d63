#include "cli/run/cluster/stack_folder.h"

#include <fmt/format.h>
#include <filesystem>

#include "base/own_process.h"
#include "cli/run/cluster_directory.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/database_changes.h"
#include "cluster/edits/protections.h"
#include "cluster/run/state_checks.h"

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

// Changes the working directory for its lifetime.
class InDirectory {
 public:
  explicit InDirectory(const std::filesystem::path& path) { std::filesystem::current_path(path); }
  ~InDirectory() {
    std::error_code ignored;
    std::filesystem::current_path(before_, ignored);
  }
  InDirectory(const InDirectory&) = delete;
  InDirectory& operator=(const InDirectory&) = delete;

 private:
  std::filesystem::path before_ = std::filesystem::current_path();
};

constexpr const char* kClusterAbove = "../..";

// If the working directory is two levels below a cluster's, opens that cluster and returns what `check` says in its
// directory. Returns true elsewhere.
bool holds_in_cluster(Context& context, std::optional<ClusterAccess>& access, const std::function<bool()>& check) {
  if (!is_cluster_directory(context.files, kClusterAbove)) return true;
  const InDirectory in_cluster(kClusterAbove);
  if (!access) access.emplace(context).takes_values_file = false;
  return check();
}

// Returns the name of the working directory if it is in a folder stacks/, and otherwise an empty string.
std::string stack_folder_name() {
  const std::filesystem::path here = working_directory();
  return here.parent_path().filename() == "stacks" ? here.filename().string() : "";
}

std::string command_in_folder(const std::string& command, const std::string& stack) {
  return fmt::format("{} in stacks/{}", command, stack);
}

// Returns whether the working directory is a stack whose state the cluster's operators share. It reports no errors.
bool is_shared_stack(Context& context) {
  const std::string name = stack_folder_name();
  if (name.empty()) return false;
  std::optional<ClusterAccess> access;
  return !holds_in_cluster(context, access, [&] {
    const stacks::StackGraph graph =
        stacks::find_stacks(context.files, access->backends, context.environment.all()).value;
    const auto stack = graph.stacks().find(name);
    return !cluster::has_shared_states(graph) || stack == graph.stacks().end() ||
           cluster::has_local_state(stack->second);
  });
}

}  // namespace

bool require_own_state(Context& context, stacks::StateCheck check) {
  const std::string name = stack_folder_name();
  if (name.empty()) return true;
  std::optional<ClusterAccess> access;
  return holds_in_cluster(context, access, [&] { return has_own_state(context, *access, check, name); });
}

bool require_own_states(Context& context) {
  if (!is_cluster_directory(context.files)) return true;
  ClusterAccess access(context);
  return has_own_state(context, access, stacks::StateCheck::kLocationsAndCopies, "");
}

bool StackGuard::may_edit_state(bool locks, Duration lock_timeout) {
  if (!is_shared_stack(context_)) return true;
  const std::string command = command_in_folder(command_, stack_folder_name());
  // It reads no state, because the edit may be the repair of one.
  const auto keep_others_out = [&]() -> Status<> {
    TRY(access_->connect());
    TRY(cluster::require_no_session_lock(*access_, access_->cluster()));
    return locks ? lock_.emplace(access_->cluster(), access_->reporter).acquire(command, lock_timeout) : Status<>();
  };
  return holds_in_cluster(context_, access_, [&] { return context_.check(keep_others_out()); });
}

bool FolderGate::check(const Status<>& outcome) {
  if (outcome.ok() || outcome.error().code == Error::kShown || outcome.error().code == Error::kInterrupted)
    return context_.check(outcome);
  Diagnostics diagnostics;
  diagnostics.error(outcome.error().message, outcome.error().detail);
  show_(diagnostics);
  return false;
}

bool FolderGate::show_losses(const plan::Plan& plan) {
  const std::string stack = stack_folder_name();
  const cluster::Plans plans = {{stack, &plan}};
  if (stack.empty() || !cluster::may_lose_data(plans)) return true;
  const auto show = [&]() -> Status<> {
    TRY(access_->read());
    if (access_->has_stack(stack))
      show_(cluster::loss_warnings(TRY(cluster::find_losses(*access_, {plans})), plan.mode == plan::Mode::kDestroy));
    return {};
  };
  return holds_in_cluster(context_, access_, [&] { return check(show()); });
}

bool FolderGate::open(const std::string& command, const RunFlags& flags, plan::Mode mode) {
  stack_ = stack_folder_name();
  return holds_in_cluster(context_, access_, [&] {
    if (!context_.check(access_->read())) return false;
    cluster::Intent intent = flags.intent();
    intent.mode = mode;
    intent.is_in_folder = true;
    // A configuration that is no stack only honours the cluster's session lock and the place of its states.
    if (!access_->has_stack(stack_)) {
      intent.takes_lock = false;
      return context_.check(cluster::Gate(*access_, intent).open(command, {}, {}, show_));
    }
    gate_.emplace(*access_, std::move(intent));
    return context_.check(gate_->open(command_in_folder(command, stack_), {stack_}, {stack_}, show_));
  });
}

bool FolderGate::pass(const plan::Plan& plan, const RunFlags& flags, const std::function<bool()>& ask,
                      const std::function<bool()>& apply) {
  const bool asks = plan::applyable(plan) && !flags.consent.auto_approve;
  if (!gate_) return (!asks || ask()) && apply();
  const std::filesystem::path folder = std::filesystem::current_path();
  const InDirectory in_cluster(kClusterAbove);
  const Diagnostics reviewed = gate_->review({stack_}, {{stack_, &plan}});
  show_(reviewed);
  if (reviewed.has_errors()) return false;
  const auto ask_all = [&]() -> Status<> {
    TRY(cluster::shown_unless(!asks || ask()));
    const cluster::Losses& losses = gate_->findings().losses;
    if (losses.empty() || flags.is_destroy) return {};
    return flags.consent.ask(access_->reporter, cluster::loss_question(access_->values(), losses));
  };
  const auto apply_in_folder = [&] {
    const InDirectory in_folder(folder);
    return apply();
  };
  return check(gate_->pass(show_, ask_all, [&] { return apply_and_record(plan, apply_in_folder); }));
}

Status<> FolderGate::apply_and_record(const plan::Plan& plan, const std::function<bool()>& apply) {
  cluster::ClusterLock* lock = gate_->lock();
  const std::set<std::string>& given_up = gate_->findings().losses.given_up;
  if (!given_up.empty()) TRY(cluster::give_up_disks(access_->cluster(), access_->reporter, given_up));
  // The lock would keep its own bucket from being deleted.
  if (lock != nullptr && cluster::destroys_bucket({{stack_, &plan}}, access_->bucket("cloudinit"))) lock->release();
  const bool has_succeeded = apply();
  if (lock != nullptr && plan::has_changes(plan)) {
    const plan::Counts counts = plan::count_changes(plan);
    lock->record("apply", stack_,
                 fmt::format("{} to add, {} to change, {} to destroy.", counts.create, counts.update, counts.destroy),
                 has_succeeded);
  }
  if (has_succeeded && stack_ == cluster::kDatabaseStack) return cluster::warn_of_pending_changes(*access_, plan);
  return cluster::shown_unless(has_succeeded);
}

}  // namespace terrace::cli
