#include "cluster/edits/node_volumes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include "app/volumes/users.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

constexpr size_t kMaxNodesListed = 20;

// A leader without its ledger does not report where volumes are. Each may then be on any node that runs tasks.
Result<NodeVolumes> possible_volumes(const Cluster& cluster, const AppsReport& report) {
  NodeVolumes volumes;
  const std::vector<RunningVersion> versions = TRY(running_versions(cluster, report));
  for (const RunningVersion& each : versions) {
    for (const auto& [service_name, service] : app::read_services(each.composition)) {
      for (const std::string& name : app::mounts_in(each.app, each.composition, service).volumes) {
        for (const std::string& instance : report.instances) volumes[instance].insert("perhaps " + name);
      }
    }
  }
  return volumes;
}

// The ledger has a volume before any report, and outlives a deleted one.
void complete(NodeVolumes& volumes, const std::optional<AppsReport>& report,
              const std::optional<VolumeLedger>& ledger) {
  if (report && report->data) {
    for (const auto& each : report->data->obsolete)
      std::erase_if(volumes[each.first], [&](const std::string& name) { return each.second.contains(name); });
  }
  for (auto& [instance, names] : ledger.value_or(VolumeLedger()).guarded()) volumes[instance].merge(names);
}

}  // namespace

Result<NodeVolumes> volumes_on(const Cluster& cluster, const std::vector<Node>& nodes) {
  if (nodes.empty()) return NodeVolumes();
  const std::string question = "which nodes have volumes";
  const std::optional<AppsReport> report = TRY(read_for_guard(cluster, kAppsReport, question));
  const std::optional<RepairRecord> repairs = TRY(read_for_guard(cluster, kRepairs, question));
  NodeVolumes volumes;
  if (report && report->volumes) volumes = *report->volumes;
  if (report && !report->volumes) volumes = TRY(possible_volumes(cluster, *report));
  for (auto& [instance, names] : repairs.value_or(RepairRecord()).volumes) volumes[instance].merge(names);
  complete(volumes, report, TRY(read_for_guard(cluster, kVolumeLedger, question)));
  NodeVolumes found;
  for (const Node& node : nodes) {
    if (!volumes[node.id].empty() && !node.lifecycle.starts_with("Terminat")) found[node.id] = volumes.at(node.id);
  }
  return found;
}

Task<Result<NodeVolumes>> read_latest_volumes(DurableStore& store) {
  const std::string action = "Reading which nodes have volumes";
  const Result<Stored<AppsReport>> report = unless_no_bucket(co_await kAppsReport.read(store));
  if (!report.ok()) co_return Failure{action_failed(action, report.error())};
  const Result<Stored<VolumeLedger>> ledger = unless_no_bucket(co_await kVolumeLedger.read(store));
  if (!ledger.ok()) co_return Failure{action_failed(action, ledger.error())};
  NodeVolumes volumes = report->value.value_or(AppsReport()).volumes.value_or(NodeVolumes());
  complete(volumes, report->value, ledger->value);
  co_return volumes;
}

NodeVolumes failed_moves(const NodeVolumes& moved, const std::optional<AppsReport>& report) {
  NodeVolumes failed;
  if (!report || !report->data) return failed;
  // An ended move names the node that it was to clear. A move of one volume clears none.
  for (const VolumeReport& each : report->data->volumes) {
    bool has_failed = false;
    for (const DataJobReport& job : report->data->jobs) {
      if (job.kind == DataJobKind::kMove && job.app == each.app && job.instances.contains(each.instance))
        has_failed = job.state == DataJobState::kFailed;
    }
    if (has_failed && lists(moved, each.instance, each.name)) failed[each.instance].insert(each.name);
  }
  return failed;
}

NodeVolumes take_movable(NodeVolumes& volumes, const std::optional<AppsReport>& report) {
  NodeVolumes movable;
  if (!report || !report->data) return movable;
  for (const VolumeReport& each : report->data->volumes) {
    const auto own = volumes.find(each.instance);
    if (!each.is_movable || own == volumes.end() || own->second.erase(each.name) == 0) continue;
    movable[each.instance].insert(each.name);
    if (own->second.empty()) volumes.erase(own);
  }
  return movable;
}

std::string backup_lines(const NodeVolumes& volumes, const std::optional<AppsReport>& report, int64_t now) {
  const DataReport data = report.value_or(AppsReport()).data.value_or(DataReport());
  std::string text;
  for (const auto& each : volumes) {
    for (const std::string& name : each.second) {
      const auto copy = std::ranges::find_if(
          data.volumes, [&](const VolumeReport& one) { return one.instance == each.first && one.name == name; });
      if (copy == data.volumes.end() || copy->backed_up == 0) {
        text += fmt::format("  No backup of {} is known.\n", name);
      } else {
        text += fmt::format("  The last backup of {} is {} old.\n", name, age_text(copy->backed_up, now));
      }
    }
  }
  return text;
}

std::string volume_lines(const NodeVolumes& volumes) {
  std::string text;
  size_t listed = 0;
  for (const auto& [instance, names] : volumes) {
    if (listed++ == kMaxNodesListed)
      return text + fmt::format("  and {}\n", count_text(volumes.size() - kMaxNodesListed, "more node"));
    text += fmt::format("  {} has {}\n", instance, fmt::join(names, ", "));
  }
  return text;
}

}  // namespace terrace::cluster
