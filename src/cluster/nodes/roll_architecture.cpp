#include "cluster/nodes/roll_architecture.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/admission/image_fit.h"
#include "cluster/running_versions.h"

namespace terrace::cluster {

namespace {

// Returns the nodes of another architecture than the group's, as Docker would list them.
std::vector<docker::SwarmNode> changing_nodes(const Group& group) {
  std::vector<docker::SwarmNode> nodes;
  for (const Node& each : group.nodes) {
    if (each.architecture() == group.architecture()) continue;
    nodes.push_back({.instance = each.id,
                     .role = each.role,
                     .labels = {{"role", each.role}, {"zone", each.zone}, {"instance", each.id}},
                     .address = each.private_address,
                     .os = "linux",
                     .architecture = each.architecture() == Architecture::kArm64 ? "aarch64" : "x86_64"});
  }
  return nodes;
}

}  // namespace

Status<> check_architecture_change(const Cluster& cluster, Reporter& reporter, const Group& group) {
  const std::vector<docker::SwarmNode> nodes = changing_nodes(group);
  if (nodes.empty() || group.role == "etcd") return {};
  const std::optional<AppsReport> report = TRY(read_for_guard(cluster, kAppsReport, "which images the nodes run"));
  if (!report) return {};
  const std::vector<RunningVersion> versions = TRY(running_versions(cluster, *report));
  std::string unfit, unknown;
  for (const RunningVersion& each : versions) {
    const ImageArchitectures images = each.version.architectures.value_or(ImageArchitectures());
    const app::UnfitServices found = app::services_unfit_for(group.architecture(), each.composition, images, nodes);
    const app::AppServices services = app::read_services(each.composition);
    const auto line = [&](const std::string& service) {
      return fmt::format("  {} of {}: {}", service, each.app, services.at(service).image);
    };
    for (const std::string& service : found.unfit)
      unfit += fmt::format("{} ({})\n", line(service), fmt::join(images.at(service), ", "));
    for (const std::string& service : found.unknown) unknown += line(service) + "\n";
  }
  const std::string next = to_string(group.architecture());
  if (!unfit.empty())
    return fail_with(
        Error::kRefused, fmt::format("Some services cannot run on the new {} nodes of {}", next, group.role),
        fmt::format("Their images are built for other architectures:\n{}\nNo node was replaced. Build them with "
                    "--platform linux/amd64,linux/arm64, which \"terrace apps deploy\" also takes. Deploy them, and "
                    "run the command again.",
                    unfit));
  if (unknown.empty()) return {};
  reporter.warn(fmt::format("Cannot tell whether some images run on {}", next),
                fmt::format("The swarm's leader could not get their architectures from a registry:\n{}\nCheck "
                            "them with \"docker manifest inspect\".",
                            unknown));
  return {};
}

}  // namespace terrace::cluster
