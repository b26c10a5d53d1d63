// Modules whose source names `const` variables.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/variables.h"
#include "support/memory_file_system.h"

namespace terrace::config {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class ConstantsTest : public testing::Test {
 protected:
  ConstantsTest() {
    for (const char* path : {"a/main.tf", "b/main.tf", "c/a/main.tf", "c/b/main.tf"}) files.put(path, "");
    files.put(
        "c/main.tf",
        "variable \"which\" {\n  type  = string\n  const = true\n}\nmodule \"in\" { source = \"./${var.which}\" }\n");
    files.put("main.tf", R"(
variable "x" {
  const   = true
  default = "a"
}
variable "plain" { default = "a" }
locals { y = var.x }
module "direct" { source = "./${var.x}" }
module "by_local" { source = "./${local.y}" }
module "passed" {
  source = "./c"
  which  = var.x
}
module "other" {
  source = "./c"
  which  = "b"
}
)");
  }
  // Returns the directories of the modules that are called, directly or indirectly.
  std::vector<std::string> directories(const VariableSources* variables = nullptr) {
    loaded = load_configuration(files, ".", ".terraform", variables);
    std::vector<std::string> found;
    for (const auto& [name, call] : loaded.value->root->calls) {
      if (call.module == nullptr) continue;
      found.push_back(call.module->directory);
      for (const auto& [inner, below] : call.module->calls) found.push_back(below.module->directory);
    }
    return found;
  }

  test::MemoryFileSystem files;
  Checked<std::shared_ptr<Configuration>> loaded;
};

TEST_F(ConstantsTest, FindTheModulesThatTheyName) {
  EXPECT_THAT(directories(), ElementsAre("a", "a", "c", "c/b", "c", "c/a"));
  EXPECT_TRUE(loaded.diagnostics.empty());
  files.put("terraform.tfvars", "x = \"b\"\n");
  EXPECT_THAT(directories(), ElementsAre("b", "b", "c", "c/b", "c", "c/b"));
  VariableSources given;
  given.options = {{VariableOption::Kind::kValue, "x=a"}};
  EXPECT_THAT(directories(&given), ElementsAre("a", "a", "c", "c/b", "c", "c/a"));
}

TEST_F(ConstantsTest, OthersAreNoUseForAModulesSource) {
  files.put("main.tf", "variable \"plain\" { default = \"a\" }\nmodule \"m\" { source = \"./${var.plain}\" }\n");
  directories();
  ASSERT_EQ(loaded.diagnostics.items().size(), 1U);
  EXPECT_THAT(loaded.diagnostics.items()[0].detail, HasSubstr("only literal values, const variables"));
}

}  // namespace
}  // namespace terrace::config
