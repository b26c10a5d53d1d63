// What the operator has chosen, and what is said of names that nothing takes.
#include "cluster/values.h"
#include "diag/location.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "support/memory_file_system.h"

namespace terrace::cluster {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct ValuesTest : testing::Test {
  test::MemoryFileSystem files;
  stacks::StackGraph stacks;

  ValuesTest() {
    const std::string common = "variable \"cluster_name\" {}\nvariable \"region\" {}\n";
    files.put("stacks/vpc/main.tf", common);
    files.put("stacks/etcd/main.tf", common + "variable \"etcd_size\" { default = 1 }\n");
    VirtualClock clock;
    Loop loop(clock, nullptr);
    SeededRandom random(1);
    state::Backends backends(loop, random, {}, {});
    stacks = stacks::find_stacks(files, backends).value;
  }

  Checked<Values> read(const std::string& text, std::vector<std::string> options = {}) {
    files.put(kValuesFile, "cluster_name = \"a\"\nregion = \"us-west-2\"\n" + text);
    std::vector<config::VariableOption> given;
    for (std::string& option : options) given.push_back({config::VariableOption::Kind::kValue, std::move(option)});
    return read_values(files, stacks, {}, given);
  }

  static std::vector<std::string> summaries(const Diagnostics& diagnostics) {
    std::vector<std::string> all;
    for (const Diagnostic& each : diagnostics.items()) all.push_back(each.summary);
    return all;
  }
};

TEST_F(ValuesTest, AnOptionIsForTheStacksThatDeclareIt) {
  const Checked<Values> values = read("", {"etcd_size=3"});
  EXPECT_THAT(summaries(values.diagnostics), IsEmpty());
  EXPECT_THAT(summaries(values.value.unused), IsEmpty());
  EXPECT_EQ(values.value.all.at("etcd_size").as_string(), "3");
}

TEST_F(ValuesTest, NamesThatNoStackDeclaresAreTold) {
  const Checked<Values> values = read("etcd_szie = 3\n", {"nope=1"});
  EXPECT_THAT(summaries(values.diagnostics), IsEmpty());
  ASSERT_THAT(summaries(values.value.unused),
              ElementsAre("Value for undeclared variable", "Value for undeclared variable"));
  const Diagnostic& misspelt = values.value.unused.items()[0];
  EXPECT_EQ(misspelt.severity, Severity::kError);
  EXPECT_EQ(start_position(misspelt.subject).line, 3U);
  EXPECT_THAT(misspelt.detail, HasSubstr("Did you mean \"etcd_size\"?"));
  EXPECT_EQ(values.value.unused.items()[1].severity, Severity::kError);
}

TEST_F(ValuesTest, AValueOfAStackThatWasRemovedMayStay) {
  const Checked<Values> values = read("rds_storage_gib = 20\n");
  ASSERT_THAT(summaries(values.value.unused), ElementsAre("Value for undeclared variable"));
  EXPECT_EQ(values.value.unused.items()[0].severity, Severity::kWarning);
}

TEST_F(ValuesTest, AFileThatCannotBeReadIsAllThatIsSaid) {
  EXPECT_THAT(summaries(read("x = [\n").diagnostics), ElementsAre("Missing expression"));
}

}  // namespace
}  // namespace terrace::cluster
