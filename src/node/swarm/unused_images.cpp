#include "node/swarm/unused_images.h"

#include <map>
#include <utility>

#include "base/json_fields.h"

namespace terrace::node {

namespace {

// Engines before version 25 list "<none>:<none>" for an image without a name.
std::vector<std::string> image_names(const nlohmann::json& image, const char* key) {
  std::vector<std::string> names;
  for (const nlohmann::json& each : list_at(image, key)) {
    if (each.is_string() && !each.get<std::string>().starts_with("<none>")) names.push_back(each);
  }
  return names;
}

}  // namespace

std::vector<UnusedImage> unused_images(const nlohmann::json& images, const nlohmann::json& containers,
                                       const std::string& kept_id) {
  if (!images.is_array() || !containers.is_array()) return {};
  std::set<std::string> used = {kept_id, ""};
  for (const nlohmann::json& each : containers) used.insert(text_at(each, "ImageID"));
  for (const nlohmann::json& each : images) used.insert(text_at(each, "ParentId"));
  std::multimap<uint64_t, UnusedImage> by_age;
  for (const nlohmann::json& each : images) {
    UnusedImage image{text_at(each, "Id"), image_names(each, "RepoTags")};
    const std::vector<std::string> digests = image_names(each, "RepoDigests");
    const bool is_only_here = digests.empty() && !image.names.empty();
    if (used.contains(image.id) || is_only_here) continue;
    image.names.insert(image.names.end(), digests.begin(), digests.end());
    by_age.emplace(number_at(each, "Created"), std::move(image));
  }
  std::vector<UnusedImage> unused;
  for (auto& [created, image] : by_age) unused.push_back(std::move(image));
  return unused;
}

Task<Status<>> ImageCleaner::pass(std::string kept_id, std::function<bool()> needs_space) {
  const std::set<std::string> before = std::exchange(unused_before_, {});
  const DockerEngine::Response images = co_await docker_.get("/images/json");
  if (!images.ok()) co_return Failure{images.error().message};
  const DockerEngine::Response containers = co_await docker_.get("/containers/json?all=1");
  if (!containers.ok()) co_return Failure{containers.error().message};
  const std::vector<UnusedImage> unused = unused_images(*images, *containers, kept_id);
  for (const UnusedImage& image : unused) {
    unused_before_.insert(image.id);
    if (!before.contains(image.id) || !needs_space()) continue;
    // Without "force", Docker keeps an image that a container has begun to use, and refuses the ID of one with several
    // names. It deletes an image with its last name.
    std::vector<std::string> names = image.names;
    names.push_back(image.id);
    for (const std::string& name : names) {
      const std::string path = "/images/" + name;
      const DockerEngine::Response removed = co_await docker_.erase(path);
      if (!removed.ok() && removed.error().kind != DockerError::kRejected) co_return Failure{removed.error().message};
      if (removed.ok()) log_.write(LogLevel::kInfo, "removed the unused image " + name);
    }
  }
  co_return Status<>();
}

}  // namespace terrace::node
