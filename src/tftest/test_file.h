// Parses the files of `terrace test` (https://developer.hashicorp.com/terraform/language/tests). runner.h executes
// them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "config/module.h"
#include "diag/diagnostic.h"
#include "hcl/ast.h"
#include "plan/plan.h"

namespace terrace::tftest {

using Arguments = std::map<std::string, hcl::Attribute>;

// An `override_resource`, `override_data` or `override_module` block.
struct Override {
  bool is_module = false;
  std::string target;                       // module.a["x"].aws_vpc.main[0]; a missing key means all instances
  std::string object;                       // the same without keys
  const hcl::Expression* values = nullptr;  // an object; null for none
  bool in_plan = false;                     // known before the apply
  SourceRange range;                        // of the target
};

// A `mock_resource` or `mock_data` block.
struct MockType {
  bool is_data = false;
  std::string type;
  const hcl::Expression* defaults = nullptr;  // an object; null for none
  bool in_plan = false;
  SourceRange range;
};

// A `provider` or `mock_provider` block of the test file.
struct TestProvider {
  std::string name, alias;
  const hcl::Body* body = nullptr;  // null for a mock
  std::vector<MockType> types;
  std::vector<Override> overrides;  // apply wherever this provider is used
  SourceRange range;

  std::string text() const { return alias.empty() ? name : name + "." + alias; }
};

// An entry of `expect_failures`: an object of the module under test whose conditions must fail.
struct ExpectedFailure {
  std::string object;    // var.a, output.a, check.a, aws_vpc.main
  std::string instance;  // aws_vpc.main[0]; empty for any
  SourceRange range;
};

struct Run {
  std::string name;
  bool applies = true;
  plan::Mode mode = plan::Mode::kNormal;
  bool refresh = true;
  std::vector<std::string> targets, replaces;
  std::string module = ".";  // the directory under test
  std::string state_key;     // runs with the same key share a state
  bool is_parallel = false;
  Arguments variables;
  std::map<std::string, config::ProviderReference>
      providers;  // maps the module's provider names to the test's; empty passes all
  std::vector<config::CheckRule> asserts;
  std::vector<ExpectedFailure> expected;
  std::vector<Override> overrides;
  SourceRange range;
};

struct TestFile {
  std::string path;
  config::Module declared;  // its `variable` blocks
  Arguments variables;
  std::vector<TestProvider> providers;
  std::vector<Override> overrides;
  std::vector<Run> runs;
  std::vector<hcl::File> files;  // the test file, and the files that its mocks name
};

// Returns the test files in the root module's directory and in `test_directory`, sorted.
std::vector<std::string> find_test_files(FileSystem& files, const std::string& test_directory);
Checked<TestFile> read_test_file(FileSystem& files, const std::string& path);

}  // namespace terrace::tftest
