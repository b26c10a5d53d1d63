#include "node/apps/registry/images.h"

#include <algorithm>

#include "app/registry/ecr_login.h"
#include "app/volumes/digests.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "docker/labels.h"
#include "node/apps/tasks/tasks.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

// Attestations are listed with the system "unknown".
std::set<std::string> linux_architectures(const nlohmann::json& distribution) {
  std::set<std::string> names;
  for (const nlohmann::json& platform : list_at(distribution, "Platforms")) {
    if (text_at(platform, "os") == "linux") names.insert(text_at(platform, "architecture"));
  }
  names.erase("");
  return names;
}

}  // namespace

Task<Result<Logins>> read_image_logins(aws::Client& client, std::string cluster, std::optional<ListedApp> listed,
                                       std::set<std::string> images) {
  std::set<std::string> registries;
  for (const std::string& image : images) registries.insert(registry_of(image));
  Result<Logins> logins = co_await read_logins(client, std::move(cluster), std::move(registries));
  const auto is_own = [&](const std::string& image) { return listed->is_in_cluster_registry(image); };
  if (!logins.ok() || !listed || std::ranges::none_of(images, is_own)) co_return logins;
  Result<Login> token = co_await read_ecr_login(client);
  if (!token.ok()) co_return Failure{token.error()};
  (*logins)[registry_of(listed->repository)] = std::move(*token);
  co_return logins;
}

Task<Result<ServedImage>> look_up_image(DockerEngine& docker, std::string image, Logins logins) {
  const std::string path = "/distribution/" + percent_encode(image, true) + "/json";
  const std::string auth = registry_auth(logins, image);
  const DockerEngine::Response found = co_await docker.get(path, auth);
  if (!found.ok()) co_return Failure{found.error().message};
  co_return ServedImage{text_at(object_at(*found, "Descriptor"), "digest"), linux_architectures(*found)};
}

Task<AppVersion> look_up_images(DockerEngine& docker, AppVersion version, Composition composition, Logins logins,
                                Log& log) {
  PinnedImages pinned = version.images.value_or(PinnedImages());
  std::map<std::string, std::vector<std::string>> users;  // services by image; they all get the same digest
  for (const auto& [name, service] : read_services(composition))
    users[pinned.contains(name) ? pinned[name] : service.image].push_back(name);
  version.architectures.emplace();
  version.registry_errors.clear();
  for (const auto& [image, services] : users) {
    const bool has_digest = image.find('@') != std::string::npos;
    if (version.images && !has_digest) continue;  // its tag may no longer name what runs
    const Result<ServedImage> found = co_await look_up_image(docker, image, logins);
    if (!found.ok()) {
      log.write(LogLevel::kWarn, "looking up " + image + ": " + found.error().message);
      for (const std::string& service : services) version.registry_errors[service] = one_line(found.error().message);
      continue;
    }
    const auto& [digest, architectures] = *found;
    for (const std::string& service : services) {
      if (!digest.empty() && !has_digest) pinned[service] = tagged_name(image) + "@" + digest;
      if (!architectures.empty()) (*version.architectures)[service] = architectures;
    }
  }
  if (!version.images) version.images = std::move(pinned);
  co_return version;
}

void keep_running_digests(AppVersion& next, const Composition& composition,
                          const std::map<std::string, const ReadVersion*>& running) {
  if (!next.images || !next.architectures) return;
  std::map<std::string, std::string> users;  // a running service of each image's name
  for (const auto& [name, before] : running) {
    const std::optional<PinnedImages>& images = before->version.images;
    if (images && images->contains(name)) users.emplace(tagged_name(images->at(name)), name);
  }
  for (const auto& [name, service] : read_services(composition)) {
    const auto user = users.find(tagged_name(service.image));
    if (next.images->contains(name) || service.image.find('@') != std::string::npos || user == users.end()) continue;
    const AppVersion& before = running.at(user->second)->version;
    if (before.images) (*next.images)[name] = before.images->at(user->second);
    if (before.architectures && before.architectures->contains(user->second))
      (*next.architectures)[name] = before.architectures->at(user->second);
  }
}

PinnedImages images_in_use(const std::vector<Service>& services, const std::string& app, const std::string& version) {
  PinnedImages pinned;
  for (const Service& service : services) {
    const bool is_of_version = service.app == app && label_text(service.labels, kVersionLabel) == version;
    const std::string& image = service.task.image;
    if (is_of_version && image.find('@') != std::string::npos) pinned[service.name] = image;
  }
  return pinned;
}

}  // namespace terrace::node
