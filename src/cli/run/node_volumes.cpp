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

// Leaves `document` empty for a missing object. Prints the error and returns false if it cannot be read or is damaged.
template <typename Document>
bool read_document(Context& context, ClusterAccess& access, const std::string& key,
                   Result<Document, std::string> (*parse)(const std::string&), std::optional<Document>* document) {
  const auto object = context.loop.run(aws::read_object(access.aws(), access.bucket("cloudinit"), key));
  if (!object) return access.refuse("Reading which nodes have volumes", object.error());
  if (!object->has_value()) return true;
  Result<Document, std::string> parsed = parse((*object)->body);
  if (!parsed.ok())
    return context.refuse("Cannot tell which nodes have volumes",
                          fmt::format("s3://{}/{} is damaged: {}. Restore its previous version. If no node has data "
                                      "that you need, delete the object instead.",
                                      access.bucket("cloudinit"), key, visible(parsed.error())));
  *document = std::move(*parsed);
  return true;
}

// An older agent does not report where volumes are, so each may be on any node that runs tasks.
std::optional<node::NodeVolumes> possible_volumes(Context& context, ClusterAccess& access,
                                                  const node::AppsReport& report) {
  const node::Variables variables =
      node::platform_variables(access.values().name, access.account(), access.values().region);
  node::NodeVolumes volumes;
  for (const node::AppReport& app : report.applications) {
    std::optional<node::AppVersion> version;
    if (!read_document(context, access, node::version_key(app.name, app.version), node::parse_app_version, &version))
      return std::nullopt;
    if (!version) continue;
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
  std::optional<node::AppsReport> report;
  std::optional<node::RepairRecord> repairs;
  if (!read_document(context, access, node::kAppsStatus, node::parse_apps_report, &report) ||
      !read_document(context, access, node::kRepairsObject, node::parse_repair_record, &repairs))
    return std::nullopt;
  std::optional<node::NodeVolumes> volumes = node::NodeVolumes();
  if (report) volumes = report->volumes ? report->volumes : possible_volumes(context, access, *report);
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
