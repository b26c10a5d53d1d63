#include "node/apps/images.h"

#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/apps/tasks.h"

namespace terrace::node {

namespace {

std::string with_tag(const std::string& image) {
  const size_t last = image.find_last_of("/:");
  return last != std::string::npos && image[last] == ':' ? image : image + ":latest";
}

}  // namespace

std::set<std::string> registries_of(const Composition& composition) {
  std::set<std::string> registries;
  for (const nlohmann::json& service : object_at(composition.document, "services"))
    registries.insert(registry_of(text_at(service, "image")));
  return registries;
}

Task<PinnedImages> look_up_images(DockerEngine& docker, Composition composition, Logins logins, Log& log) {
  std::map<std::string, std::vector<std::string>> users;  // services by image; they all get the same digest
  for (const auto& [name, service] : object_at(composition.document, "services").items())
    users[text_at(service, "image")].push_back(name);
  PinnedImages pinned;
  for (const auto& [image, services] : users) {
    if (image.find('@') != std::string::npos) continue;
    const std::string path = "/distribution/" + percent_encode(image, true) + "/json";
    const std::string auth = registry_auth(logins, image);
    const DockerEngine::Response found = co_await docker.get(path, auth);
    if (!found.ok()) log.write(LogLevel::kWarn, "looking up " + image + ": " + found.error().message);
    const std::string digest = found.ok() ? text_at(object_at(*found, "Descriptor"), "digest") : "";
    if (digest.empty()) continue;
    for (const std::string& service : services) pinned[service] = with_tag(image) + "@" + digest;
  }
  co_return pinned;
}

PinnedImages images_in_use(const nlohmann::json& services, const std::string& app, const std::string& version) {
  PinnedImages pinned;
  for (const nlohmann::json& service : services) {
    const nlohmann::json& labels = object_at(object_at(service, "Spec"), "Labels");
    const bool is_of_version = text_at(labels, kStackLabel) == app && text_at(labels, kVersionLabel) == version;
    const std::string image = image_of(service);
    if (is_of_version && image.find('@') != std::string::npos) pinned[name_in_stack(service)] = image;
  }
  return pinned;
}

}  // namespace terrace::node
