#include "cluster/edits/node_volumes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include "base/age.h"
#include "base/json_fields.h"
#include "cluster/running_versions.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::cluster {

namespace {

constexpr size_t kMaxNodesListed = 20;

// An older agent does not report where volumes are, nor does one without its ledger. Each may then be on any node that
// runs tasks.
Result<NodeVolumes> possible_volumes(const Cluster& cluster, const AppsReport& report) {
  NodeVolumes volumes;
  const std::vector<RunningVersion> versions = TRY(running_versions(cluster, report));
  for (const RunningVersion& each : versions) {
    for (const nlohmann::json& service : object_at(each.composition.document, "services")) {
      for (const std::string& name : node::data_mounts_in(each.app, each.composition.document, service)) {
        for (const std::string& instance : report.instances) volumes[instance].insert("perhaps " + name);
      }
    }
  }
  return volumes;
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
  // The ledger also knows the volumes whose tasks don't run, and outlives a deleted report.
  if (!report || !report->volumes) {
    const std::optional<VolumeLedger> ledger = TRY(read_for_guard(cluster, kVolumeLedger, question));
    for (auto& [instance, names] : node::volumes_by_instance(ledger.value_or(VolumeLedger()), {}))
      volumes[instance].merge(names);
  }
  for (auto& [instance, names] : repairs.value_or(RepairRecord()).volumes) volumes[instance].merge(names);
  if (report && report->data) {
    for (const auto& [instance, names] : report->data->obsolete)
      std::erase_if(volumes[instance],
                    [&, &obsolete = names](const std::string& name) { return obsolete.contains(name); });
  }
  NodeVolumes found;
  for (const Node& node : nodes) {
    if (!volumes[node.id].empty() && !node.lifecycle.starts_with("Terminat")) found[node.id] = volumes.at(node.id);
  }
  return found;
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
