// terrace session: locks the whole cluster against changes by other users.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/own_process.h"
#include "cluster/session_lock.h"

namespace terrace::cli {

namespace {

// Connects to the cluster. Prints the error and returns false if that fails or its config bucket does not exist.
bool open(ClusterAccess& access) {
  if (!access.connect()) return false;
  if (access.was_created("s3")) return true;
  access.never_created("s3");
  return false;
}

// Changes the reason of the user's own lock. Returns nullopt if the lock was released or replaced in the meantime.
Task<Result<std::optional<std::string>, aws::ApiError>> change_reason(aws::Backend& backend, std::string bucket,
                                                                      cluster::SessionLock lock) {
  std::string key = cluster::kSessionLockKey;
  Result<std::optional<aws::StoredObject>, aws::ApiError> stored = co_await aws::read_object(backend, bucket, key);
  if (!stored) co_return Failure<aws::ApiError>{stored.error()};
  std::optional<std::string> nothing;
  if (!stored->has_value() || cluster::parse_session_lock((*stored)->body).id != lock.id) co_return nothing;
  std::string body = cluster::session_lock_json(lock);
  nlohmann::json more = {{"ContentType", "application/json"}, {"IfMatch", (*stored)->etag}};
  Result<std::optional<std::string>, aws::ApiError> written =
      co_await aws::write_object(backend, std::move(bucket), std::move(key), std::move(body), std::move(more));
  co_return written;
}

int lock_command(Context& context, const Arguments& arguments) {
  std::string why;
  bool json = false;
  Flags flags("session lock [options]",
              "Locks the whole cluster. Until you unlock it, other users can't run commands that change the cluster.");
  flags.text("why", &why, "TEXT", "The reason, which is shown to other users.");
  flags.boolean("json", &json, "Print the lock as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!open(access)) return 1;
  cluster::SessionLock requested{context.random.uuid(), user_at_host(), rfc3339(context.clock.wall()), why};
  Result<cluster::SessionLock, aws::ApiError> held =
      context.loop.run(cluster::take_session_lock(access.aws(), access.bucket("config"), requested));
  if (!held) return access.fail("Locking the cluster", held.error());
  if (held->id != requested.id && held->who == requested.who && !why.empty() && why != held->why) {
    held->why = why;
    const Result<std::optional<std::string>, aws::ApiError> changed =
        context.loop.run(change_reason(access.aws(), access.bucket("config"), *held));
    if (!changed) return access.fail("Changing the reason of the lock", changed.error());
    if (!changed->has_value())
      return context.fail("Someone else changed the lock in the meantime",
                          "Nothing was changed. To see the lock, run \"terrace session show\".");
  }
  if (json && held->who == requested.who) {
    context.print(cluster::session_lock_json(*held));
    return 0;
  }
  if (held->id == requested.id) {
    context.print("The cluster is locked: " + visible(cluster::describe(*held)) + ".\n");
    return 0;
  }
  if (held->who == requested.who) {
    context.print("You already hold the lock: " + visible(cluster::describe(*held)) + ".\n");
    return 0;
  }
  return context.fail(
      "The cluster is locked by another user",
      visible(cluster::describe(*held)) + ". Nothing was changed. Run the same command again after it was unlocked.");
}

int unlock_command(Context& context, const Arguments& arguments) {
  bool force = false;
  Flags flags("session unlock [options]", "Removes your lock on the cluster.");
  flags.boolean("force", &force,
                "Remove the lock of another user. Only use this if they can't unlock the cluster themselves.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!open(access)) return 1;
  std::string bucket = access.bucket("config");
  Result<std::optional<cluster::SessionLock>, aws::ApiError> held =
      context.loop.run(cluster::read_session_lock(access.aws(), bucket));
  if (!held) return access.fail("Reading the lock", held.error());
  if (!held->has_value()) {
    context.print("The cluster is not locked.\n");
    return 0;
  }
  if ((*held)->who != user_at_host() && !force)
    return context.fail("The lock belongs to another user",
                        fmt::format("{} holds it. Ask them to unlock the cluster. If they can't, use -force.",
                                    visible(cluster::describe(**held))));
  Result<bool, aws::ApiError> removed =
      context.loop.run(cluster::remove_session_lock(access.aws(), bucket, (*held)->id));
  if (!removed) return access.fail("Unlocking", removed.error());
  context.print("Unlocked the cluster. Removed the lock of " + visible(cluster::describe(**held)) + ".\n");
  return 0;
}

int show_lock_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("session show [options]", "Shows who holds the lock on the cluster.");
  flags.boolean("json", &json, "Print the lock as JSON, or null if there is none.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!open(access)) return 1;
  Result<std::optional<cluster::SessionLock>, aws::ApiError> held =
      context.loop.run(cluster::read_session_lock(access.aws(), access.bucket("config")));
  if (!held) return access.fail("Reading the lock", held.error());
  if (json) {
    context.print(held->has_value() ? cluster::session_lock_json(**held) : "null\n");
  } else {
    context.print(held->has_value() ? "Locked by " + visible(cluster::describe(**held)) + ".\n"
                                    : "The cluster is not locked.\n");
  }
  return 0;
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
