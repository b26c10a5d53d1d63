// Tests the mounts for an image's own VOLUME, and which services keep their digest.
#include "app/volumes/image_volumes.h"

#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/versions/package.h"
#include "app/volumes/digests.h"
#include "app/volumes/users.h"
#include "compose/image_settings.h"
#include "compose/official_images.h"

namespace terrace::image_volumes_test {

using Json = nlohmann::json;

Result<AppPackage, AppProblem> package_of(const Json& service, const std::string& name = "db") {
  const Json file{{"services", {{name, service}}}, {"volumes", {{"data", Json::object()}}}};
  return package_application(
      "shop",
      [&](const std::string& path) { return path == "compose.yaml" ? std::optional(file.dump()) : std::nullopt; }, {});
}

ReadVersion version_with(const Json& service, const std::string& name = "db") {
  AppPackage package = package_of(service, name).value();
  return {AppVersion{package.files, "", ""}, package.composition};
}

void keep(ReadVersion& version, const KeptPaths& paths) {
  ASSERT_TRUE(set_kept_paths("shop", {}, paths, version.version.files, version.composition).ok());
}

TEST(ImageVolumes, TheMountIsThatOfAnAnonymousVolume) {
  const Json service{{"image", "a"}, {"deploy", {{"labels", {{"terrace.https", "a.example.com:80"}}}}}};
  ReadVersion kept = version_with(service);
  ASSERT_TRUE(read_services(kept.composition).at("db").starts_first);
  keep(kept, {{"db", {"/var/a$b"}}});
  Json stated = service;
  stated["volumes"] = {"/var/a$$b"};
  const Composition written = version_with(stated).composition;
  const Composition stored = read_composition("shop", kept.version.files, {}).value();
  EXPECT_EQ(users_in(stored, "shop", {}).at(0).mounts, users_in(written, "shop", {}).at(0).mounts);
  EXPECT_EQ(kept_paths(stored), (KeptPaths{{"db", {"/var/a$b"}}}));
  EXPECT_EQ(kept_paths(written), KeptPaths());
  EXPECT_FALSE(read_services(stored).at("db").starts_first) << "two tasks would open one folder";
  EXPECT_FALSE(stored.document["services"]["db"].contains("stop_grace_period"));
}

TEST(ImageVolumes, AVersionOfAnEarlyCommandGetsTheMount) {
  ReadVersion old;
  old.version.files = {{".env", "TAG=1"},
                       {"docker-compose.yml", "services:\n  db:\n    image: a:${TAG}\n    deploy: {labels: [a=b]}\n"}};
  old.composition = read_composition("shop", old.version.files, {}).value();
  const AppFiles before = old.version.files;
  keep(old, {});
  EXPECT_EQ(old.version.files, before);
  keep(old, {{"db", {"/data"}}});
  EXPECT_EQ(kept_paths(old.composition), (KeptPaths{{"db", {"/data"}}}));
  EXPECT_EQ(read_services(old.composition).at("db").image, "a:1");
  EXPECT_EQ(read_services(old.composition).at("db").labels.at("a"), "b");
}

// Each step deploys new files or rolls back to any earlier version.
TEST(ImageVolumes, OnlyTheLabelOfADeployEndsAMount) {
  const std::array<std::string, 3> all = {"/a", "/a/b", "/c"};
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    std::vector<ReadVersion> versions = {version_with({{"image", "a"}})};
    ReadVersion running = versions[0];
    for (int step = 0; step < 8; ++step) {
      const bool is_deploy = random() % 3 != 0;
      const std::string disposable = is_deploy && random() % 3 == 0 ? all.at(random() % 3) : "";
      Json service{{"image", "a"}, {"deploy", {{"labels", {{compose::kDisposablePathsLabel, disposable}}}}}};
      if (random() % 4 == 0) service["volumes"] = {all.at(random() % 3)};
      ReadVersion next = is_deploy ? version_with(service) : versions.at(random() % versions.size());
      KeptPaths paths = inherited_paths(next.composition, for_all_services(running), is_deploy);
      const std::string& declared = all.at(random() % 3);
      if (is_deploy && is_left_to_keep(read_services(next.composition).at("db"), declared))
        paths["db"].insert(declared);
      keep(next, paths);
      const AppService result = read_services(next.composition).at("db");
      KeptPaths before = kept_paths(running.composition), after = kept_paths(next.composition);
      for (const std::string& path : all) {
        const auto mounts = std::ranges::count(result.mounts, kept_volume_key("db", path), &AppMount::source);
        EXPECT_LE(mounts, 1) << seed;
        EXPECT_TRUE(mounts == 1 || path == disposable || !before["db"].contains(path)) << seed << path;
      }
      EXPECT_FALSE(after["db"].contains(disposable)) << seed;
      running = versions.emplace_back(std::move(next));
    }
  }
}

TEST(ImageVolumes, DataBelowAScratchPathIsKept) {
  for (const char* path : {"/tmp", "/var/tmp", "/var/cache/nginx", "/run", "/var/run/postgresql", "/sys/fs/cgroup"})
    EXPECT_TRUE(is_disposable_path({}, path)) << path;
  for (const char* path : {"/tmp/kafka-logs", "/var/cache/bind", "/runner", "/data"})
    EXPECT_FALSE(is_disposable_path({}, path)) << path;
  EXPECT_TRUE(is_disposable_path({{compose::kDisposablePathsLabel, "/app, /data/"}}, "/data"));
}

TEST(OfficialImages, EachSpellingIsKnown) {
  for (const char* image : {"redis", "redis:7@sha256:1", "library/redis", "docker.io/redis:7",
                            "index.docker.io/library/redis", "public.ecr.aws/docker/library/redis:7"})
    EXPECT_TRUE(compose::is_official_image(image)) << image;
  for (const char* image : {"", "bitnami/redis", "docker.io/acme/redis", "localhost/redis", "example.com:5000/redis",
                            "ghcr.io/library/redis", "public.ecr.aws/redis"})
    EXPECT_FALSE(compose::is_official_image(image)) << image;
}

// The service db has run `was` since the second 1,000.
bool keeps_digest(const Json& service, const std::string& pull = "", int64_t now = 2000, const std::string& was = "",
                  const std::string& name = "db") {
  const std::string image = tagged_name(service["image"]);
  ReadVersion before = version_with(service), next = version_with(service, name);
  before.version.images = PinnedImages{{"db", (was.empty() ? image : was) + "@old"}};
  keep_digests("shop", before.version, before.composition, {}, "", 1000);
  next.version.images = PinnedImages{{name, image + "@new"}};
  keep_digests("shop", next.version, next.composition, for_all_services(before), pull, now);
  return next.version.images->at(name).ends_with("@old");
}

TEST(KeptDigests, TheFlagComesFirstThenThePolicyThenTheDefault) {
  for (const std::string image : {"redis", "acme/web:latest"}) {
    for (const bool has_volume : {false, true}) {
      for (const std::string policy : {"", "build", "always", "missing", "if_not_present", "never"}) {
        Json service{{"image", image}, {"pull_policy", policy}};
        if (has_volume) service["volumes"] = {"data:/data"};
        const bool is_stated = !policy.empty() && policy != "build";
        EXPECT_EQ(keeps_digest(service), is_stated ? policy != "always" : image == "redis" && has_volume) << service;
        EXPECT_FALSE(keeps_digest(service, "always")) << service;
        EXPECT_TRUE(keeps_digest(service, "missing")) << service;
        EXPECT_FALSE(keeps_digest(service, "missing", 2000, "redis:6")) << service;
      }
    }
  }
}

TEST(KeptDigests, APeriodCountsFromTheLastLookUp) {
  constexpr int64_t kDay = 86400;
  for (const Json& policy : {Json{{"pull_policy", "daily"}}, Json{{"pull_policy", "every_1d"}},
                             Json{{"pull_policy", "refresh"}, {"pull_refresh_after", "24h"}}}) {
    Json service = policy;
    service["image"] = "acme/web";
    EXPECT_TRUE(keeps_digest(service, "", 999 + kDay)) << service;
    EXPECT_FALSE(keeps_digest(service, "", 1000 + kDay)) << service;
  }
  for (const char* policy : {"sometimes", "every_", "every_day"})
    EXPECT_FALSE(package_of({{"image", "a"}, {"pull_policy", policy}}).ok()) << policy;
}

TEST(KeptDigests, ARenamedServiceTakesTheDigestWithTheVolume) {
  EXPECT_TRUE(keeps_digest({{"image", "redis"}, {"volumes", {"data:/data"}}}, "", 2000, "", "cache"));
  EXPECT_FALSE(keeps_digest({{"image", "redis"}, {"volumes", {"/data"}}}, "", 2000, "", "cache"));
}

}  // namespace terrace::image_volumes_test
