#include "stacks/stacks.h"
#include "stacks/state_places.h"

#include <unistd.h>

#include <cstdlib>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::stacks {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// A cluster directory in a folder of its own, which is the working directory while the test runs.
class StacksTest : public testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/stacks_XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    folder = name;
    ASSERT_EQ(chdir(name), 0);
  }
  void TearDown() override {
    ASSERT_EQ(chdir("/"), 0);
    ASSERT_EQ(std::system(("rm -r " + folder).c_str()), 0);
  }

  void stack(const std::string& name, const std::vector<std::string>& needs) {
    std::string text = "resource \"terraform_data\" \"x\" {}\n";
    for (const std::string& need : needs) {
      text += "data \"terraform_remote_state\" \"" + need +
              "\" {\n  backend = \"local\"\n  config = {\n    path = \"${path.module}/../" + need +
              "/terraform.tfstate\"\n  }\n}\n";
    }
    ASSERT_TRUE(files.make_directories("stacks/" + name, 0777));
    ASSERT_TRUE(files.write_atomic("stacks/" + name + "/main.tf", text, 0644));
  }

  SystemFileSystem files;
  VirtualClock clock;
  Loop loop{clock, nullptr};
  SeededRandom random{1};
  state::Backends backends{loop, random, {}, {}};
  std::string folder;
};

class ForEachTest : public StacksTest {
 protected:
  Checked<StackGraph> with(const std::string& for_each) {
    for (const char* name : {"vpc", "s3", "app"}) stack(name, {});
    const std::string text =
        "variable \"v\" {}\ndata \"terraform_remote_state\" \"all\" {\nfor_each = " + for_each +
        "\nbackend = \"local\"\nconfig = { path = \"${path.module}/../${each.value}/terraform.tfstate\" }\n}\n";
    EXPECT_TRUE(files.write_atomic("stacks/app/main.tf", text, 0644));
    return find_stacks(files, backends);
  }
};

TEST_F(ForEachTest, EachInstanceIsADependencyAndMovesToABucket) {
  const Checked<StackGraph> graph = with(R"(toset(["vpc", "s3"]))");
  ASSERT_TRUE(graph.diagnostics.empty());
  EXPECT_THAT(graph.value.at("app").needs, ElementsAre("s3", "vpc"));
  EXPECT_THAT(
      with_states_in(files, graph.value, {"states", "us-west-2", ""}).value,
      testing::Contains(testing::Field(&ChangedFile::text, HasSubstr("key    = \"${each.key}/terraform.tfstate\""))));
}

TEST_F(ForEachTest, KeysThatAreNoStacksAreNotRewritten) {
  const Checked<StackGraph> graph = with(R"({ network = "vpc", buckets = "s3" })");
  EXPECT_THAT(graph.value.at("app").needs, ElementsAre("s3", "vpc"));
  EXPECT_TRUE(with_states_in(files, graph.value, {"states", "us-west-2", ""}).diagnostics.has_errors());
}

TEST_F(ForEachTest, MissingStacksAndUnknownKeysAreNamed) {
  EXPECT_EQ(with(R"(toset(["vcp"]))").diagnostics.items().at(0).summary, "Missing stack");
  EXPECT_EQ(with("var.v").diagnostics.items().at(0).summary, "Unknown dependency");
}

class ValuesDecideTest : public StacksTest {
 protected:
  void SetUp() override {
    StacksTest::SetUp();
    for (const char* name : {"vpc", "app"}) stack(name, {});
    ASSERT_TRUE(files.write_atomic(kValuesFile, "", 0644));
  }

  // app reads the state of `other` if var.on says so.
  void read_if_on(const std::string& other) {
    const std::string text =
        "variable \"on\" {\n  type    = bool\n  default = false\n}\n\ndata \"terraform_remote_state\" \"other\" {\n"
        "  count = var.on ? 1 : 0\n\n  backend = \"local\"\n\n  config = {\n    path = \"${path.module}/../" +
        other + "/terraform.tfstate\"\n  }\n}\n";
    ASSERT_TRUE(files.write_atomic("stacks/app/main.tf", text, 0644));
  }
};

TEST_F(ValuesDecideTest, EverySourceOfValuesDecidesADependency) {
  read_if_on("vpc");
  EXPECT_THAT(find_stacks(files, backends).value.at("app").needs, ElementsAre());
  EXPECT_THAT(find_stacks(files, backends, {{"TF_VAR_on", "true"}}).value.at("app").needs, ElementsAre("vpc"));
  ASSERT_TRUE(files.write_atomic(kValuesFile, "on = true\n", 0644));
  EXPECT_THAT(find_stacks(files, backends).value.at("app").needs, ElementsAre("vpc"));
  const config::VariableOption off{config::VariableOption::Kind::kValue, "on=false"};
  EXPECT_THAT(find_stacks(files, backends, {}, {off}).value.at("app").needs, ElementsAre());
}

TEST_F(ValuesDecideTest, AStackMayBeMissingWhileItIsNotRead) {
  read_if_on("gone");
  EXPECT_TRUE(find_stacks(files, backends).diagnostics.empty());
  EXPECT_EQ(find_stacks(files, backends, {{"TF_VAR_on", "true"}}).diagnostics.items().at(0).summary, "Missing stack");
}

TEST_F(ValuesDecideTest, ASourceThatIsNotReadMovesToTheBucketToo) {
  read_if_on("vpc");
  const StatePlace place{"states", "us-west-2", "work"};
  const std::string moved = reading_from(place, files.read("stacks/app/main.tf").value());
  EXPECT_THAT(moved, HasSubstr("\"vpc/terraform.tfstate\""));
  EXPECT_EQ(written_place(files).bucket, "");
  const Checked<std::vector<ChangedFile>> changed = with_states_in(files, find_stacks(files, backends).value, place);
  for (const ChangedFile& file : changed.value) ASSERT_TRUE(files.write_atomic(file.path, file.text, 0644));
  EXPECT_EQ(files.read("stacks/app/main.tf").value(), moved);
  EXPECT_EQ(backend_text(written_place(files), "app"), backend_text(place, "app"));
}

TEST_F(StacksTest, OrderAndSelectionFollowTheRemoteStates) {
  stack("worker", {"vpc", "etcd"});
  stack("etcd", {"vpc", "s3"});
  stack("vpc", {});
  stack("s3", {});
  Checked<StackGraph> graph = find_stacks(files, backends);
  ASSERT_FALSE(graph.diagnostics.has_errors());
  EXPECT_THAT(graph.value.at("worker").needs, ElementsAre("etcd", "vpc"));
  EXPECT_THAT(graph.value.select({}, false, false).value, ElementsAre("s3", "vpc", "etcd", "worker"));
  EXPECT_THAT(graph.value.select({"etcd"}, false, false).value, ElementsAre("s3", "vpc", "etcd"));
  EXPECT_THAT(graph.value.select({"etcd"}, true, false).value, ElementsAre("etcd"));
  EXPECT_THAT(graph.value.select({"vpc"}, false, true).value, ElementsAre("vpc", "etcd", "worker"));
}

TEST_F(StacksTest, AnUnknownNameIsRefusedWithWhatThereIs) {
  stack("vpc", {});
  Checked<std::vector<std::string>> selected = find_stacks(files, backends).value.select({"vpx"}, false, false);
  ASSERT_TRUE(selected.diagnostics.has_errors());
  EXPECT_THAT(selected.diagnostics.items()[0].detail, HasSubstr("Did you mean \"vpc\"?"));
}

TEST_F(StacksTest, AMissingStackIsToldAtItsPlace) {
  stack("etcd", {"vpc"});
  Checked<StackGraph> graph = find_stacks(files, backends);
  ASSERT_TRUE(graph.diagnostics.has_errors());
  EXPECT_EQ(graph.diagnostics.items()[0].summary, "Missing stack");
  EXPECT_TRUE(graph.diagnostics.items()[0].subject.valid());
}

TEST_F(StacksTest, ACircleIsShownAsAPath) {
  stack("a", {"b"});
  stack("b", {"c"});
  stack("c", {"a"});
  Checked<StackGraph> graph = find_stacks(files, backends);
  ASSERT_TRUE(graph.diagnostics.has_errors());
  EXPECT_THAT(graph.diagnostics.items()[0].detail, HasSubstr("a → b → c → a"));
}

}  // namespace
}  // namespace terrace::stacks
