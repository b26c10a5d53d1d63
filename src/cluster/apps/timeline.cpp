#include "cluster/apps/timeline.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "cluster/activities.h"
#include "node/health/health_restore.h"

namespace terrace::cluster {

namespace {

class TimelineReader {
 public:
  explicit TimelineReader(const Cluster& cluster) : cluster_(cluster) {}

  Timeline run() {
    add(read(kOperationLog).value_or(OperationLog()).events);
    add(read(kNodeLog).value_or(NodeLog()).events);
    add_running_command();
    add_applications();
    add_repairs();
    add_disks();
    add_restores();
    if (const std::optional<UpdateHold> hold = read(kUpdateRequest).value_or(UpdateRequest()).hold)
      add({{hold->time_s, "reboot", "", "Updates are held. " + hold->why, "", {hold->who}}});
    add_scaling();
    std::ranges::stable_sort(timeline_.events, {}, &ClusterEvent::time);
    return std::move(timeline_);
  }

 private:
  template <typename T>
  std::optional<T> read(const Record<T>& record) {
    Result<Stored<T>> stored = unless_no_bucket(cluster_.read(record));
    if (stored.ok()) return std::move(stored->value);
    timeline_.errors.push_back(stored.error());
    return std::nullopt;
  }

  void add(const std::vector<ClusterEvent>& events) {
    timeline_.events.insert(timeline_.events.end(), events.begin(), events.end());
  }

  void add_running_command() {
    if (const std::optional<ClusterLease> lease = read(kClusterLease))
      add({{whole_seconds(aws::parse_timestamp(lease->renewed).value_or(Duration{0})),
            "command",
            "",
            "terrace " + lease->command + " holds the cluster's lock.",
            outcome::kRunning,
            {lease->who}}});
  }

  void add_applications() {
    const AppHistory history = read(kAppHistory).value_or(AppHistory());
    for (const HistoryEntry& each : history.entries) {
      const std::string text = subject_of(each) + (each.why.empty() ? "" : " (" + each.why + ")");
      add({{each.change.time, each.change.action, each.app, text, each.outcome, each.change.origin}});
    }
  }

  void add_repairs() {
    const RepairRecord repairs = read(kRepairs).value_or(RepairRecord());
    for (const NodeReplacement& each : repairs.replacements) {
      const char* result = each.state == NodeReplacement::State::kPending ? outcome::kRunning
                           : each.state == NodeReplacement::State::kDone  ? outcome::kSucceeded
                                                                          : outcome::kFailed;
      add({{each.time_s, "repair", each.instance, each.reason, result}});
    }
    for (const auto& [instance, pause] : repairs.pauses)
      add({{pause.time_s, "repair", instance, "Auto-repair is paused. " + pause.why, "", {pause.who}}});
  }

  void add_restores() {
    const EtcdRecovery recovery = read(kEtcdRecovery).value_or(EtcdRecovery());
    const bool are_settled = std::ranges::all_of(recovery.restores, &AutomaticRestore::is_confirmed);
    const std::optional<Marker> marker = are_settled ? std::nullopt : read(kMarker);
    for (const AutomaticRestore& each : recovery.restores) {
      if (each.has_happened(marker))
        add({{each.time, "repair", each.instance, node::restore_text(each), outcome::kSucceeded}});
    }
  }

  void add_disks() {
    const DiskBook book = read(kDiskBook).value_or(DiskBook());
    for (const DiskEvent& each : book.events) {
      const char* result = each.kind == "failed" || each.kind == "lost" ? outcome::kFailed
                           : each.kind == "arrived"                     ? outcome::kSucceeded
                                                                        : "";
      add({{each.time, "disk", each.instance.empty() ? each.volume : each.instance, each.text, result}});
    }
  }

  void add_scaling() {
    const Result<std::vector<Group>> groups =
        cluster_.call("Reading the cluster's node groups", read_groups(cluster_.aws(), cluster_.values.name));
    if (!groups.ok()) return timeline_.errors.push_back(groups.error());
    for (const Group& group : *groups) {
      const Result<std::vector<ScalingActivity>> activities =
          cluster_.call("Reading the launches of " + group.name, read_activities(cluster_.aws(), group.name));
      if (!activities.ok()) return timeline_.errors.push_back(activities.error());
      for (const ScalingActivity& each : *activities) {
        const char* result = each.status == "Successful"                             ? outcome::kSucceeded
                             : each.status == "Failed" || each.status == "Cancelled" ? outcome::kFailed
                                                                                     : outcome::kRunning;
        const std::string text = each.description + (each.message.empty() ? "" : " (" + each.message + ")");
        add({{each.started_s, "node", group.role, text, result}});
      }
    }
  }

  const Cluster& cluster_;
  Timeline timeline_;
};

}  // namespace

Result<std::vector<HistoryEntry>> read_history(Apps& apps, const std::string& app) {
  const AppsReport report = TRY(apps.report());
  Stored<AppHistory> stored = TRY(apps.run("Reading the history", kAppHistory.read(apps.store())));
  std::vector<HistoryEntry> entries = std::move(stored.value).value_or(AppHistory()).entries;
  std::erase_if(entries, [&](const HistoryEntry& each) { return each.app != app; });
  if (entries.empty()) TRY(apps.report_of(report, app));
  return entries;
}

std::string subject_of(const HistoryEntry& entry) {
  if (!entry.change.detail.empty() || entry.version.empty()) return entry.change.detail;
  return "version " + entry.version +
         (entry.images.empty() ? "" : ": " + joined({entry.images.begin(), entry.images.end()}));
}

Timeline read_timeline(const Cluster& cluster) {
  return TimelineReader(cluster).run();
}

}  // namespace terrace::cluster
