// Tests the files of a run's input, and the command that reads them.
#include "node/worker/input_files.h"

#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/file_system.h"
#include "docker/task_input.h"
#include "node/apps/runs/run_services.h"

namespace terrace::node {
namespace input_files_test {

using Json = nlohmann::json;
using Words = std::vector<std::string>;
using namespace std::string_literals;

class InputFiles : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }
  std::string read(const char* name) const { return SystemFileSystem().read(folder_ + name).value(); }

  std::string folder_ = testing::TempDir() + "input-XXXXXX";
};

TEST_F(InputFiles, OnlyAWholeInputIsReleased) {
  ASSERT_TRUE(append_input(folder_, 0, "ab").ok());
  EXPECT_FALSE(append_input(folder_, 3, "d").ok());
  ASSERT_TRUE(append_input(folder_, 2, "cd").ok());
  ASSERT_TRUE(append_input(folder_, 0, "ab").ok()) << "a former leader may repeat any request";
  EXPECT_FALSE(release_input(folder_, 5, {"cat"}).ok());
  EXPECT_FALSE(is_input_released(folder_));
  ASSERT_TRUE(release_input(folder_, 4, {"cat", "", "-"}).ok());
  EXPECT_FALSE(append_input(folder_, 4, "e").ok());
  EXPECT_EQ(read(kInputFile), "abcd");
  EXPECT_EQ(read(kInputCommandFile), "cat\0\0-\0"s);
  for (int attempt = 0; attempt < 2; ++attempt) EXPECT_FALSE(delete_input(folder_).value()) << "it was read";
  EXPECT_EQ(read(kInputFile), "");
}

TEST_F(InputFiles, ALinkIsNotFollowed) {
  ASSERT_TRUE(SystemFileSystem().write_atomic(folder_ + "/other", "kept", 0600).ok());
  std::filesystem::create_symlink("other", folder_ + kInputFile);
  EXPECT_FALSE(append_input(folder_, 0, "x").ok());
  EXPECT_FALSE(delete_input(folder_).ok());
  EXPECT_EQ(read("/other"), "kept");
}

TEST(RunInput, ItsCommandIsThatOfARunWithoutInput) {
  const Json image{{"Entrypoint", Words{"image"}}, {"Cmd", Words{"usual"}}};
  const auto command_of = [&](const char* stated, const Words& entrypoint, const Words& arguments) {
    Json object;
    object["Spec"]["TaskTemplate"]["ContainerSpec"] = Json::parse(stated);
    records::Run run{"shop", "1", "web"};
    run.entrypoint = with_input_wait(entrypoint);
    run.command = arguments;
    Json spec = run_spec(run, parse_service(object))["TaskTemplate"]["ContainerSpec"];
    EXPECT_TRUE(has_input_wait(spec["Command"].get<Words>()));
    return command_after_input(Json{{"Entrypoint", spec["Command"]}, {"Cmd", spec["Args"]}}, image);
  };
  EXPECT_EQ(command_of("{}", {}, {}), (Words{"image", "usual"}));
  EXPECT_EQ(command_of("{}", {}, {"a"}), (Words{"image", "a"}));
  EXPECT_EQ(command_of(R"({"Args": ["own"]})", {}, {}), (Words{"image", "own"}));
  EXPECT_EQ(command_of(R"({"Command": ["service"]})", {}, {}), Words{"service"});
  EXPECT_EQ(command_of(R"({"Command": [""]})", {}, {"a"}), Words{"a"});
  EXPECT_EQ(command_of(R"({"Command": ["service"], "Args": ["own"]})", {"given"}, {}), Words{"given"});
}

TEST(RunInput, ItsMountsAreNoDataOfTheApplication) {
  Json spec = run_spec({"shop", "1", "web"}, parse_service(Json::object()));
  add_input_mounts(spec);
  EXPECT_EQ(spec["TaskTemplate"]["ContainerSpec"]["Mounts"].size(), 2U);
  EXPECT_THAT(parse_service_spec(spec).task.volumes, testing::IsEmpty());
}

}  // namespace input_files_test
}  // namespace terrace::node
