// Decides which nodes can run a service's image. Docker does that only for images that it has resolved itself, and the
// swarm leader deploys with --resolve-image=never.
#pragma once

#include <string>
#include <vector>

#include "app/composition.h"
#include "base/architecture.h"
#include "compose/files.h"
#include "docker/docker_view.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

// Both take Docker's list of nodes. An image whose architectures are unknown fits every node.

// Fails if a service's constraints allow some nodes, and its image fits none of them.
Status<AppProblem> check_images_fit(const Composition& composition, const ImageArchitectures& architectures,
                                    const std::vector<SwarmNode>& nodes);
// Adds constraints that keep each service off the nodes that its image does not fit.
void avoid_unfit_nodes(Composition& composition, const ImageArchitectures& architectures,
                       const std::vector<SwarmNode>& nodes);

// Returns the registries' name of an architecture: "amd64" or "arm64".
std::string registry_name(Architecture architecture);
// Returns those names for the workers that are up.
std::set<std::string> worker_architectures(const std::vector<SwarmNode>& nodes);

// The services that may run on some nodes, and whose images are not known to fit another architecture.
struct UnfitServices {
  std::vector<std::string> unfit;
  std::vector<std::string> unknown;
};
UnfitServices services_unfit_for(Architecture next, const Composition& composition,
                                 const ImageArchitectures& architectures, const std::vector<SwarmNode>& nodes);

}  // namespace terrace::inline app
