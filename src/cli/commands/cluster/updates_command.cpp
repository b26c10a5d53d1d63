// terrace updates (cluster/nodes/updates.h).
#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/health_view.h"
#include "cli/views/versions_view.h"
#include "cluster/nodes/updates.h"
#include "node/health/health_nodes.h"
#include "node/health/health_updates.h"

namespace terrace::cli {

namespace {

constexpr size_t kMaxHoldReasonBytes = 200;
constexpr Duration kLeaderTimeout = std::chrono::minutes(2);

int updates_status_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("updates status [options]",
              "Shows whether updates are held or have stopped, and each node's operating system, Docker and waiting "
              "update.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess directory(context, json);
  const Result<cluster::HealthFacts> facts = cluster::read_updates(directory);
  if (!context.check(facts)) return 1;
  const UpdateReport& report = *facts->etcd->updates;
  const cluster::Verdict verdict{node::update_problems(*facts), ""};
  const std::string state = !report.failed.empty() ? "stopped" : report.hold ? "held" : "on";
  if (json) {
    nlohmann::ordered_json nodes = nlohmann::ordered_json::array();
    for (const Machine& each : facts->machines)
      nodes.push_back({{"id", each.id}, {"role", role_of(each)}, {"versions", json_of(each.versions)}});
    context.print_json({{"state", state},
                        {"rebooting", report.rebooting},
                        {"nodes", std::move(nodes)},
                        {"problems", verdict_json(verdict)["problems"]}});
    return 0;
  }
  const bool color = context.terminal.color();
  context.print(fmt::format("Updates are {}.\n", state));
  if (!report.rebooting.empty())
    context.print("These nodes have a reboot lock: " +
                  visible(node::some_of({report.rebooting.begin(), report.rebooting.end()})) + "\n");
  context.print(problems_text(verdict, color) + "\n" + versions_table(facts->machines, color));
  return 0;
}

void add_request_flags(Flags& flags, bool* json, Duration* timeout) {
  flags.boolean("json", json, "Print the result as JSON.");
  flags.duration("timeout", timeout, "DURATION", "How long to wait for the leader of etcd. Defaults to 2m.");
}

int updates_hold_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Duration timeout = kLeaderTimeout;
  std::string why;
  Flags flags("updates hold [options]",
              "Stops all reboots for updates, until you resume them. Nodes still download updates, but no other "
              "reboot starts one. A hold does not expire. To keep nodes on a release, set os_version.");
  flags.text("why", &why, "TEXT", "The reason, which \"terrace status\" shows.");
  add_request_flags(flags, &json, &timeout);
  if (auto code = context.parse(flags, arguments)) return *code;
  if (why.size() > kMaxHoldReasonBytes)
    return context.fail("Invalid value for -why", fmt::format("The limit is {} bytes.", kMaxHoldReasonBytes));
  return run_query(context, json, [&](cluster::Directory& directory) -> Result<int> {
    return request_exit_code(context, cluster::hold_updates(directory, why, timeout));
  });
}

int updates_resume_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Duration timeout = kLeaderTimeout;
  Flags flags(
      "updates resume [options]",
      "Ends a hold, or goes on after a node has failed. Nodes discard the update that has waited, and fetch the "
      "newest. They skip a release after which a node has failed. That node takes tasks again, so repair or "
      "replace it first.");
  add_request_flags(flags, &json, &timeout);
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_query(context, json, [&](cluster::Directory& directory) -> Result<int> {
    return request_exit_code(context, cluster::resume_updates(directory, timeout));
  });
}

constexpr Command kUpdatesSubcommands[] = {
    {"status", "Show the nodes' versions, and whether updates go on", updates_status_command},
    {"hold", "Stop all reboots for updates", updates_hold_command},
    {"resume", "End a hold, or go on after a failed update", updates_resume_command},
};

}  // namespace

int updates_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "updates",
                        "This command has subcommands for the updates of the nodes' operating system. The nodes of a "
                        "role reboot one at a time, and each must work again before the next one follows.",
                        kUpdatesSubcommands, arguments);
}

}  // namespace terrace::cli
