// terrace session: locks the whole cluster against changes by other users.
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/session_lock.h"

namespace terrace::cli {

namespace {

// Runs an operation on a cluster whose config bucket exists.
int run_on_session(Context& context, const std::function<Status<>(const cluster::Cluster&)>& operation) {
  return run_query(context, false, [&](cluster::Directory& directory) -> Status<> {
    TRY(directory.connect());
    return directory.was_created("s3") ? operation(directory.cluster()) : Failure{directory.never_created("s3")};
  });
}

int lock_command(Context& context, const Arguments& arguments) {
  std::string why;
  bool json = false;
  Flags flags("session lock [options]",
              "Locks the whole cluster. Until you unlock it, other users can't run commands that change the cluster.");
  flags.text("why", &why, "TEXT", "The reason, which is shown to other users.");
  flags.boolean("json", &json, "Print the lock as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_on_session(context, [&](const cluster::Cluster& opened) -> Status<> {
    const auto [lock, is_new] = TRY(cluster::lock_session(opened, why));
    const char* start = is_new ? "The cluster is locked: " : "You already hold the lock: ";
    context.print(json ? cluster::session_lock_json(lock) : start + visible(cluster::describe(lock)) + ".\n");
    return {};
  });
}

int unlock_command(Context& context, const Arguments& arguments) {
  bool force = false;
  Flags flags("session unlock [options]", "Removes your lock on the cluster.");
  flags.boolean("force", &force,
                "Remove the lock of another user. Only use this if they can't unlock the cluster themselves.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_on_session(context, [&](const cluster::Cluster& opened) -> Status<> {
    const std::optional<cluster::SessionLock> lock = TRY(cluster::unlock_session(opened, force));
    context.print(lock ? "Unlocked the cluster. Removed the lock of " + visible(cluster::describe(*lock)) + ".\n"
                       : "The cluster is not locked.\n");
    return {};
  });
}

int show_lock_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("session show [options]", "Shows who holds the lock on the cluster.");
  flags.boolean("json", &json, "Print the lock as JSON, or null if there is none.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_on_session(context, [&](const cluster::Cluster& opened) -> Status<> {
    const auto lock =
        TRY(opened.call("Reading the lock", cluster::read_session_lock(opened.aws(), opened.config_bucket())));
    if (json)
      context.print(lock ? cluster::session_lock_json(*lock) : "null\n");
    else
      context.print(lock ? "Locked by " + visible(cluster::describe(*lock)) + ".\n" : "The cluster is not locked.\n");
    return {};
  });
}

constexpr Command kSessionSubcommands[] = {
    {"lock", "Lock the cluster", lock_command},
    {"unlock", "Unlock the cluster", unlock_command},
    {"show", "Show who holds the lock", show_lock_command},
};

}  // namespace

int session_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "session",
                        "This command has subcommands for the lock on the whole cluster. It is stored in the cluster's "
                        "config bucket, and all commands that change the cluster respect it.",
                        kSessionSubcommands, arguments);
}

}  // namespace terrace::cli
