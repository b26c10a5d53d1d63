#include "cluster/etcd/backups.h"

#include <fmt/format.h>
#include <algorithm>
#include <nlohmann/json.hpp>
#include "base/age.h"
#include "cluster/cluster_lock.h"
#include "cluster/leader_requests.h"
#include "cluster/wait.h"
#include "cluster/wake_nodes.h"
#include "node/etcd/snapshots.h"

namespace terrace::cluster {

namespace {

constexpr Duration kSnapshotTimeout = std::chrono::minutes(2);

Result<std::string> choose_snapshot(const Cluster& cluster, const std::optional<std::string>& wanted) {
  const std::vector<std::string> keys = TRY(list_snapshots(cluster));
  if (keys.empty())
    return fail_with(Error::kNotFound, "There is no snapshot",
                     fmt::format("No snapshots found under {} in the bucket.", node::kSnapshotPrefix));
  std::string snapshot = wanted.value_or(node::newest_snapshot(keys, cluster.loop.clock().wall()));
  if (snapshot.empty())
    return fail_with(Error::kNotFound, "No snapshot chosen",
                     "terrace cannot tell which snapshot is the newest, because no name contains a time in the past. "
                     "List them with \"terrace etcd snapshots\" and name the one to restore.");
  if (!snapshot.starts_with(node::kSnapshotPrefix)) snapshot = node::kSnapshotPrefix + snapshot;
  if (std::ranges::count(keys, snapshot) > 0) return snapshot;
  return fail_with(Error::kNotFound, "There is no snapshot " + snapshot,
                   "To list the snapshots, run \"terrace etcd snapshots\".");
}

// The members put their data aside before they read the snapshot, so a damaged one would leave no etcd at all.
Status<> check_snapshot(const Cluster& cluster, Reporter& reporter, const std::string& snapshot) {
  if (cluster.backend == nullptr) return {};
  reporter.progress("Checking the snapshot");
  node::SnapshotCheck check;
  aws::CallOptions options;
  options.max_attempts = 1;  // a second one would repeat the first bytes
  options.on_body = [&check](std::string_view bytes) { check.read(bytes); };
  const nlohmann::json object = {{"Bucket", cluster.bucket_name}, {"Key", snapshot}};
  const Result<nlohmann::json> read =
      cluster.call("Reading the snapshot", cluster.aws().client().call("s3", "GetObject", object, std::move(options)));
  reporter.progress("");
  if (!read.ok()) return Failure{read.error()};
  if (check.is_whole()) return {};
  return refuse("The snapshot is damaged",
                fmt::format("{} does not end with the checksum that etcd gives a snapshot. Nothing was changed. Name "
                            "another one from \"terrace etcd snapshots\".",
                            cluster.url_of(snapshot)));
}

// Replaces the marker by one that asks for a restore.
Status<> request_restore(const Cluster& cluster, const std::string& snapshot) {
  const Stored<Marker> before = TRY(cluster.read(kMarker, IfDamaged::kNoValue));
  Marker marker;
  marker.kind = Marker::Kind::kRestore;
  marker.snapshot = snapshot;
  marker.restore = cluster.random.uuid();
  // Members take a restore for new only if this is more than they know of. The marker may be lost, damaged or another
  // cluster's, so the time stands in for it.
  marker.generation = static_cast<uint64_t>(whole_seconds(cluster.loop.clock().wall()));
  if (before.value) marker.generation = std::max(marker.generation, before.value->generation + 1);
  const Status<> written = cluster.loop.run(kMarker.update(*cluster.bucket, before.object, marker));
  if (written.ok()) return {};
  // If only the response was lost, the nodes are restoring, or have even finished.
  const Result<Stored<Marker>> after = cluster.read(kMarker, IfDamaged::kNoValue);
  const std::optional<Marker> found = after.ok() ? after->value : std::nullopt;
  if (found && found->restore == marker.restore) return {};
  const bool is_unchanged = after.ok() && after->object.etag == before.object.etag;
  Error error = action_failed("Requesting the restore", written.error());
  error.detail += is_unchanged && written.error().code != Error::kConflict
                      ? "\n\nNothing was changed. Run the same command again."
                      : "\n\nA restore may be running. Check that with \"terrace etcd status\" before you try again.";
  return Failure{error};
}

}  // namespace

Result<ClusterReport> read_etcd_report(const Cluster& cluster) {
  const std::string action = "Reading the state of etcd";
  Stored<ClusterReport> report = TRY(in_step(action, cluster.loop.run(kEtcdReport.read(*cluster.bucket))));
  if (report.value) return std::move(*report.value);
  return fail_with(Error::kNotFound, action + " failed",
                   "The etcd nodes have not reported yet, so no cluster has formed. To see their logs, run "
                   "\"terrace ssh etcd journalctl -u terraced\".");
}

Result<std::string> take_snapshot(const Cluster& cluster, Reporter& reporter) {
  const std::string action = "Taking a snapshot";
  reporter.progress("Waiting for an etcd node to take the snapshot");
  if (Result<ClusterReport> formed = read_etcd_report(cluster); !formed.ok())
    return fail_with(formed.error().code, action + " failed", formed.error().detail);
  const BackupRequest request{cluster.random.uuid()};
  TRY(send_request(cluster, reporter, Leader::kEtcd, [&] { return cluster.write(kBackupRequest, request); }));
  std::optional<BackupAnswer> answer;
  const WaitOptions wait{
      .timeout = kSnapshotTimeout,
      .timed_out = {Error::kTimeout, action + " failed",
                    "No node has responded in two minutes: etcd may have no leader. The operation is saved and runs "
                    "when etcd has a leader."}};
  TRY(wait_until(cluster.loop, reporter, wait, [&]() -> Result<Poll> {
    const Result<ClusterReport> report = read_etcd_report(cluster);
    if (report.ok()) answer = report->backup;
    return answer && answer->request == request.id ? Poll::kDone : Poll::kWaiting;
  }));
  if (!answer->error.empty()) return Failure{action_failed(action, answer->error)};
  return cluster.url_of(answer->snapshot);
}

Result<std::vector<std::string>> list_snapshots(const Cluster& cluster) {
  std::vector<std::string> keys =
      TRY(in_step("Listing snapshots", cluster.loop.run(cluster.bucket->list_keys(node::kSnapshotPrefix))));
  std::ranges::sort(keys, std::greater<>());
  return keys;
}

Status<> restore_etcd(const Cluster& cluster, Reporter& reporter, const EtcdRestoreOptions& options) {
  const std::string snapshot = TRY(choose_snapshot(cluster, options.snapshot));
  TRY(check_snapshot(cluster, reporter, snapshot));
  ClusterLock lock(cluster, reporter);
  TRY(lock.acquire("etcd restore"));
  TRY(options.consent.ask(lock, {"Restore", fmt::format("Do you want to restore etcd from {}?", snapshot),
                                 "Everything written to etcd after this snapshot will be lost."}));
  // The question may have been open for long, and the leader deletes old snapshots.
  if (!options.consent.auto_approve) TRY(choose_snapshot(cluster, snapshot));
  TRY(reporter.check_interrupt());
  TRY(request_restore(cluster, snapshot));
  wake_etcd_nodes(cluster);
  reporter.say("Requested. The etcd nodes are now restoring " + snapshot +
               ". To see their progress, run \"terrace etcd status\".");
  return {};
}

}  // namespace terrace::cluster
