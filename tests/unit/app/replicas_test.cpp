// Tests whether the replicas of a service share their volume.
#include "app/volumes/replicas.h"

#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/admission/admission.h"
#include "app/versions/package.h"
#include "base/json_fields.h"

namespace terrace {
namespace replicas_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Composition version_with(const Json& services) {
  const Json volumes{{"data", Json::object()}, {"cache", {{"labels", {{"terrace.disposable", "true"}}}}}};
  const std::string text = json_text({{"services", services}, {"volumes", volumes}});
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(text) : std::nullopt;
  };
  return package_application("shop", read, {}).value().composition;
}

VolumeCopy copy_for(const std::string& service, const std::string& volume, const std::string& instance) {
  return {.app = "shop", .name = volume, .place = Place(instance), .services = {{service, 2}}};
}

TEST(Replicas, ShareUnlessAnExceptionHolds) {
  std::set<std::tuple<bool, bool, bool>> outcomes;
  for (unsigned seed = 0; seed < 400; ++seed) {
    std::mt19937 dice(seed);
    const auto one_of = [&](const std::vector<std::string>& all) { return all.at(dice() % all.size()); };
    const std::string mount = one_of({"data:/a", "data:/a", "data:/a:ro", "/a", "/opt/data/a:/a", "cache:/a"});
    const std::string label = one_of({"", "", "", "true", "false"}), image = one_of({"postgres:17", "team/web"});
    const std::string limit = one_of({"", "", "", "port", "2"});
    const uint64_t written = 1 + (dice() % 3), replicas = dice() % 2 == 0 ? written : dice() % 4;
    const bool is_new = dice() % 5 != 0, has_copies = dice() % 5 == 0;
    Json web{{"image", image}, {"volumes", Json::array({mount})}, {"deploy", {{"replicas", written}}}};
    if (!label.empty()) web["deploy"]["labels"]["terrace.colocate"] = label;
    if (limit == "2") web["deploy"]["placement"]["max_replicas_per_node"] = 2;
    if (limit == "port") web["ports"].push_back({{"target", 80}, {"published", 8080}, {"mode", "host"}});
    const Scales scales = replicas == written ? Scales() : Scales{{"web", replicas}};
    SCOPED_TRACE(testing::Message() << seed << ": " << web << " with " << replicas);

    Composition version = version_with({{"web", web}});
    VolumeLedger ledger;
    for (const std::string& volume : volumes_of(users_in(version, "shop", {}))) {
      ledger.copies.push_back(copy_for("web", volume, "i-a"));
      if (has_copies) ledger.copies.push_back(copy_for("web", volume, "i-b"));
    }
    if (is_new) version.sharing = choose_sharing("shop", version, ledger);

    const bool matters = replicas > 1 && mount != "cache:/a";
    const bool fits = limit.empty() || (limit == "2" && replicas <= 2);
    const bool by_default = matters && label.empty() && is_new && !has_copies && fits;
    const bool is_separate = matters && label != "true" && !by_default;
    const bool stops = by_default && image == "postgres:17" && !mount.ends_with(":ro");
    const VolumeUsers users = users_in(version, "shop", scales);
    EXPECT_EQ(users.empty() ? 1 : users.front().wanted_nodes(), is_separate ? replicas : 1);
    EXPECT_EQ(separate_copies_warnings("shop", version, scales).size(), is_separate && label.empty() ? 1 : 0);
    EXPECT_EQ(admit("shop", version, {.scales = &scales}).ok(), !stops);
    EXPECT_TRUE(admit("shop", version, {.scales = &scales, .built = {"web"}}).ok());
    outcomes.emplace(by_default, is_separate, stops);
  }
  EXPECT_EQ(outcomes.size(), 4);
}

TEST(Replicas, TheStopNamesBothLabels) {
  Composition version = version_with({{"db", {{"image", "postgres"}, {"volumes", {"data:/a"}}}}});
  version.sharing = choose_sharing("shop", version, {});
  const AppProblem problem = check_sharing("shop", version, {{"db", 2}}, {}).error();
  EXPECT_EQ(problem.summary, "2 replicas of db would write to the same files in shop_data");
  EXPECT_THAT(problem.detail, testing::AllOf(HasSubstr("colocate: \"true\""), HasSubstr("colocate: \"false\"")));
}

TEST(Replicas, OnlyTheServiceThatHasSeveralCopiesKeepsThem) {
  const Json service{{"image", "a/b"}, {"volumes", {"data:/a"}}};
  VolumeLedger ledger{{copy_for("web", "shop_data", "i-a"), copy_for("web", "shop_data", "i-b")}};
  const auto sharing = [&](const Json& services) { return choose_sharing("shop", version_with(services), ledger); };
  EXPECT_THAT(sharing({{"web", service}, {"api", service}}), ElementsAre("api"));
  EXPECT_THAT(sharing({{"renamed", service}}), IsEmpty());
  ledger.copies.back().state = CopyState::kLost;
  EXPECT_THAT(sharing({{"web", service}}), IsEmpty()) << "a restore brings it back";
  ledger.copies.back() = {.app = "shop", .name = "shop_data", .place = Place("i-b")};
  EXPECT_THAT(sharing({{"web", service}}), ElementsAre("web")) << "no replica has that copy any more";
}

TEST(Replicas, AGlobalServiceHasItsOwnCopyOnEachNode) {
  const Json global{{"image", "postgres"}, {"volumes", {"data:/a"}}, {"deploy", {{"mode", "global"}}}};
  EXPECT_THAT(choose_sharing("shop", version_with({{"agent", global}}), {}), IsEmpty());
}

}  // namespace replicas_test
}  // namespace terrace
