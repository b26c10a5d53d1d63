#include "cluster/nodes/updates.h"

#include <fmt/format.h>

#include "base/age.h"
#include "cluster/leader_requests.h"
#include "cluster/may_change.h"
#include "cluster/wait.h"
#include "node/health/health_nodes.h"

namespace terrace::cluster {

namespace {

Status<> require_nodes(Directory& directory) {
  if (TRY(directory.groups("etcd")).empty()) return Failure{no_nodes(directory, "etcd")};
  return {};
}

// Stores the request, and returns the first report that has it.
Result<UpdateReport> request_update(Directory& directory, const UpdateRequest& request, Duration timeout) {
  const Cluster& cluster = directory.cluster();
  const std::string unconfirmed = request.hold ? "The hold is not confirmed" : "The resumption is not confirmed";
  TRY(send_request(cluster, directory.reporter, Leader::kEtcd, [&] { return cluster.write(kUpdateRequest, request); }));
  const std::string stored = "The operation is stored, and takes effect when a leader of etcd reads it.";
  const WaitOptions wait{
      .timeout = timeout,
      .timed_out = {Error::kTimeout, unconfirmed,
                    "No leader of etcd has read it within " + elapsed_text(timeout) + ". Run \"terrace status\"."}};
  std::optional<UpdateReport> report;
  directory.reporter.progress("Waiting for the leader of etcd");
  const Status<> waited = await_leader(cluster, directory.reporter, wait, stored, [&]() -> Result<Poll> {
    const std::optional<ClusterReport> etcd = TRY(cluster.read(kEtcdReport, IfDamaged::kNoValue)).value;
    report = etcd ? etcd->updates : std::nullopt;
    if (report && report->request == request.id) return Poll::kDone;
    if (TRY(cluster.read(kUpdateRequest)).value.value_or(UpdateRequest()).id != request.id)
      return fail_with(Error::kConflict, "Another operator has held or resumed the updates meanwhile",
                       "The later operation counts. Run \"terrace updates status\".");
    return Poll::kWaiting;
  });
  directory.reporter.progress("");
  TRY(waited);
  return *report;
}

}  // namespace

Result<HealthFacts> read_updates(Directory& directory) {
  TRY(directory.connect());
  std::vector<Group> groups = TRY(directory.groups());
  if (groups.empty()) return Failure{no_nodes(directory, "")};
  HealthFacts facts = TRY(directory.until_signal(
      read_node_reports(directory.aws(), directory.values(), directory.bucket("cloudinit"), std::move(groups))));
  for (const Unreadable& each : facts.unreadable) {
    if (each.part != Unreadable::Part::kSwarm) return refuse("Cannot read the nodes' reports", each.why);
  }
  if (!facts.etcd || !facts.etcd->updates || !has_recent_etcd_report(facts))
    return refuse("The state of the updates is unknown", "etcd has no recent report of it. Run \"terrace status\".");
  return facts;
}

Status<> hold_updates(Directory& directory, const std::string& why, Duration timeout) {
  TRY(may_change(directory));
  TRY(require_nodes(directory));
  const Cluster& cluster = directory.cluster();
  const UpdateRequest request{cluster.random.uuid(), UpdateHold{cluster.who, why, whole_seconds(cluster.aws_time())}};
  const UpdateReport report = TRY(request_update(directory, request, timeout));
  std::string text = "Updates are held: no node begins a reboot until you run \"terrace updates resume\".";
  if (!report.rebooting.empty())
    text +=
        "\nThese nodes may already be rebooting: " + node::some_of({report.rebooting.begin(), report.rebooting.end()});
  directory.reporter.event({{"held", true}, {"rebooting", report.rebooting}}, text);
  return {};
}

Status<> resume_updates(Directory& directory, Duration timeout) {
  TRY(may_change(directory));
  TRY(require_nodes(directory));
  const Cluster& cluster = directory.cluster();
  const ClusterReport before = TRY(cluster.read(kEtcdReport, IfDamaged::kNoValue)).value.value_or(ClusterReport());
  UpdateRequest request{cluster.random.uuid()};
  std::vector<std::string> dismissed;
  std::set<std::string> skipped;
  for (const FailedUpdate& each : before.updates.value_or(UpdateReport()).failed) {
    request.dismissed.insert(each.id);
    dismissed.push_back(each.instance);
    if (!each.update.empty() && each.update != kUnknownRelease) skipped.insert(each.update);
  }
  const UpdateReport report = TRY(request_update(directory, request, timeout));
  if (!report.failed.empty())
    return refuse("Updates have stopped again",
                  report.failed.front().instance + " has failed meanwhile. Run \"terrace updates status\".");
  std::string text = "Updates are resumed.";
  if (before.updates && before.updates->hold)
    text += " Nodes take the newest release. Until another is published, that is the one that was held.";
  if (!dismissed.empty()) text += " These nodes no longer count as failed: " + node::some_of(dismissed);
  nlohmann::ordered_json event{{"held", false}, {"dismissed", dismissed}};
  if (!skipped.empty()) {
    text += "\nThe other nodes skip these releases: " + node::some_of({skipped.begin(), skipped.end()});
    event["skipped"] = skipped;
  }
  directory.reporter.event(event, text);
  return {};
}

}  // namespace terrace::cluster
