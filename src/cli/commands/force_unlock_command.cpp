// terrace force-unlock: removes the lock of one state, or in a cluster directory all locks of one run.
#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "cli/commands/root_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster_directory.h"
#include "cluster/cluster_lock.h"

namespace terrace::cli {

namespace {

constexpr const char* kAfterUnlocking =
    "\n\nOther commands can lock the state again. The next run first finishes the work of the interrupted run.\n";

constexpr const char* kWholeCluster = "the cluster";  // no stack has such a name

bool approve_unlocking(Context& context, const std::string& detail) {
  if (approve(context, "Do you really want to force-unlock?", detail)) return true;
  context.print("force-unlock cancelled.\n");
  return false;
}

int unlock_root(Context& context, const std::string& id, bool force) {
  AwsAccess aws(context);
  RootState root(aws.host, {});
  if (!root.open()) return 1;
  const std::string detail = fmt::format(
      "  terrace will remove the lock on {}.\n  This will allow local terrace commands to modify this state, even "
      "though it\n  may still be in use. Only 'yes' will be accepted to confirm.",
      root.store().name());
  if (!force && !approve_unlocking(context, detail)) return 1;
  const Diagnostics diagnostics = context.loop.run(root.store().force_unlock(id));
  context.show(diagnostics);
  if (diagnostics.has_errors()) return 1;
  context.print(context.style("[green][bold]terrace state has been successfully unlocked![reset]") + kAfterUnlocking);
  return 0;
}

struct StackLock {
  std::string stack;
  state::LockInfo info;
};

// The locks of a run have one ID. Older releases gave each lock its own, but named their process. A lock that names no
// process is told from those of other runs by its time, which has nanoseconds.
bool is_of_same_run(const state::LockInfo& one, const state::LockInfo& other) {
  if (one.id == other.id) return true;
  if (one.who.empty() || one.who != other.who || one.info != other.info) return false;
  return one.info.starts_with("process ") || (!one.created.empty() && one.created == other.created);
}

int unknown_lock(Context& context, const std::string& id, const std::vector<StackLock>& locks) {
  std::string listed;
  for (const StackLock& lock : locks)
    listed +=
        fmt::format("\n  {}: {}, held by {} since {}", lock.stack, lock.info.id, lock.info.who, lock.info.created);
  return context.fail(fmt::format("No state has a lock with the ID {}", id),
                      locks.empty() ? "No stack of this cluster is locked. Nothing was changed."
                                    : "Nothing was changed. These stacks are locked:\n" + listed);
}

int unlock_run(Context& context, const std::string& id, bool force) {
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  std::vector<StackLock> locks;
  bool is_complete = true;
  for (const std::string& stack : access.stacks().order()) {
    if (std::optional<state::LockInfo> lock = access.lock_of(stack))
      locks.push_back({stack, std::move(*lock)});
    else if (!access.can_read(stack))  // lock_of() reports no errors, so this stack may be locked
      is_complete = false;
  }
  std::optional<ClusterLease> lease;
  if (access.was_created("s3") && access.try_to_connect()) {
    const auto stored = cluster::unless_no_bucket(access.cluster().read(kClusterLease, IfDamaged::kNoValue));
    if (stored.ok()) lease = stored->value;
    is_complete = context.check(stored) && is_complete;
  }
  if (lease) {
    state::LockInfo info;
    info.id = lease->id;
    info.who = lease->who;
    info.info = lease->process;
    info.created = lease->renewed;
    locks.push_back({kWholeCluster, info});
  }
  const auto named = std::ranges::find_if(locks, [&](const StackLock& lock) { return lock.info.id == id; });
  if (named == locks.end()) return is_complete ? unknown_lock(context, id, locks) : 1;
  const state::LockInfo holder = named->info;
  std::erase_if(locks, [&](const StackLock& lock) { return !is_of_same_run(lock.info, holder); });
  std::vector<std::string> stacks;
  stacks.reserve(locks.size());
  for (const StackLock& lock : locks) stacks.push_back(lock.stack);
  const std::string detail = fmt::format(
      "  A run of {} has locked these stacks since {}:\n  {}.\n  If that run is still active, two runs can then change "
      "the same objects.\n  Only 'yes' will be accepted to confirm.",
      visible(holder.who), visible(holder.created), joined(stacks));
  if (!force && !approve_unlocking(context, detail)) return 1;
  for (const StackLock& lock : locks) {
    if (lock.stack == kWholeCluster) {
      if (!context.check(cluster::remove_cluster_lock(access.cluster(), lock.info.id))) return 1;
      continue;
    }
    RootState root = access.root_state(lock.stack);
    if (!root.open()) return 1;
    const Diagnostics diagnostics = context.loop.run(root.store().force_unlock(lock.info.id));
    context.show(diagnostics);
    if (diagnostics.has_errors()) return 1;
  }
  context.print(
      context.style("[green][bold]") +
      fmt::format("Removed {} of {}: {}.", count_text(std::ssize(locks), "lock"), visible(holder.who), joined(stacks)) +
      context.style("[reset]") + kAfterUnlocking);
  return is_complete ? 0 : 1;
}

}  // namespace

int force_unlock_command(Context& context, const Arguments& arguments) {
  bool force = false;
  Flags flags("force-unlock [options] LOCK_ID",
              "Removes a stuck lock from a state. In a cluster directory, removes all locks of the run that holds this "
              "lock. Only use this if that run has ended. The error about the lock shows its ID.");
  flags.boolean("force", &force, "Don't ask for confirmation.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return is_cluster_directory(context.files) ? unlock_run(context, rest[0], force)
                                             : unlock_root(context, rest[0], force);
}

}  // namespace terrace::cli
