#include "app/registry/built_tags.h"

#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"

namespace terrace {
namespace {

using std::chrono::days;

constexpr Duration kToday = days(20'820) + std::chrono::seconds(3723);

std::string digest_of(int image) {
  return "sha256:" + hex_encode(sha256(std::to_string(image)));
}

TEST(BuiltTags, AVersionNamesTheImagesOfItsFilesAndItsPins) {
  const std::string tag = built_tag(kToday, "web_1");
  EXPECT_EQ(tag, "terrace-20270102T010203Z-web_1");
  AppVersion version;
  version.files = {{"compose.yaml", "\xff{\"image\": \"r@" + digest_of(1) + "\", \"other\": \"r:" + tag + "\"}"}};
  version.images = PinnedImages{{"web", "r:1@" + digest_of(2)}};
  std::set<std::string> names;
  add_image_names(version, names);
  EXPECT_THAT(names, testing::UnorderedElementsAre(digest_of(1), digest_of(2), tag));
}

// ECR deletes an image with its last tag.
TEST(BuiltTags, AnImageGoesOnlyIfItIsOldAndBuiltAndNothingNamesIt) {
  for (unsigned seed = 1; seed <= 500; ++seed) {
    std::mt19937 random(seed);
    std::set<std::string> tags, used;
    bool must_stay = random() % 4 == 0;
    if (must_stay) used.insert(digest_of(0));
    for (unsigned count = 1 + (random() % 3); count > 0; --count) {
      const bool is_own = random() % 6 == 0, is_named = random() % 6 == 0;
      const Duration age = days(28 + (random() % 8)) + std::chrono::seconds(count);
      const std::string tag = is_own ? "terrace-" + std::to_string(count) : built_tag(kToday - age, "web");
      tags.insert(tag);
      if (is_named) used.insert(tag);
      must_stay = must_stay || is_own || is_named || age < days(30);
    }
    const nlohmann::json image{{"imageDigest", digest_of(0)}, {"imageTags", tags}},
        untagged{{"imageDigest", digest_of(1)}};
    for (const std::string& tag : expired_tags(nlohmann::json::array({image, untagged}), used, kToday)) {
      EXPECT_FALSE(used.contains(tag) || tag.size() < 10) << seed;
      tags.erase(tag);
    }
    EXPECT_EQ(!tags.empty(), must_stay) << seed;
  }
}

}  // namespace
}  // namespace terrace
