#include "app/volumes/digests.h"

#include <algorithm>
#include <optional>

#include "app/versions/stored_document.h"
#include "app/volumes/users.h"
#include "base/json_fields.h"
#include "compose/image_settings.h"
#include "compose/official_images.h"

namespace terrace::inline app {

namespace {

struct EarlierDigest {
  const AppVersion* version;
  std::string service;
};

// A service without a past takes over from one that had its image and one of its volumes: it may have been renamed.
std::optional<EarlierDigest> earlier_digest(const std::string& app, const std::string& name, const std::string& image,
                                            const std::set<std::string>& volumes,
                                            const std::map<std::string, const ReadVersion*>& earlier) {
  for (const auto& [other, before] : earlier) {
    const std::optional<PinnedImages>& images = before->version.images;
    if (!images || !images->contains(other) || tagged_name(images->at(other)) != tagged_name(image)) continue;
    if (other == name) return EarlierDigest{&before->version, other};
    if (earlier.contains(name)) continue;
    const AppServices services = read_services(before->composition);
    const auto is_shared = [&](const std::string& volume) { return volumes.contains(volume); };
    if (services.contains(other) &&
        std::ranges::any_of(mounts_in(app, before->composition, services.at(other)).volumes, is_shared))
      return EarlierDigest{&before->version, other};
  }
  return std::nullopt;
}

}  // namespace

std::string tagged_name(const std::string& image) {
  const std::string name = image.substr(0, image.find('@'));
  const size_t last = name.find_last_of("/:");
  return last != std::string::npos && name[last] == ':' ? name : name + ":latest";
}

std::map<std::string, std::string> pull_policies(const AppFiles& files) {
  std::map<std::string, std::string> policies;
  const nlohmann::json services = object_at(read_stored_document(files).document, "services");
  for (const auto& [name, service] : services.items()) {
    if (service.contains("pull_policy")) policies[name] = text_at(service, "pull_policy");
  }
  return policies;
}

std::map<std::string, const ReadVersion*> for_all_services(const ReadVersion& version) {
  std::map<std::string, const ReadVersion*> all;
  for (const auto& [name, service] : read_services(version.composition)) all[name] = &version;
  return all;
}

void keep_digests(const std::string& app, AppVersion& next, const Composition& composition,
                  const std::map<std::string, const ReadVersion*>& earlier, const std::string& pull, int64_t now) {
  next.looked_up.clear();
  if (!next.images) return;
  std::map<std::string, std::string> policies = pull_policies(next.files);
  for (const auto& [name, service] : read_services(composition)) {
    if (service.image.find('@') != std::string::npos) continue;
    const std::set<std::string> volumes = mounts_in(app, composition, service).volumes;
    const bool is_database = !volumes.empty() && compose::is_official_image(service.image);
    const Duration own = compose::digest_lifetime(policies[name]).value_or(is_database ? Duration::max() : Duration{0});
    const Duration lifetime = compose::digest_lifetime(pull).value_or(own);
    const std::optional<EarlierDigest> before = earlier_digest(app, name, service.image, volumes, earlier);
    int64_t looked_up = 0;
    if (before && before->version->looked_up.contains(before->service))
      looked_up = before->version->looked_up.at(before->service);
    if (before && lifetime > Duration{0} && std::chrono::seconds(now - looked_up) < lifetime) {
      (*next.images)[name] = before->version->images->at(before->service);
      const ImageArchitectures known = before->version->architectures.value_or(ImageArchitectures());
      if (next.architectures) next.architectures->erase(name);
      if (next.architectures && known.contains(before->service))
        (*next.architectures)[name] = known.at(before->service);
    } else if (next.images->contains(name)) {
      looked_up = now;
    }
    if (own > Duration{0} && own < Duration::max()) next.looked_up[name] = looked_up;
  }
}

}  // namespace terrace::inline app
