#include "app/admission/image_fit.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "docker/placement.h"

namespace terrace::inline app {

namespace {

bool image_fits(const std::set<std::string>& image, const std::string& node_architecture) {
  const std::optional<Architecture> needed = parse_architecture(node_architecture);
  return !needed ||
         std::ranges::any_of(image, [&](const std::string& each) { return parse_architecture(each) == needed; });
}

// Returns Docker's names for the architectures of the nodes that the service may run on. A node that is down or drained
// counts, because it may come back. Managers run no tasks.
std::set<std::string> allowed_architectures(const AppService& service, const std::vector<SwarmNode>& nodes) {
  std::set<std::string> names;
  for (const SwarmNode& node : nodes) {
    if (!node.is_promoted && satisfies(node, service.constraints)) names.insert(node.architecture);
  }
  return names;
}

}  // namespace

std::string registry_name(Architecture architecture) {
  return architecture == Architecture::kArm64 ? "arm64" : "amd64";
}

std::set<std::string> worker_architectures(const std::vector<SwarmNode>& nodes) {
  std::set<std::string> names;
  for (const SwarmNode& node : nodes) {
    const std::optional<Architecture> architecture = parse_architecture(node.architecture);
    if (node.role == "worker" && node.is_up() && architecture) names.insert(registry_name(*architecture));
  }
  return names;
}

Status<AppProblem> check_images_fit(const Composition& composition, const ImageArchitectures& architectures,
                                    const std::vector<SwarmNode>& nodes) {
  for (const auto& [name, service] : read_services(composition)) {
    const auto image = architectures.find(name);
    if (image == architectures.end()) continue;
    const std::set<std::string> allowed = allowed_architectures(service, nodes);
    const auto fits = [&](const std::string& each) { return image_fits(image->second, each); };
    if (allowed.empty() || std::ranges::any_of(allowed, fits)) continue;
    const std::string needed = registry_name(parse_architecture(*allowed.begin()).value_or(Architecture::kAmd64));
    return Failure{AppProblem{
        fmt::format("No node can run the image of {}", name),
        fmt::format("{0} is built for {1}, and the service's nodes are {2}. Build it with --platform linux/{2}.",
                    service.image, fmt::join(image->second, ", "), needed)}};
  }
  return {};
}

void avoid_unfit_nodes(Composition& composition, const ImageArchitectures& architectures,
                       const std::vector<SwarmNode>& nodes) {
  for (const auto& [name, service] : read_services(composition)) {
    const auto image = architectures.find(name);
    if (image == architectures.end()) continue;
    for (const std::string& each : allowed_architectures(service, nodes)) {
      if (!image_fits(image->second, each))
        composition.document["services"][name]["deploy"]["placement"]["constraints"].push_back(
            "node.platform.arch != " + each);
    }
  }
}

UnfitServices services_unfit_for(Architecture next, const Composition& composition,
                                 const ImageArchitectures& architectures, const std::vector<SwarmNode>& nodes) {
  UnfitServices found;
  for (const auto& [name, service] : read_services(composition)) {
    if (allowed_architectures(service, nodes).empty()) continue;
    const auto image = architectures.find(name);
    if (image == architectures.end()) {
      found.unknown.push_back(name);
    } else if (!image_fits(image->second, to_string(next))) {
      found.unfit.push_back(name);
    }
  }
  return found;
}

}  // namespace terrace::inline app
