// Pins the images of a version to their digests, so that a tag that moves changes nothing until the next deploy,
// and finds their architectures.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/compat/compose.h"
#include "app/registry/logins.h"
#include "app/versions/defaults.h"
#include "docker/docker_view.h"
#include "node/swarm/docker_engine.h"
#include "records/apps/apps.h"
#include "records/cluster/settings.h"

namespace terrace::node {

// Returns the logins for the images' registries. That of the cluster's own is only for a `listed` application.
Task<Result<Logins>> read_image_logins(aws::Client& client, std::string cluster, std::optional<ListedApp> listed,
                                       std::set<std::string> images);

struct ServedImage {
  std::string digest;
  std::set<std::string> architectures;
};
// Has Docker ask the image's registry.
Task<Result<ServedImage>> look_up_image(DockerEngine& docker, std::string image, Logins logins);

// Has Docker ask each image's registry, and returns the version with its `architectures`, and with its `images` unless
// it has them. An image that its registry does not serve is left out: nodes may have it.
Task<AppVersion> look_up_images(DockerEngine& docker, AppVersion version, Composition composition, Logins logins,
                                Log& log);

// Gives the services whose registry has not answered the digest that the application runs under the same name.
void keep_running_digests(AppVersion& next, const Composition& composition,
                          const std::map<std::string, const ReadVersion*>& running);

// Returns the digests that Docker's services of a version have. Before 0.4.0, Docker looked them up.
PinnedImages images_in_use(const std::vector<Service>& services, const std::string& app, const std::string& version);

}  // namespace terrace::node
