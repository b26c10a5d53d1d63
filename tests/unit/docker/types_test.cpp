#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "docker/docker_view.h"
#include "docker/volume.h"

namespace terrace {
namespace {

TEST(DockerTypes, ReadsVolumesFromBothFormsOfTheList) {
  const nlohmann::json list = nlohmann::json::parse(R"([
    {"Name": "shop_data", "Labels": null, "UsageData": {"Size": 12}},
    {"Name": "3f", "Labels": {"com.docker.volume.anonymous": ""}, "UsageData": {"Size": -1}}])");
  for (const char* path : {"/Volumes", "/VolumeUsage/Items"}) {
    nlohmann::json response;
    response[nlohmann::json::json_pointer(path)] = list;
    EXPECT_THAT(parse_volumes(response),
                testing::ElementsAre(testing::FieldsAre("shop_data", Labels(), false, 12U, ""),
                                     testing::FieldsAre("3f", testing::SizeIs(1), true, std::nullopt, "")));
  }
}

TEST(DockerTypes, ATaskInAnUnknownStateMayStillRun) {
  const SwarmTask task = parse_task({{"NodeID", "n"}, {"DesiredState", "shutdown"}, {"Status", {{"State", "later"}}}});
  EXPECT_EQ(task.state, TaskState::kUnknown);
  EXPECT_FALSE(task.should_run());
  EXPECT_TRUE(task.may_still_run());
}

}  // namespace
}  // namespace terrace
