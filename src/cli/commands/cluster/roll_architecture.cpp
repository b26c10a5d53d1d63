#include "cli/commands/cluster/roll_architecture.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/json_fields.h"
#include "cli/run/stored_apps.h"
#include "node/apps/tasks/image_fit.h"

namespace terrace::cli {

namespace {

// Returns the nodes of another architecture than the group's, as Docker would list them.
nlohmann::json changing_nodes(const cluster::Group& group) {
  nlohmann::json nodes = nlohmann::json::array();
  for (const cluster::Node& each : group.nodes) {
    if (each.architecture() == group.architecture()) continue;
    nlohmann::json& node = nodes.emplace_back();
    node["Spec"] = {{"Role", "worker"}, {"Labels", {{"role", each.role}, {"zone", each.zone}, {"instance", each.id}}}};
    node["Status"]["Addr"] = each.private_address;
    node["Description"]["Platform"] = {
        {"OS", "linux"}, {"Architecture", each.architecture() == node::Architecture::kArm64 ? "aarch64" : "x86_64"}};
  }
  return nodes;
}

}  // namespace

bool check_architecture_change(Context& context, ClusterAccess& access, const cluster::Group& group) {
  const nlohmann::json nodes = changing_nodes(group);
  if (nodes.empty() || group.role == "etcd") return true;
  StoredApps stored(context, access, "which images the nodes run");
  std::optional<node::AppsReport> report;
  if (!stored.read(node::kAppsStatus, node::parse_apps_report, &report)) return false;
  if (!report) return true;
  const std::optional<std::vector<RunningVersion>> versions = stored.running_versions(*report);
  if (!versions) return false;
  std::string unfit, unknown;
  for (const RunningVersion& each : *versions) {
    const node::ImageArchitectures images = each.version.architectures.value_or(node::ImageArchitectures());
    const node::UnfitServices found = node::services_unfit_for(group.architecture(), each.composition, images, nodes);
    const auto line = [&](const std::string& service) {
      const std::string image = text_at(each.composition.document["services"][service], "image");
      return visible(fmt::format("  {} of {}: {}", service, each.app, image));
    };
    for (const std::string& service : found.unfit)
      unfit += visible(fmt::format("{} ({})", line(service), fmt::join(images.at(service), ", "))) + "\n";
    for (const std::string& service : found.unknown) unknown += line(service) + "\n";
  }
  const std::string next = node::to_string(group.architecture());
  if (!unfit.empty())
    return context.refuse(
        fmt::format("Some services cannot run on the new {} nodes of {}", next, group.role),
        fmt::format("Their images are built for other architectures:\n{}\nNo node was replaced. Build them with "
                    "--platform linux/amd64,linux/arm64, deploy them, and run the command again.",
                    unfit));
  if (unknown.empty()) return true;
  Diagnostics diagnostics;
  diagnostics.warning(fmt::format("Cannot tell whether some images run on {}", next),
                      fmt::format("The swarm's leader could not get their architectures from a registry:\n{}\nCheck "
                                  "them with \"docker manifest inspect\".",
                                  unknown));
  context.show(diagnostics);
  return true;
}

}  // namespace terrace::cli
