#include "cluster/apps/data/disk_recovery.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "cluster/kept_disks.h"
#include "cluster/nodes/roll_effects.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

constexpr int64_t kRecoveryTakenWithin_s = int64_t{10} * 60;  // see DiskRequests

Result<std::vector<Group>> groups_for_recovery(const Cluster& cluster) {
  return cluster.call("Reading the cluster's node groups", read_groups(cluster.aws(), cluster.values.name));
}

// Only the swarm leader can recover a disk, and it runs on an etcd node.
Status<> require_swarm_leader(const Apps& apps) {
  const std::optional<AppsReport> report = TRY(read_for_guard(apps.cluster, kAppsReport, "who leads the swarm"));
  if (report && apps.is_recent(*report)) return {};
  const std::vector<Group> groups = TRY(groups_for_recovery(apps.cluster));
  const auto etcd = std::ranges::find(groups, "etcd", &Group::role);
  const bool is_alone = etcd != groups.end() && etcd->desired == 1;
  return refuse(
      "The swarm has no leader that could recover the disk",
      fmt::format("{} Nothing was changed. Bring etcd back first: \"terrace status\" says how. Then run this "
                  "command again.",
                  is_alone ? "The only etcd node is down too, or does not report." : "The etcd nodes do not report."));
}

Result<KeptDisk> disk_to_recover(const DiskBook& book, const std::string& instance) {
  if (const KeptDisk* disk = book.disk_of(Place(instance))) return *disk;
  return refuse(fmt::format("{} has no kept disk", instance),
                "Its disk may have reached another node. Nothing was changed. To list the volumes with their nodes and "
                "disks, run \"terrace apps volumes\".");
}

Result<std::optional<DiskRequest>> running_recovery(const Cluster& cluster, const DiskBook& book,
                                                    const std::string& instance) {
  std::optional<DiskRequest> running;
  const DiskRequests all = TRY(cluster.read(kDiskRequests)).value.value_or(DiskRequests());
  for (const DiskRequest& each : all.requests) {
    if (each.kind != DiskRequest::kRecover || each.instance != instance) continue;
    const std::optional<DiskOutcome> outcome = disk_outcome(book, each.id);
    if (outcome ? !outcome->has_ended : whole_seconds(cluster.aws_time()) - each.time < kRecoveryTakenWithin_s)
      running = each;
  }
  return running;
}

Result<std::string> recovery_loss(const Cluster& cluster, const KeptDisk& disk, bool has_snapshot) {
  const std::optional<VolumeLedger> ledger = TRY(read_for_guard(cluster, kVolumeLedger, "which volumes the disk has"));
  std::set<std::string> names;
  for (const VolumeCopy& each : ledger.value_or(VolumeLedger()).copies) {
    if (each.place == disk.place && !each.is_leftover()) names.insert(each.name);
  }
  std::string text = fmt::format("This gives up the disk {} in {}, and terminates {} if it still exists.\n",
                                 disk.volume, disk.zone, disk.place.name);
  if (!names.empty()) text += fmt::format("  {} has {}\n", disk.place.name, fmt::join(names, ", "));
  if (has_snapshot) {
    text += fmt::format("The volumes continue from the snapshot {}. All writes since {} ({} ago) are lost.\n",
                        disk.snapshot.id, aws::iso8601(std::chrono::seconds(disk.snapshot.time)),
                        age_text(disk.snapshot.time, whole_seconds(cluster.aws_time())));
    std::erase_if(names, [&](const std::string& each) { return is_on_disk(disk, each); });
    if (!names.empty()) text += fmt::format("These are on another disk, and are lost: {}\n", fmt::join(names, ", "));
  } else {
    text += fmt::format(
        "{}All data of its volumes is lost. Their tasks then wait for \"terrace apps restore\" or \"terrace apps "
        "volumes create\".\n",
        disk.snapshot.id.empty() ? "The disk has no complete snapshot. " : "");
  }
  if (disk.is_away() && !disk.needs_operator) {
    text += "The disk is on its way to another node. Waiting for it loses nothing.\n";
  } else if (disk.state == DiskState::kKept) {
    text +=
        fmt::format("If only the node has failed, \"terrace autorepair replace {}\" keeps the disk with all writes.\n",
                    disk.place.name);
  }
  if (!disk.why.empty()) text += disk.why + "\n";
  return text;
}

Result<DiskRequest> begin_recovery(const Apps& apps, const DiskBook& book, const RecoveryOptions& options) {
  const Cluster& cluster = apps.cluster;
  KeptDisk disk = TRY(disk_to_recover(book, options.instance));
  TRY(require_swarm_leader(apps));
  const bool has_snapshot = !options.skips_snapshot && !disk.snapshot.id.empty();
  const std::string loss = TRY(recovery_loss(cluster, disk, has_snapshot));
  TRY(options.consent.allow(
      cluster.values, {.summary = fmt::format("Giving up the disk of {} needs -allow-data-loss", options.instance),
                       .cause = loss,
                       .is_always_protected = true}));
  apps.reporter.caution(loss.substr(0, loss.size() - 1));
  TRY(options.consent.ask(
      apps.reporter, {"Recovery", fmt::format("Do you really want to give up the disk of {}?", options.instance), "",
                      cluster.values.name}));
  // The question may have been open for long. The disk may have arrived, or have a newer snapshot.
  const DiskBook latest = TRY(read_disk_book(cluster));
  disk = TRY(disk_to_recover(latest, options.instance));
  if (has_snapshot && disk.snapshot.id.empty())
    return refuse("The disk's snapshot is gone", "Nothing was changed. Run the same command again.");
  TRY(require_swarm_leader(apps));
  DiskRequest request{.id = "",
                      .kind = DiskRequest::kRecover,
                      .instance = options.instance,
                      .snapshot = options.skips_snapshot ? "" : disk.snapshot.id};
  request.id = TRY(send_disk_request(cluster, apps.reporter, request));
  return request;
}

Status<> terminate_for_recovery(const Apps& apps, const std::string& instance) {
  for (const Group& group : TRY(groups_for_recovery(apps.cluster))) {
    const auto node = std::ranges::find(group.nodes, instance, &Node::id);
    if (node == group.nodes.end() || node->lifecycle.starts_with("Terminat")) continue;
    TRY(terminate_node(apps.cluster, instance, false));
    apps.reporter.say(instance + " is terminating, and its group launches a new node.");
  }
  return {};
}

}  // namespace

Result<DiskRequest> request_recovery(const Apps& apps, const RecoveryOptions& options) {
  const DiskBook book = TRY(read_disk_book(apps.cluster));
  std::optional<DiskRequest> request = TRY(running_recovery(apps.cluster, book, options.instance));
  if (request && options.skips_snapshot && !request->snapshot.empty()) request.reset();
  if (request) {
    apps.reporter.say(fmt::format("The disk of {} is already being given up.", options.instance));
  } else {
    request = TRY(begin_recovery(apps, book, options));
  }
  const Status<> terminated = terminate_for_recovery(apps, options.instance);
  if (terminated.ok()) return *request;
  return fail_with(Error::kTimeout, terminated.error().message,
                   terminated.error().detail + "\n\nThe operation is stored. To continue, run the same command again.");
}

Status<> await_recovery(const Apps& apps, const DiskRequest& request, Duration timeout) {
  WaitOptions options{.max_interval = std::chrono::seconds(5), .timeout = timeout};
  const std::string continues = "The recovery continues in the cluster. To follow it, run the same command again.";
  return await_leader(apps.cluster, apps.reporter, options, continues, [&]() -> Result<Poll> {
    const DiskBook book = TRY(apps.cluster.read(kDiskBook)).value.value_or(DiskBook());
    const std::optional<DiskOutcome> outcome = disk_outcome(book, request.id);
    if (outcome && outcome->has_ended) {
      if (outcome->error.empty()) return Poll::kDone;
      return refuse("Failed to recover the disk of " + request.instance, outcome->error);
    }
    const KeptDisk* disk = book.disk_of(Place(request.instance));
    std::string doing = "The swarm leader has not taken the operation yet.";
    if (outcome) doing = disk == nullptr ? "The disk is arriving." : "The disk is " + disk_state_text(*disk) + ".";
    if (outcome && disk != nullptr && !disk->why.empty()) doing += " " + disk->why;
    apps.reporter.progress(doing);
    options.timed_out = {Error::kTimeout, "The recovery has not ended yet", doing};
    return Poll::kWaiting;
  });
}

}  // namespace terrace::cluster
