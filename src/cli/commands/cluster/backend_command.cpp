// terrace backend: shows where the states of a cluster are stored, and moves them.
#include <fmt/format.h>
#include <algorithm>
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/may_change.h"
#include "cluster/run/local_files.h"
#include "cluster/states/move_states.h"
#include "cluster/states/moved_states.h"

namespace terrace::cli {

namespace {

int backend_show(Context& context, const Arguments& arguments) {
  Flags flags("backend show", "Shows where the state of each stack is stored.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  std::size_t widest = 0;
  for (const std::string& name : access.stacks().order()) widest = std::max(widest, name.size());
  for (const std::string& name : access.stacks().order())
    context.print(fmt::format("{:<{}}  {}\n", name, widest, access.stacks().at(name).state));
  return 0;
}

int backend_s3(Context& context, const Arguments& arguments) {
  std::string bucket;
  cluster::Consent consent;
  Flags flags("backend s3 [options]",
              "Stores the states of all stacks in an S3 bucket that all operators of the cluster share, with a lock "
              "for each state. Creates the bucket and copies the existing states.");
  flags.text("bucket", &bucket, "NAME", "The bucket. Defaults to the one in use, or to ACCOUNT-CLUSTER-states.");
  consent.add_auto_approve(flags);
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_change(context, false, [&](cluster::Directory& directory) -> Status<> {
    TRY(cluster::may_change_states(directory));
    if (bucket.empty()) bucket = stacks::written_place(context.files).bucket;
    if (bucket.empty()) bucket = directory.bucket("states");
    TRY(cluster::move_states(directory, {bucket, directory.aws().region(), directory.values().profile}, consent));
    ClusterAccess moved(context);
    TRY(moved.read());
    return cluster::share_local_files(moved, context.files);
  });
}

int backend_local(Context& context, const Arguments& arguments) {
  cluster::Consent consent;
  Flags flags("backend local [options]",
              "Stores the states of all stacks in local files, next to their configurations. The bucket keeps its "
              "copies, and tells other operators that the states have moved.");
  consent.add_auto_approve(flags);
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_change(context, false, [&](cluster::Directory& directory) -> Status<> {
    TRY(cluster::may_change_states(directory));
    if (const auto moved = cluster::find_moved_states(directory, cluster::MoveSearch::kAnyBucket))
      cluster::warn_of(directory.reporter, *moved);
    return cluster::move_states(directory, {}, consent);
  });
}

constexpr Command kBackendCommands[] = {
    {"show", "Show where the states are stored", backend_show},
    {"s3", "Store them in an S3 bucket that all operators share", backend_s3},
    {"local", "Store them in local files", backend_local},
};

}  // namespace

int backend_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "backend",
                        "This command has subcommands to show and change where a cluster's states are stored.",
                        kBackendCommands, arguments);
}

}  // namespace terrace::cli
