#include "node/apps/registry/images.h"

#include "base/encoding.h"
#include "base/json_fields.h"
#include "docker/labels.h"
#include "node/apps/tasks/tasks.h"
#include "records/node_condition.h"

namespace terrace::node {

namespace {

std::string with_tag(const std::string& image) {
  const size_t last = image.find_last_of("/:");
  return last != std::string::npos && image[last] == ':' ? image : image + ":latest";
}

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

std::set<std::string> registries_of(const Composition& composition) {
  std::set<std::string> registries;
  for (const auto& [name, service] : read_services(composition)) registries.insert(registry_of(service.image));
  return registries;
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
    const std::string path = "/distribution/" + percent_encode(image, true) + "/json";
    const std::string auth = registry_auth(logins, image);
    const DockerEngine::Response found = co_await docker.get(path, auth);
    if (!found.ok()) {
      log.write(LogLevel::kWarn, "looking up " + image + ": " + found.error().message);
      for (const std::string& service : services) version.registry_errors[service] = one_line(found.error().message);
      continue;
    }
    const std::string digest = text_at(object_at(*found, "Descriptor"), "digest");
    const std::set<std::string> architectures = linux_architectures(*found);
    for (const std::string& service : services) {
      if (!digest.empty() && !has_digest) pinned[service] = with_tag(image) + "@" + digest;
      if (!architectures.empty()) (*version.architectures)[service] = architectures;
    }
  }
  if (!version.images) version.images = std::move(pinned);
  co_return version;
}

void keep_running_digests(AppVersion& next, const Composition& composition,
                          const std::map<std::string, const ReadVersion*>& running) {
  if (!next.images || !next.architectures) return;
  const auto name_of = [](const std::string& image) { return with_tag(image.substr(0, image.find('@'))); };
  std::map<std::string, std::string> users;  // a running service of each image's name
  for (const auto& [name, before] : running) {
    const std::optional<PinnedImages>& images = before->version.images;
    if (images && images->contains(name)) users.emplace(name_of(images->at(name)), name);
  }
  for (const auto& [name, service] : read_services(composition)) {
    const auto user = users.find(with_tag(service.image));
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
