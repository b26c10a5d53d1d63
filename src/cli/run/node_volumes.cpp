#include "cli/run/node_volumes.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_fields.h"
#include "cli/run/stored_apps.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::cli {

namespace {

constexpr size_t kMaxNodesListed = 20;

// An older agent does not report where volumes are, so each may be on any node that runs tasks.
std::optional<node::NodeVolumes> possible_volumes(StoredApps& stored, const node::AppsReport& report) {
  const std::optional<std::vector<RunningVersion>> versions = stored.running_versions(report);
  if (!versions) return std::nullopt;
  node::NodeVolumes volumes;
  for (const RunningVersion& each : *versions) {
    for (const nlohmann::json& service : object_at(each.composition.document, "services")) {
      for (const std::string& name : node::data_mounts_in(each.app, each.composition.document, service)) {
        for (const std::string& instance : report.instances) volumes[instance].insert("perhaps " + name);
      }
    }
  }
  return volumes;
}

}  // namespace

std::optional<node::NodeVolumes> volumes_on(Context& context, ClusterAccess& access,
                                            const std::vector<cluster::Node>& nodes) {
  if (nodes.empty()) return node::NodeVolumes();
  StoredApps stored(context, access, "which nodes have volumes");
  std::optional<node::AppsReport> report;
  std::optional<node::RepairRecord> repairs;
  if (!stored.read(node::kAppsStatus, node::parse_apps_report, &report) ||
      !stored.read(node::kRepairsObject, node::parse_repair_record, &repairs))
    return std::nullopt;
  std::optional<node::NodeVolumes> volumes = node::NodeVolumes();
  if (report) volumes = report->volumes ? report->volumes : possible_volumes(stored, *report);
  if (!volumes) return std::nullopt;
  if (repairs) {
    for (auto& [instance, names] : repairs->volumes) (*volumes)[instance].merge(names);
  }
  node::NodeVolumes found;
  for (const cluster::Node& node : nodes) {
    if (volumes->contains(node.id) && !node.lifecycle.starts_with("Terminat")) found[node.id] = volumes->at(node.id);
  }
  return found;
}

std::string volume_lines(const node::NodeVolumes& volumes) {
  std::string text;
  size_t listed = 0;
  for (const auto& [instance, names] : volumes) {
    if (listed++ == kMaxNodesListed)
      return text + fmt::format("  and {} more nodes\n", volumes.size() - kMaxNodesListed);
    text += visible(fmt::format("  {} has {}\n", instance, fmt::join(names, ", ")));
  }
  return text;
}

}  // namespace terrace::cli
