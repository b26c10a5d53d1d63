#include "app/registry/built_tags.h"

#include <algorithm>

#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"

namespace terrace::inline app {

namespace {

constexpr Duration kBuiltImageLife = std::chrono::days(30);
const std::string kTagPattern = R"(terrace-\d{8}T\d{6}Z-[\w-]+)";

}  // namespace

std::string built_tag(Duration now, const std::string& service) {
  std::string time = aws::iso8601(now).substr(0, sizeof("2027-01-31T23:59:59") - 1);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return "terrace-" + time + "Z-" + service;
}

void add_image_names(const std::string& text, std::set<std::string>& names) {
  static const RE2 kName("(sha256:[0-9a-f]{64}|" + kTagPattern + ")", RE2::Latin1);
  re2::StringPiece rest(text);
  for (std::string name; RE2::FindAndConsume(&rest, kName, &name);) names.insert(name);
}

void add_image_names(const AppVersion& version, std::set<std::string>& names) {
  for (const auto& [path, text] : version.files) add_image_names(text, names);
  for (const auto& [service, image] : version.images.value_or(PinnedImages())) add_image_names(image, names);
}

std::vector<std::string> expired_tags(const nlohmann::json& images, const std::set<std::string>& used, Duration now) {
  static const RE2 kTag(kTagPattern);
  const std::string oldest_kept = built_tag(now - kBuiltImageLife, "");  // the tags sort by their time
  std::vector<std::string> expired;
  for (const nlohmann::json& image : images) {
    std::set<std::string> tags;
    for (const nlohmann::json& tag : list_at(image, "imageTags")) {
      if (tag.is_string() && RE2::FullMatch(tag.get<std::string>(), kTag)) tags.insert(tag.get<std::string>());
    }
    if (tags.empty()) continue;
    const std::string digest = text_at(image, "imageDigest");
    if (digest.empty() || used.contains(digest) || *tags.rbegin() >= oldest_kept) tags.erase(std::prev(tags.end()));
    std::ranges::copy_if(tags, std::back_inserter(expired),
                         [&](const std::string& tag) { return !used.contains(tag); });
  }
  return expired;
}

}  // namespace terrace::inline app
