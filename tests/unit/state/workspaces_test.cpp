// The selected workspace and the local states of workspaces, on a real disk: their names become parts of paths.
#include <cstdlib>
#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "state/backend.h"

namespace terrace::state {
namespace {

using testing::HasSubstr;

struct WorkspacesTest : testing::Test {
  std::string folder = std::filesystem::temp_directory_path() / "terrace-workspaces-XXXXXX";
  SystemFileSystem files;
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  SeededRandom random{7};

  WorkspacesTest() { folder = mkdtemp(folder.data()); }
  ~WorkspacesTest() override { std::filesystem::remove_all(folder); }

  Checked<std::string> selected(const std::string& variable, const std::string& record) {
    Backends::Options options;
    options.data_directory = folder;
    options.workspace = variable;
    Backends backends(loop, random, {}, options);
    EXPECT_TRUE(files.write_atomic(folder + "/environment", record, 0644).ok());
    return backends.workspace(files);
  }
};

TEST_F(WorkspacesTest, ANameThatLeadsElsewhereIsRejected) {
  EXPECT_EQ(selected("", "").value, "default");
  EXPECT_EQ(selected("", "dev\r\n").value, "dev");
  EXPECT_EQ(selected("ci-12", "dev").value, "ci-12");
  for (const char* name : {"../../x", "a/b", "..", "/etc"}) {
    Checked<std::string> found = selected(name, "dev");
    ASSERT_TRUE(found.diagnostics.has_errors()) << name;
    EXPECT_THAT(found.diagnostics.items()[0].detail, HasSubstr("TF_WORKSPACE"));
    found = selected("", name);
    ASSERT_TRUE(found.diagnostics.has_errors()) << name;
    EXPECT_THAT(found.diagnostics.items()[0].detail, HasSubstr(folder + "/environment"));
  }
}

TEST_F(WorkspacesTest, DeletingOneKeepsTheTargetOfALink) {
  ASSERT_TRUE(files.make_directories(folder + "/mine", 0777).ok());
  ASSERT_TRUE(files.write_atomic(folder + "/mine/terraform.tfstate", "precious", 0600).ok());
  ASSERT_TRUE(files.make_directories(folder + "/states/plain", 0777).ok());
  ASSERT_TRUE(files.write_atomic(folder + "/states/plain/terraform.tfstate", "x", 0600).ok());
  std::filesystem::create_symlink(folder + "/mine", folder + "/states/linked");
  LocalBackend::Options options;
  options.workspace_dir = folder + "/states";
  LocalBackend backend(files, loop, random, {}, options);
  for (const char* name : {"linked", "plain", "none"})
    EXPECT_FALSE(loop.run(backend.remove(name)).has_errors()) << name;
  EXPECT_EQ(*files.read(folder + "/mine/terraform.tfstate"), "precious");
  EXPECT_TRUE(files.list(folder + "/states")->empty());
}

}  // namespace
}  // namespace terrace::state
