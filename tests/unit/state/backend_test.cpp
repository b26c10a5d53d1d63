// Which state a root module has: what its block says, what was recorded, and what asks for `terrace init`.
#include "state/backend.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "support/memory_file_system.h"

namespace terrace::state {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// A backend with two arguments, whose states nobody opens.
class ShelfType final : public BackendType {
 public:
  ShelfType() {
    for (const char* name : {"place", "shelf"}) {
      schema::Attribute attribute;
      attribute.name = name;
      attribute.type = lang::Type::string();
      attribute.optional = true;
      block_.attributes.push_back(attribute);
    }
  }
  const schema::Block& arguments() const override { return block_; }
  std::vector<std::string> required() const override { return {"place"}; }
  std::string state_name(const lang::Value& settings, const std::string& workspace) const override {
    return settings.attribute("place").as_string() + "/" + workspace;
  }
  Task<Checked<std::unique_ptr<Backend>>> open(lang::Value, FileSystem&, std::string) override {
    co_return Checked<std::unique_ptr<Backend>>{};
  }

 private:
  schema::Block block_;
};

struct BackendsTest : testing::Test {
  test::MemoryFileSystem files;
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  SeededRandom random{7};
  ShelfType shelf;
  Backends backends{loop, random, {{"shelf", &shelf}}, {}};
  std::shared_ptr<config::Configuration> configuration;

  const config::Module& root(const std::string& block) {
    files.put("main.tf", block.empty() ? "" : "terraform {\n  backend \"" + block + "\n  }\n}\n");
    configuration = config::load_configuration(files, ".").value;
    return *configuration->root;
  }
  std::string refusal(const std::string& block) {
    const Checked<BackendChoice> choice = backends.chosen(files, root(block));
    return choice.diagnostics.has_errors() ? choice.diagnostics.items()[0].detail : "";
  }
};

TEST_F(BackendsTest, WhatTheBlockLeavesOutComesFromTheRecord) {
  EXPECT_THAT(refusal("shelf\" {\n shelf = \"2\""), HasSubstr("needs the argument \"place\""));
  Checked<BackendChoice> given = backends.configured(files, root("shelf\" {\n shelf = \"2\""), {"place=attic"});
  ASSERT_FALSE(given.diagnostics.has_errors());
  ASSERT_TRUE(backends.record(files, given.value).ok());
  EXPECT_EQ(files.mode(".terraform/terraform.tfstate"), 0600u);
  Checked<BackendChoice> chosen = backends.chosen(files, root("shelf\" {\n shelf = \"2\""));
  ASSERT_FALSE(chosen.diagnostics.has_errors());
  EXPECT_EQ(backends.state_name(chosen.value, "default"), "attic/default");
}

TEST_F(BackendsTest, AnotherPlaceThanTheRecordedOneAsksForInit) {
  ASSERT_TRUE(backends.record(files, backends.configured(files, root("shelf\" {\n place = \"attic\"")).value).ok());
  EXPECT_EQ(refusal("shelf\" {\n place = \"attic\""), "");
  EXPECT_THAT(refusal("shelf\" {\n place = \"cellar\""), HasSubstr("configuration block has changed"));
  EXPECT_THAT(refusal(""), HasSubstr("Unsetting the previously set backend \"shelf\""));
}

TEST_F(BackendsTest, OnlyWhatInitWasGivenComesFromTheRecord) {
  const std::string both = "shelf\" {\n place = \"attic\"\n shelf = \"2\"";
  ASSERT_TRUE(backends.record(files, backends.configured(files, root(both), {"place=cellar"}).value).ok());
  EXPECT_EQ(backends.state_name(backends.chosen(files, root(both)).value, "default"), "cellar/default");
  EXPECT_THAT(refusal("shelf\" {\n place = \"attic\""), HasSubstr("configuration block has changed"));
}

TEST_F(BackendsTest, TheRecordOfAnOlderReleaseIsUsedAndGetsItsHash) {
  files.put(".terraform/terraform.tfstate",
            R"({"version":3,"backend":{"type":"shelf","config":{"place":"attic","shelf":"2"},"hash":0}})");
  const std::string block = "shelf\" {\n shelf = \"2\"";
  ASSERT_FALSE(loop.run(backends.open(files, root(block), {})).diagnostics.has_errors());
  EXPECT_EQ(backends.state_name(backends.chosen(files, root(block)).value, "default"), "attic/default");
  EXPECT_THAT(refusal("shelf\" {"), HasSubstr("configuration block has changed"));
}

TEST_F(BackendsTest, ARecordOfWhatTerraceLacksIsAnError) {
  files.put(".terraform/terraform.tfstate", R"({"backend":{"type":"gcs","config":{},"hash":1}})");
  EXPECT_THAT(refusal(""), HasSubstr("records the backend \"gcs\""));
  files.put(".terraform/terraform.tfstate", R"({"backend":{"type":"shelf","config":{"place":"a","key":"b"}}})");
  EXPECT_THAT(refusal("shelf\" {"), HasSubstr("records the argument \"key\""));
}

TEST_F(BackendsTest, AJournalThatIsStillInAFileAsksForInit) {
  files.put("terraform.tfstate.journal", "{}");
  for (const char* block : {"shelf\" {\n place = \"attic\"", "local\" {\n path = \"other\""})
    EXPECT_THAT(refusal(block), HasSubstr("There is a state in terraform.tfstate.journal"));
}

TEST_F(BackendsTest, AStateThatIsStillInAFileAsksForInit) {
  files.put("terraform.tfstate", "{}");
  EXPECT_THAT(refusal("shelf\" {\n place = \"attic\""), HasSubstr("There is a state in terraform.tfstate"));
  files.put("terraform.tfstate", "");  // what a lock leaves
  EXPECT_EQ(refusal("shelf\" {\n place = \"attic\""), "");
}

TEST_F(BackendsTest, FilesThatWereSomewhereElseAskForInit) {
  const std::string one = "local\" {\n path = \"one.tfstate\"", two = "local\" {\n path = \"two.tfstate\"";
  ASSERT_NE(loop.run(backends.open(files, root(one), {})).value, nullptr);
  EXPECT_EQ(refusal(one), "");
  EXPECT_THAT(refusal(two), HasSubstr("configuration block has changed"));
  EXPECT_THAT(refusal(""), HasSubstr("Unsetting the previously set backend \"local\""));
  EXPECT_THAT(refusal("shelf\" {\n place = \"attic\""), HasSubstr("changed from \"local\" to \"shelf\""));
  EXPECT_THAT(refusal("local\" {"), HasSubstr("configuration block has changed"));
  ASSERT_TRUE(backends.record(files, BackendChoice{}).ok());
  EXPECT_EQ(refusal(""), "");
}

TEST_F(BackendsTest, TheUsualFilesNeedNoRecord) {
  for (const char* block : {"", "local\" {", "local\" {\n path = \"./terraform.tfstate\""})
    ASSERT_NE(loop.run(backends.open(files, root(block), {})).value, nullptr);
  EXPECT_FALSE(files.exists(".terraform/terraform.tfstate"));
  files.put(".terraform/terraform.tfstate",
            R"({"version":3,"backend":{"type":"local","config":{"path":null},"hash":1}})");
  EXPECT_EQ(refusal(""), "");
}

TEST_F(BackendsTest, TheFolderOfAStateIsMadeWithIt) {
  SystemFileSystem disk;
  const std::string folder = testing::TempDir() + "terrace-" + SystemRandom().uuid();
  LocalBackend local(disk, loop, random, {}, {folder + "/here/one.tfstate", "terraform.tfstate.d", "", "", "", 0});
  std::unique_ptr<StateStore> store = local.store("default");
  EXPECT_FALSE(loop.run(store->read()).diagnostics.has_errors());
  EXPECT_FALSE(disk.exists(folder));
  EXPECT_FALSE(loop.run(store->lock("OperationTypeApply", Duration{0})).has_errors());
  EXPECT_FALSE(loop.run(store->write("{}")).has_errors());
  EXPECT_EQ(*disk.read(folder + "/here/one.tfstate"), "{}");
  store.reset();
  std::filesystem::remove_all(folder);
}

TEST_F(BackendsTest, LocalWorkspacesHaveFoldersOfTheirOwn) {
  Checked<std::unique_ptr<Backend>> local =
      loop.run(backends.open(files, root("local\" {\n path = \"kept/here\""), {}));
  ASSERT_NE(local.value, nullptr);
  EXPECT_EQ(local.value->store("default")->name(), "kept/here");
  EXPECT_EQ(local.value->store("dev")->name(), "terraform.tfstate.d/dev/terraform.tfstate");
  files.put("terraform.tfstate.d/dev/terraform.tfstate", "{}");
  EXPECT_THAT(loop.run(local.value->workspaces()).value, ElementsAre("default", "dev"));
  ASSERT_TRUE(backends.select_workspace(files, "dev").ok());
  EXPECT_EQ(backends.workspace(files).value, "dev");
  EXPECT_FALSE(is_workspace_name("a/b"));
  EXPECT_TRUE(is_workspace_name("a-b.c"));
}

}  // namespace
}  // namespace terrace::state
