// terrace autorepair (cluster/nodes/autorepair.h).
#include <fmt/format.h>
#include "base/age.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "cluster/nodes/autorepair.h"
#include "node/health/health_nodes.h"

namespace terrace::cli {

namespace {

constexpr size_t kMaxPauseReasonBytes = 200;

void print_repairs_json(const Context& context, const cluster::RepairView& view, const cluster::Verdict& verdict) {
  using Json = nlohmann::ordered_json;
  const RepairRecord& record = view.record;
  const auto time = [](int64_t seconds) { return rfc3339(std::chrono::seconds(seconds)); };
  Json pauses = Json::array(), replacements = Json::array();
  for (const auto& [target, each] : record.pauses) {
    if (target == kAllNodes || view.find(target) != nullptr)
      pauses.push_back({{"node", target}, {"who", each.who}, {"why", each.why}, {"time", time(each.time_s)}});
  }
  for (const NodeReplacement& each : record.replacements)
    replacements.push_back({{"node", each.instance},
                            {"role", each.role},
                            {"time", time(each.time_s)},
                            {"state", to_string(each.state)},
                            {"successor", each.successor},
                            {"reason", each.reason}});
  const Json json = {{"pauses", std::move(pauses)},
                     {"replacements", std::move(replacements)},
                     {"volumes", record.volumes},
                     {"problems", verdict_json(verdict)["problems"]}};
  context.print_json(json);
}

int repair_status_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("autorepair status [options]",
              "Shows whether auto-repair is paused, which failed nodes it is not replacing and why, and its last "
              "replacements.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess directory(context, json);
  const Result<cluster::RepairView> read = cluster::read_repairs(directory);
  if (!context.check(read)) return 1;
  const cluster::RepairView& view = *read;
  const bool etcd_works = view.etcd_works();
  cluster::Verdict verdict{node::repair_problems(view.facts, etcd_works), ""};
  std::erase_if(verdict.problems, [](const cluster::Problem& each) { return each.code == "node_replaced"; });
  if (json) {
    print_repairs_json(context, view, verdict);
    return 0;
  }
  const RepairRecord& record = view.record;
  const bool color = context.terminal.color();
  context.print(record.pauses.contains(kAllNodes) ? "Auto-repair is paused.\n"
                : etcd_works                      ? "Auto-repair is not paused.\n"
                             : "Auto-repair is not paused, but needs a leader of etcd. Run \"terrace status\".\n");
  context.print(problems_text(verdict, color));
  std::vector<std::vector<std::string>> rows = {{"REPLACED", "ROLE", "AGE", "STATE", "SUCCESSOR", "REASON"}};
  for (const NodeReplacement& each : record.replacements)
    rows.push_back({each.instance, each.role, age_text(each.time_s, view.facts.now_s), to_string(each.state),
                    each.successor.empty() ? "-" : each.successor, each.reason});
  context.print(rows.size() == 1 ? "\nNo node has been replaced.\n" : "\n" + table_text(rows, color));
  return 0;
}

int repair_pause_command(Context& context, const Arguments& arguments) {
  std::string why;
  Flags flags("autorepair pause [options] [ID]",
              "Stops the automatic replacement of one node, or of all nodes, until you resume it. A pause also "
              "keeps etcd from restoring itself. Auto Scaling still "
              "replaces an instance that fails EC2's status checks.");
  flags.text("why", &why, "TEXT", "The reason, which \"terrace status\" shows.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (why.size() > kMaxPauseReasonBytes)
    return context.fail("Invalid value for -why", fmt::format("The limit is {} bytes.", kMaxPauseReasonBytes));
  return run_query(context, false, [&](cluster::Directory& directory) {
    return cluster::pause_autorepair(directory, rest.empty() ? kAllNodes : rest[0], why);
  });
}

int repair_resume_command(Context& context, const Arguments& arguments) {
  Flags flags("autorepair resume [ID]",
              "Ends the pause of one node. Without an ID, ends all pauses, and lets auto-repair try again after a "
              "replacement has failed.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return run_query(context, false, [&](cluster::Directory& directory) {
    return cluster::resume_autorepair(directory, rest.empty() ? kAllNodes : rest[0]);
  });
}

int repair_replace_command(Context& context, const Arguments& arguments) {
  cluster::Consent consent;
  Flags flags(
      "autorepair replace [options] ID",
      "Terminates a failed node that auto-repair has not replaced, so that its group launches a new one. A kept data "
      "disk goes to another node with its volumes. The node's other disks are deleted. An etcd node that may have data "
      "is not terminated while it is a voting member, or while etcd "
      "has no quorum.");
  consent.add_auto_approve(flags);
  consent.add_allow_data_loss(
      flags,
      "In a cluster with protect_data, let -auto-approve replace a node with volumes that are not on a kept disk.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return run_change(context, false, [&](cluster::Directory& directory) {
    return cluster::replace_failed_node(directory, rest[0], consent);
  });
}

constexpr Command kAutorepairSubcommands[] = {
    {"status", "Show past replacements, and why failed nodes are kept", repair_status_command},
    {"pause", "Stop replacing one node, or all nodes", repair_pause_command},
    {"resume", "End a pause, or try again after a failed replacement", repair_resume_command},
    {"replace", "Replace a failed node that auto-repair has not replaced", repair_replace_command},
};

}  // namespace

int autorepair_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "autorepair",
                        "This command has subcommands for auto-repair. Auto-repair replaces nodes that have long been "
                        "unreachable or cannot use their disks, one at a time. It runs on the node of etcd's leader.",
                        kAutorepairSubcommands, arguments);
}

}  // namespace terrace::cli
