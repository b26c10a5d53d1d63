// etcd: how the cluster of etcd is, its snapshots, and going back to one. All of it goes through the cloudinit bucket,
// where the etcd nodes publish and listen: an operator needs no way into their network.
#include "cli/commands/cluster/etcd_command.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "cluster/etcd/backups.h"
#include "cluster/may_change.h"
#include "node/etcd/snapshots.h"
#include "records/cluster/etcd.h"

namespace terrace::cli {

namespace {

// Connects to a cluster that has etcd. Nodes that were made from another directory count, too.
Status<> open_etcd(cluster::Directory& directory) {
  TRY(directory.connect());
  if (directory.was_created("etcd")) return {};
  const auto report = TRY(cluster::unless_no_bucket(directory.cluster().read(kEtcdReport, IfDamaged::kNoValue)));
  return report.object.etag.empty() ? Failure{directory.never_created("etcd")} : Status<>();
}

std::string size_text(uint64_t bytes) {
  constexpr double kMebi = 1024.0 * 1024.0;
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / kMebi);
}

std::string age_of(Context& context, const std::string& moment) {
  const std::optional<Duration> then = aws::parse_timestamp(moment);
  return age_text(then ? whole_seconds(*then) : 0, whole_seconds(context.clock.wall()));
}

std::string role_of(const ClusterReport& report, const MemberReport& each) {
  if (each.member.id == report.leader) return "leader";
  return each.member.learner ? "learner" : "follower";
}

std::string members_text(Context& context, const ClusterReport& report) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "MEMBER", "ADDRESS", "ROLE", "STATE", "VERSION", "TERM", "INDEX", "DATABASE", "IN USE"}};
  for (const MemberReport& each : report.members) {
    const bool up = each.member.healthy;
    const EtcdStatus& status = each.status;
    rows.push_back({each.member.name.empty() ? "(not started)" : each.member.name, fmt::format("{:x}", each.member.id),
                    each.member.address, role_of(report, each), up ? "healthy" : "unreachable",
                    up ? status.version : "-", up ? std::to_string(status.term) : "-",
                    up ? std::to_string(status.index) : "-", up ? size_text(status.database_bytes) : "-",
                    up ? size_text(status.database_bytes_in_use) : "-"});
  }
  return table_text(rows, context.terminal.color());
}

cluster::HealthFacts read_etcd_facts(Context& context, ClusterAccess& access) {
  return context.loop.run(cluster::read_health_facts(access.aws(), access.values(), access.bucket("cloudinit"),
                                                     cluster::HealthDepth::kEtcd));
}

// The part of the cluster's verdict that is about etcd.
cluster::Verdict etcd_verdict(const cluster::HealthFacts& facts) {
  return cluster::judge_health(facts).about(
      {cluster::HealthArea::kEtcd, cluster::HealthArea::kNodes, cluster::HealthArea::kEtcdUpkeep});
}

int check_etcd(Context& context, ClusterAccess& access, bool json) {
  if (!context.check(access.connect())) return 1;
  const cluster::Verdict verdict = etcd_verdict(read_etcd_facts(context, access));
  context.print(json ? json_text(nlohmann::ordered_json{{"health", verdict_json(verdict)}}, 2) + "\n"
                     : verdict_text(verdict, context.terminal.color()));
  return verdict.exit_code();
}

// Says why there is no report, such as that the nodes have only just started.
int explain_missing_report(Context& context, const cluster::HealthFacts& facts, const Error& error) {
  const cluster::Verdict verdict = etcd_verdict(facts);
  if (verdict.state() != cluster::HealthState::kCritical) return context.fail(error);
  const cluster::Problem& worst = verdict.problems[0];
  return context.fail(worst.summary, fmt::format("{} Run \"{}\".", worst.cause, worst.command));
}

int show_etcd(Context& context, const Arguments& arguments, bool members_only) {
  bool json = false;
  bool check = false;
  Flags flags(members_only ? "etcd members [options]" : "etcd status [options]",
              members_only
                  ? "Lists the members of etcd, as last reported by the leader."
                  : "Shows the members, the newest snapshot and the alarms of etcd, as last reported by the leader.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (!members_only)
    flags.boolean("check", &check,
                  "For monitors: print only the verdict, and exit with 0 if etcd is healthy, 2 if it has a problem, or "
                  "1 if terrace cannot tell.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (check) return check_etcd(context, access, json);
  if (!context.check(open_etcd(access))) return 1;
  // The table and the verdict show the same report. Without a verdict, the report alone is read.
  std::optional<cluster::HealthFacts> facts;
  if (!json && !members_only) facts = read_etcd_facts(context, access);
  const Result<ClusterReport> report =
      facts && facts->etcd ? *facts->etcd : cluster::read_etcd_report(access.cluster());
  if (!report.ok())
    return explain_missing_report(context, facts ? *facts : read_etcd_facts(context, access), report.error());
  if (json) {
    context.print(to_text(*report));
    return 0;
  }
  if (members_only) {
    context.print(members_text(context, *report));
    return 0;
  }
  const auto healthy = std::count_if(report->members.begin(), report->members.end(),
                                     [](const auto& each) { return each.member.healthy; });
  const bool is_critical = std::ranges::count(etcd_verdict(*facts).problems, cluster::Problem::Level::kCritical,
                                              &cluster::Problem::level) > 0;
  context.print(fmt::format("Cluster {:x}: {}{} of {} members healthy, reported {} ago\n\n", report->cluster_id,
                            is_critical ? "critical, see below. The last report had " : "", healthy,
                            report->members.size(), age_of(context, report->time)));
  context.print(members_text(context, *report));
  const std::optional<Duration> taken = node::snapshot_time(report->newest_snapshot);
  context.print(
      taken ? fmt::format("\nNewest snapshot {}, {} ago\n", report->newest_snapshot, age_of(context, rfc3339(*taken)))
            : std::string("\nNo snapshot yet\n"));
  for (const std::string& alarm : report->alarms) context.print("Alarm " + alarm + "\n");
  context.print("\n" + verdict_text(etcd_verdict(*facts), context.terminal.color()));
  return 0;
}

int status_subcommand(Context& context, const Arguments& arguments) {
  return show_etcd(context, arguments, false);
}
int members_subcommand(Context& context, const Arguments& arguments) {
  return show_etcd(context, arguments, true);
}

int backup_subcommand(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("etcd backup [options]", "Takes a snapshot now and prints its location.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  return run_change(context, json, [&](cluster::Directory& directory) -> Result<int> {
    TRY(open_etcd(directory));
    const Result<std::string> url = cluster::take_snapshot(directory.cluster(), directory.reporter);
    if (!url.ok()) return request_exit_code(context, Failure{url.error()});
    json ? context.print_json({{"snapshot", *url}}) : context.print(*url + "\n");
    return 0;
  });
}

int snapshots_subcommand(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("etcd snapshots [options]", "Lists the snapshots, newest first.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(open_etcd(access))) return 1;
  const Result<std::vector<std::string>> keys = cluster::list_snapshots(access.cluster());
  if (!context.check(keys)) return 1;
  if (json) {
    context.print(json_text(nlohmann::json(*keys), 2) + "\n");
    return 0;
  }
  for (const std::string& key : *keys) context.print(key + "\n");
  if (keys->empty())
    context.print("No snapshots yet. The nodes take one every hour and before each change of etcd's members.\n");
  return 0;
}

int restore_subcommand(Context& context, const Arguments& arguments) {
  cluster::EtcdRestoreOptions options;
  Flags flags("etcd restore [options] [SNAPSHOT]",
              "Restores etcd from a snapshot, by default from the newest. Each node moves its data to a backup folder, "
              "the first node creates a new cluster from the snapshot, and the others join it. Everything written "
              "after the snapshot is lost.");
  options.consent.add_auto_approve(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (!rest.empty()) options.snapshot = rest[0];
  return run_change(context, false, [&](cluster::Directory& directory) -> Status<> {
    TRY(open_etcd(directory));
    TRY(cluster::may_change(directory));
    return cluster::restore_etcd(directory.cluster(), directory.reporter, options);
  });
}

constexpr Command kEtcdSubcommands[] = {
    {"status", "Show the status of etcd", status_subcommand},
    {"members", "List the members", members_subcommand},
    {"backup", "Take a snapshot", backup_subcommand},
    {"snapshots", "List the snapshots", snapshots_subcommand},
    {"restore", "Restore a snapshot", restore_subcommand},
    {"upgrade", "Upgrade etcd, one member at a time", etcd_upgrade_command},
};

}  // namespace

int etcd_command(Context& context, const Arguments& arguments) {
  return run_subcommand(
      context, "etcd",
      "This command has subcommands for the cluster's etcd. The nodes report its status through the cloudinit bucket.",
      kEtcdSubcommands, arguments);
}

}  // namespace terrace::cli
