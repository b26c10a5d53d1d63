#include "app/admission/image_fit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace {
namespace image_fit_test {

using testing::ElementsAre;
using testing::IsEmpty;

SwarmNode node_of(const std::string& role, const std::string& architecture) {
  return {.labels = {{"role", role}}, .architecture = architecture, .is_promoted = role == "etcd"};
}

Composition web_with(const std::vector<std::string>& constraints) {
  Composition composition;
  nlohmann::json& web = composition.document["services"]["web"];
  web["image"] = "shop:1";
  if (!constraints.empty()) web["deploy"]["placement"]["constraints"] = constraints;
  return composition;
}

TEST(ImageFit, ADeployFailsOnlyIfAllAllowedNodesAreUnfit) {
  const std::vector<SwarmNode> nodes = {node_of("etcd", "x86_64"), node_of("worker", "aarch64"),
                                        node_of("admiral", "x86_64")};
  const auto fits = [&](const std::set<std::string>& image, const std::string& role) {
    return check_images_fit(web_with({"node.labels.role " + role}), {{"web", image}}, nodes).ok();
  };
  EXPECT_TRUE(fits({"amd64"}, "!= none"));
  EXPECT_TRUE(fits({"386"}, "== admiral"));
  EXPECT_TRUE(fits({"amd64", "arm64"}, "== worker"));
  EXPECT_TRUE(fits({"s390x"}, "== none")) << "its nodes may come later";
  EXPECT_FALSE(fits({"amd64"}, "!= admiral")) << "a manager runs no tasks";
  EXPECT_FALSE(fits({"arm64"}, "== admiral"));
  EXPECT_FALSE(fits({"s390x"}, "!= none"));
  EXPECT_TRUE(check_images_fit(web_with({}), {}, nodes).ok());
  EXPECT_EQ(check_images_fit(web_with({}), {{"web", {"amd64"}}}, {nodes[1]}).error().detail,
            "shop:1 is built for amd64, and the service's nodes are arm64. Build it with --platform linux/arm64.");
}

TEST(ImageFit, AServiceGetsAConstraintOnlyWhereItCouldMeetAnUnfitNode) {
  const std::vector<SwarmNode> mixed = {node_of("worker", "aarch64"), node_of("worker", "aarch64"),
                                        node_of("admiral", "x86_64")};
  const auto result = [](Composition composition, const ImageArchitectures& images,
                         const std::vector<SwarmNode>& nodes) {
    avoid_unfit_nodes(composition, images, nodes);
    return composition.document;
  };
  const ImageArchitectures x86{{"web", {"amd64"}}};
  const Composition plain = web_with({}), on_admirals = web_with({"node.labels.role == admiral"});
  EXPECT_EQ(result(plain, x86, mixed), web_with({"node.platform.arch != aarch64"}).document);
  EXPECT_EQ(result(plain, {{"web", {"arm64"}}}, mixed), web_with({"node.platform.arch != x86_64"}).document);
  EXPECT_EQ(result(on_admirals, x86, mixed), on_admirals.document);
  EXPECT_EQ(result(plain, {{"web", {"amd64", "arm64"}}}, mixed), plain.document);
  EXPECT_EQ(result(plain, {}, mixed), plain.document);
  EXPECT_EQ(result(plain, x86, {node_of("etcd", "aarch64"), node_of("worker", "x86_64")}), plain.document);
}

TEST(ImageFit, ARollConcernsTheServicesThatMayRunOnItsNodes) {
  const std::vector<SwarmNode> workers = {node_of("worker", "x86_64")};
  const auto found = [&](const Composition& composition, const ImageArchitectures& images) {
    return services_unfit_for(Architecture::kArm64, composition, images, workers);
  };
  EXPECT_THAT(found(web_with({}), {{"web", {"amd64"}}}).unfit, ElementsAre("web"));
  EXPECT_THAT(found(web_with({}), {{"web", {"amd64", "arm64"}}}).unfit, IsEmpty());
  EXPECT_THAT(found(web_with({}), {}).unknown, ElementsAre("web"));
  EXPECT_THAT(found(web_with({"node.labels.role == admiral"}), {{"web", {"amd64"}}}).unfit, IsEmpty());
}

}  // namespace image_fit_test
}  // namespace terrace
