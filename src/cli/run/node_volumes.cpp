#include "cli/run/node_volumes.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "aws/objects.h"
#include "base/json_fields.h"
#include "node/apps/deployment.h"
#include "node/apps/report.h"

namespace terrace::cli {

namespace {

constexpr size_t kMaxNodesListed = 20;

// Returns an empty text for a missing object. Prints the error and returns nullopt if it cannot be read.
std::optional<std::string> object_text(Context& context, ClusterAccess& access, const std::string& key) {
  const auto object = context.loop.run(aws::read_object(access.aws(), access.bucket("cloudinit"), key));
  if (object) return object->has_value() ? (*object)->body : "";
  access.refuse("Reading which nodes have volumes", object.error());
  return std::nullopt;
}

// An older agent does not report where volumes are, so each may be on any node that runs tasks.
std::optional<node::NodeVolumes> possible_volumes(Context& context, ClusterAccess& access,
                                                  const node::AppsReport& report) {
  const node::Variables variables =
      node::platform_variables(access.values().name, access.account(), access.values().region);
  node::NodeVolumes volumes;
  for (const node::AppReport& app : report.applications) {
    const std::optional<std::string> text = object_text(context, access, node::version_key(app.name, app.version));
    if (!text) return std::nullopt;
    const Result<node::AppVersion, std::string> version = node::parse_app_version(*text);
    if (!version.ok()) continue;
    const Result<node::Composition, node::AppProblem> read =
        node::read_composition(app.name, version->files, variables);
    if (!read.ok()) continue;
    for (const nlohmann::json& service : object_at(read->document, "services")) {
      for (const std::string& name : node::data_mounts_in(app.name, read->document, service)) {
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
  const std::optional<std::string> status = object_text(context, access, node::kAppsStatus);
  if (!status) return std::nullopt;
  const Result<node::AppsReport, std::string> report = node::parse_apps_report(*status);
  std::optional<node::NodeVolumes> volumes = node::NodeVolumes();
  if (report.ok()) volumes = report->volumes ? report->volumes : possible_volumes(context, access, *report);
  const std::optional<std::string> repairs =
      volumes ? object_text(context, access, node::kRepairsObject) : std::nullopt;
  if (!repairs) return std::nullopt;
  if (Result<node::RepairRecord, std::string> record = node::parse_repair_record(*repairs); record.ok()) {
    for (auto& [instance, names] : record->volumes) (*volumes)[instance].merge(names);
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
