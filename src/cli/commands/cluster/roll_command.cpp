// terrace roll: replaces the nodes of a role (cluster/nodes/roll.h).
#include <limits>

#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/may_change.h"
#include "cluster/nodes/roll.h"

namespace terrace::cli {

namespace {

int run_roll(Context& context, const cluster::RollOptions& options, bool json) {
  return run_change(context, json, [&](cluster::Directory& directory) -> Status<> {
    TRY(options.dry_run ? directory.connect() : cluster::may_change(directory));
    if (TRY(directory.groups(options.role)).empty()) return Failure{cluster::no_nodes(directory, options.role)};
    const auto effects = cluster::roll_effects_on_aws(directory.cluster(), directory.reporter, options.role);
    return cluster::roll(directory.cluster(), directory.reporter, *effects, options);
  });
}

}  // namespace

int roll_after_apply(Context& context, const std::string& role, cluster::Consent consent) {
  return run_roll(context, {.role = role, .consent = consent, .is_planned = true}, false);
}

int roll_command(Context& context, const Arguments& arguments) {
  cluster::RollOptions options;
  bool json = false;
  constexpr int kNotGiven = std::numeric_limits<int>::min();
  int max_unavailable = kNotGiven, max_surge = kNotGiven;
  Duration timeout{-1};
  Flags flags("roll [options] ROLE",
              "Replaces the nodes of a role that have an old launch template or configuration. A new node is started "
              "first, and an old one is terminated when the new one is ready. Its volumes move before that: small ones "
              "are copied, and large ones go with their data disk. Nodes that "
              "don't work are replaced "
              "first. etcd's members are replaced one at a time, never below the quorum. If the first new node does "
              "not become ready, the role is rolled back to the previous image and configuration. After an "
              "interruption, run the same command again to continue.");
  flags.boolean("json", &json, "Print each step as a line of JSON.");
  flags.boolean("dry-run", &options.dry_run, "Show which nodes would be replaced, and do nothing.");
  flags.boolean("all", &options.all,
                "Also replace nodes that are up to date. After an interruption, this starts over.");
  flags.boolean("back", &options.back,
                "Roll all nodes back to the image and configuration from before the last roll. The files are not "
                "changed, so the next apply restores the new ones.");
  options.consent.add_auto_approve(flags);
  options.consent.add_allow_data_loss(
      flags,
      "Give up a volume whose move fails a second time. In a cluster with protect_data, also let "
      "-auto-approve delete the listed volumes that can't move.");
  flags.integer("max-surge", &max_surge, "N",
                "The number of extra nodes allowed. Defaults to 1, or to 0 with -max-unavailable. For etcd, always 1 "
                "with a single member and otherwise 0.");
  flags.integer("max-unavailable", &max_unavailable, "N",
                "The number of nodes that may be missing at a time. Defaults to 0, or to 1 with -max-surge=0. Has no "
                "effect for etcd.");
  flags.duration("timeout", &timeout, "DURATION",
                 "How long to wait while nothing changes. Defaults to 10m for the first new node, then to 30m.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (max_unavailable != kNotGiven) options.max_unavailable = max_unavailable;
  if (max_surge != kNotGiven) options.max_surge = max_surge;
  if (timeout >= Duration(0)) options.timeout = timeout;
  if (options.max_unavailable.value_or(1) < 1)
    return context.fail("Invalid value for -max-unavailable", "-max-unavailable must be 1 or more.");
  if (options.max_surge.value_or(0) < 0)
    return context.fail("Invalid value for -max-surge", "-max-surge must be 0 or more.");
  options.role = rest[0];
  return run_roll(context, options, json);
}

}  // namespace terrace::cli
