// etcd: how the cluster of etcd is, its snapshots, and going back to one. All of it goes through the cloudinit bucket,
// where the etcd nodes publish and listen: an operator needs no way into their network.
#include "cli/commands/cluster/etcd_command.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cli/activity.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster_access.h"
#include "cli/run/wake_nodes.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "node/etcd/cluster_report.h"
#include "node/etcd/documents.h"
#include "node/etcd/snapshots.h"
#include "node/runtime/bucket_store.h"

namespace terrace::cli {

namespace {

constexpr Duration kLook = std::chrono::seconds(1);
constexpr Duration kPatience = std::chrono::minutes(2);

// A command's way to the bucket.
struct EtcdAccess {
  explicit EtcdAccess(Context& used) : context(used), cluster(used) {}
  bool open() {
    if (!cluster.connect()) return false;
    store.emplace(cluster.aws().client(), cluster.bucket("cloudinit"));
    return cluster.was_created("etcd") || is_published();
  }
  // Nodes that were made from another directory publish all the same. False after an error was shown.
  bool is_published() {
    const Result<std::optional<aws::StoredObject>, aws::ApiError> report =
        context.loop.run(aws::read_object(cluster.aws(), cluster.bucket("cloudinit"), node::kStatusObject));
    if (!report.ok()) return cluster.refuse("Reading the state of etcd", report.error());
    if (!report->has_value()) cluster.never_created("etcd");
    return report->has_value();
  }

  Context& context;
  ClusterAccess cluster;
  std::optional<node::BucketStore> store;
};

std::string size_text(uint64_t bytes) {
  constexpr double kMebi = 1024.0 * 1024.0;
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / kMebi);
}

// What the leader's node published last; the error says what is missing.
Task<Result<node::ClusterReport, std::string>> read_report(node::BucketStore& store) {
  const std::string key = node::kStatusObject;
  const Result<std::optional<node::StoredObject>, std::string> object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  if (!*object)
    co_return Failure{std::string("the etcd nodes have not reported yet, so no cluster has formed (see their logs: ") +
                      "terrace ssh etcd journalctl -u terraced)"};
  co_return node::parse_cluster_report((*object)->body);
}

std::string age_of(Context& context, const std::string& moment) {
  const std::optional<Duration> then = aws::parse_timestamp(moment);
  return age_text(then ? whole_seconds(*then) : 0, whole_seconds(context.clock.wall()));
}

std::string role_of(const node::ClusterReport& report, const node::MemberReport& each) {
  if (each.member.id == report.leader) return "leader";
  return each.member.learner ? "learner" : "follower";
}

std::string members_text(Context& context, const node::ClusterReport& report) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "MEMBER", "ADDRESS", "ROLE", "STATE", "VERSION", "TERM", "INDEX", "DATABASE", "IN USE"}};
  for (const node::MemberReport& each : report.members) {
    const bool up = each.member.healthy;
    const node::EtcdStatus& status = each.status;
    rows.push_back({each.member.name.empty() ? "(not started)" : each.member.name, fmt::format("{:x}", each.member.id),
                    each.member.address, role_of(report, each), up ? "healthy" : "away", up ? status.version : "-",
                    up ? std::to_string(status.term) : "-", up ? std::to_string(status.index) : "-",
                    up ? size_text(status.database_bytes) : "-", up ? size_text(status.database_bytes_in_use) : "-"});
  }
  return table_text(rows, context.terminal.color());
}

cluster::HealthFacts read_etcd_facts(EtcdAccess& access) {
  ClusterAccess& cluster = access.cluster;
  return access.context.loop.run(cluster::read_health_facts(cluster.aws(), cluster.values(),
                                                            cluster.bucket("cloudinit"), cluster::HealthDepth::kEtcd));
}

// The part of the cluster's verdict that is about etcd.
cluster::Verdict etcd_verdict(const cluster::HealthFacts& facts) {
  return cluster::judge_health(facts).about(
      {cluster::HealthArea::kEtcd, cluster::HealthArea::kNodes, cluster::HealthArea::kEtcdUpkeep});
}

int check_etcd(EtcdAccess& access, bool json) {
  if (!access.cluster.connect()) return 1;
  const cluster::Verdict verdict = etcd_verdict(read_etcd_facts(access));
  access.context.print(json ? json_text(nlohmann::ordered_json{{"health", verdict_json(verdict)}}, 2) + "\n"
                            : verdict_text(verdict, access.context.terminal.color()));
  return verdict.exit_code();
}

// Says why there is no report, such as that the nodes have only just started.
int explain_missing_report(EtcdAccess& access, const cluster::HealthFacts& facts, const std::string& error) {
  const cluster::Verdict verdict = etcd_verdict(facts);
  if (verdict.state() != cluster::HealthState::kCritical)
    return access.context.fail_action("Reading the state of etcd", error);
  const cluster::Problem& worst = verdict.problems[0];
  return access.context.fail(worst.summary, fmt::format("{} Run \"{}\".", worst.cause, worst.command));
}

int show(Context& context, const Arguments& arguments, bool members_only) {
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
  EtcdAccess access(context);
  if (check) return check_etcd(access, json);
  if (!access.open()) return 1;
  // The table and the verdict show the same report. Without a verdict, the report alone is read.
  std::optional<cluster::HealthFacts> facts;
  if (!json && !members_only) facts = read_etcd_facts(access);
  using Report = Result<node::ClusterReport, std::string>;
  const Report report = facts && facts->etcd ? Report(*facts->etcd) : context.loop.run(read_report(*access.store));
  if (!report.ok()) return explain_missing_report(access, facts ? *facts : read_etcd_facts(access), report.error());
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
  return show(context, arguments, false);
}
int members_subcommand(Context& context, const Arguments& arguments) {
  return show(context, arguments, true);
}

int backup_subcommand(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("etcd backup [options]", "Takes a snapshot now and prints its location.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  EtcdAccess access(context);
  if (!access.open()) return 1;
  const Doing doing(context, "Waiting for an etcd node to take the snapshot");
  wake_etcd_nodes(context, access.cluster);
  const Result<std::string, std::string> snapshot =
      context.loop.run(request_snapshot(context.loop, *access.store, context.random.uuid()));
  if (!snapshot.ok()) return access.context.fail_action("Taking a snapshot", snapshot.error());
  const std::string url = fmt::format("s3://{}/{}", access.cluster.bucket("cloudinit"), *snapshot);
  context.print(json ? json_text(nlohmann::json{{"snapshot", url}}, 2) + "\n" : url + "\n");
  return 0;
}

int snapshots_subcommand(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("etcd snapshots [options]", "Lists the snapshots, newest first.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  EtcdAccess access(context);
  if (!access.open()) return 1;
  Result<std::vector<std::string>, std::string> keys = context.loop.run(access.store->list_keys(node::kSnapshotPrefix));
  if (!keys.ok()) return access.context.fail_action("Listing snapshots", keys.error());
  std::sort(keys->begin(), keys->end(), std::greater<>());
  if (json) {
    context.print(json_text(nlohmann::json(*keys), 2) + "\n");
    return 0;
  }
  for (const std::string& key : *keys) context.print(key + "\n");
  if (keys->empty())
    context.print("No snapshots yet. The nodes take one every hour and before each change of etcd's members.\n");
  return 0;
}

// Puts the marker that asks for a restore in the place of the one that stands there.
Task<Status<std::string>> ask_for_restore(node::BucketStore& store, std::string snapshot, std::string request,
                                          Duration now) {
  const std::string key = node::kMarkerKey;
  const Result<std::optional<node::StoredObject>, std::string> object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  node::Marker marker;
  marker.kind = node::Marker::Kind::kRestore;
  marker.snapshot = std::move(snapshot);
  marker.restore = std::move(request);
  // Members take a restore for new only where this is more than they know of. The marker may be lost, broken or another
  // cluster's: the time is more than what any restore before had.
  marker.generation = static_cast<uint64_t>(whole_seconds(now));
  if (*object) {
    const Result<node::Marker, std::string> known = node::parse_marker((*object)->body);
    if (known.ok()) marker.generation = std::max(marker.generation, known->generation + 1);
  }
  const std::string text = to_text(marker);
  const std::string etag = *object ? (*object)->etag : "";
  Result<bool, std::string> written = false;
  if (*object) {
    written = co_await store.put_if_match(key, text, etag);
  } else {
    written = co_await store.put_if_absent(key, text);
  }
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written)
    co_return Failure{
        std::string("another process changed etcd's cluster record at the same time. Nothing was changed. Run the same "
                    "command again")};
  co_return Status<std::string>();
}

int restore_subcommand(Context& context, const Arguments& arguments) {
  bool auto_approve = false;
  Flags flags("etcd restore [options] [SNAPSHOT]",
              "Restores etcd from a snapshot, by default from the newest. Each node moves its data to a backup folder, "
              "the first node creates a new cluster from the snapshot, and the others join it. Everything written "
              "after the snapshot is lost.");
  flags.boolean("auto-approve", &auto_approve, "Don't ask for confirmation.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1)
    return context.fail("Too many command line arguments", "Usage: terrace etcd restore [options] [SNAPSHOT].");
  EtcdAccess access(context);
  if (!access.open() || !access.cluster.may_change()) return 1;
  Result<std::vector<std::string>, std::string> keys = context.loop.run(access.store->list_keys(node::kSnapshotPrefix));
  if (!keys.ok()) return access.context.fail_action("Listing snapshots", keys.error());
  if (keys->empty())
    return context.fail("There is no snapshot",
                        "No snapshots found under " + std::string(node::kSnapshotPrefix) + " in the bucket.");
  std::string snapshot = rest.empty() ? node::newest_snapshot(*keys, context.clock.wall()) : rest[0];
  if (snapshot.empty())
    return context.fail("No snapshot chosen",
                        "terrace cannot tell which snapshot is the newest, because no name contains a time in the "
                        "past. List them with \"terrace etcd snapshots\" and name the one to restore.");
  if (!snapshot.starts_with(node::kSnapshotPrefix)) snapshot = node::kSnapshotPrefix + snapshot;
  if (std::find(keys->begin(), keys->end(), snapshot) == keys->end())
    return context.fail("There is no snapshot " + snapshot, "To list the snapshots, run \"terrace etcd snapshots\".");
  const std::string question = fmt::format("Do you want to restore etcd from {}?", snapshot);
  if (!auto_approve &&
      !approve(context, question,
               "  Everything written to etcd after this snapshot will be lost. Only 'yes' will be accepted.", "yes"))
    return context.fail("Restore cancelled", "Nothing was changed.");
  const Status<std::string> asked =
      context.loop.run(ask_for_restore(*access.store, snapshot, context.random.uuid(), context.clock.wall()));
  if (!asked.ok()) return access.context.fail_action("Requesting the restore", asked.error());
  wake_etcd_nodes(context, access.cluster);
  context.print("Requested. The etcd nodes are now restoring " + snapshot +
                ". To see their progress, run \"terrace etcd status\".\n");
  return 0;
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

Task<Result<std::string, std::string>> request_snapshot(Loop& loop, node::BucketStore& store, std::string request) {
  const Result<node::ClusterReport, std::string> formed = co_await read_report(store);
  if (!formed.ok()) co_return Failure{formed.error()};
  const std::string key = node::kBackupRequestObject;
  const std::string text = node::backup_request(request);
  const Status<std::string> asked = co_await store.put(key, text);
  if (!asked.ok()) co_return Failure{asked.error()};
  const Duration end = loop.clock().monotonic() + kPatience;
  while (loop.clock().monotonic() < end) {
    co_await loop.sleep(kLook);
    const Result<node::ClusterReport, std::string> report = co_await read_report(store);
    if (!report.ok() || !report->backup || report->backup->request != request) continue;
    if (!report->backup->error.empty()) co_return Failure{report->backup->error};
    co_return report->backup->snapshot;
  }
  co_return Failure{
      std::string("no node has responded in two minutes: etcd may have no leader. The request is saved and ") +
      "runs when etcd has a leader"};
}

int etcd_command(Context& context, const Arguments& arguments) {
  return run_subcommand(
      context, "etcd",
      "This command has subcommands for the cluster's etcd. The nodes report its status through the cloudinit bucket.",
      kEtcdSubcommands, arguments);
}

}  // namespace terrace::cli
