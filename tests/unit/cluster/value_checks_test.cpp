// Tests that an invalid value is reported once, at its line in cluster.tfvars.
#include "cluster/value_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/loop.h"
#include "cluster/type_advice.h"
#include "cluster/values.h"
#include "diag/location.h"
#include "support/memory_file_system.h"

namespace terrace::cluster {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

struct ValueChecksTest : testing::Test {
  test::MemoryFileSystem files;
  stacks::StackGraph stacks;
  std::vector<SourceFilePtr> sources;

  ValueChecksTest() {
    const std::string common =
        "variable \"size\" {\n  type = number\n  default = 1\n  validation {\n    condition = var.size > 0\n"
        "    error_message = \"size must be positive.\"\n  }\n}\n";
    files.put("stacks/vpc/main.tf", common + "variable \"time_zone\" {\n  default = \"UTC\"\n}\n");
    files.put("stacks/etcd/main.tf",
              common +
                  "variable \"on\" {\n  type = bool\n  default = false\n}\n"
                  "variable \"from\" {\n  type = list(string)\n  default = []\n}\n"
                  "variable \"disks\" {\n  type = object({ root = optional(number, 16) })\n  default = {}\n}\n");
    VirtualClock clock;
    Loop loop(clock, nullptr);
    SeededRandom random(1);
    state::Backends backends(loop, random, {}, {});
    stacks = stacks::find_stacks(files, backends).value;
  }

  std::vector<Diagnostic> check(const std::string& text, const std::vector<std::string>& names = {"vpc", "etcd"},
                                const std::vector<config::VariableOption>& options = {}) {
    files.put(kValuesFile, text);
    return check_values(files, stacks, names, {}, options, sources).items();
  }
};

TEST_F(ValueChecksTest, ValidValuesAreAccepted) {
  EXPECT_THAT(check("size = 3\non = true\nfrom = [\"203.0.113.7/32\"]\ndisks = { root = 20 }\nother = 1\n"), IsEmpty());
}

TEST_F(ValueChecksTest, ATimeZoneIsLookedUpWhereThereIsADatabase) {
  EXPECT_THAT(check("time_zone = \"Europe/Berln\"\n"), IsEmpty());
  files.put("/usr/share/zoneinfo/Europe/Berlin", "");
  EXPECT_THAT(check("time_zone = \"Europe/Berlin\"\n"), IsEmpty());
  EXPECT_THAT(check("time_zone = \"Europe/Berln\"\n").at(0).detail, HasSubstr("is not in this machine's"));
}

TEST_F(ValueChecksTest, ARuleOfTwoStacksIsReportedOnceAtTheLine) {
  const std::vector<Diagnostic> found = check("on = true\nsize = 0\n");
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].detail, "size must be positive.");
  EXPECT_EQ(found[0].subject.file->path, kValuesFile);
  EXPECT_EQ(start_position(found[0].subject).line, 2U);
}

TEST_F(ValueChecksTest, OnlyTheStacksOfTheRunAreChecked) {
  EXPECT_THAT(check("on = 7\n", {"vpc"}), IsEmpty());
}

TEST_F(ValueChecksTest, AnOptionIsNamedAsTheOrigin) {
  const std::vector<Diagnostic> found =
      check("size = 1\n", {"vpc"}, {{config::VariableOption::Kind::kValue, "size=-1"}});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_THAT(found[0].detail, HasSubstr("The value comes from -var=size."));
}

TEST_F(ValueChecksTest, AWrongTypeGetsAHint) {
  for (const auto& [text, hint] :
       {std::pair("on = yes\n", "Write true or false"), std::pair("on = \"yes\"\n", "Write true or false"),
        std::pair("from = \"203.0.113.7/32\"\n", "Write a list"), std::pair("size = \"three\"\n", "Write a number"),
        std::pair("from = [203.0.113.7/32]\n", "Write addresses in quotes: \"203.0.113.7/32\""),
        std::pair("from = [\"a\", b]\n", "from contains a word without quotes"),
        std::pair("disks = { root = big }\n", "disks contains a word without quotes"),
        std::pair("disks = { rot = 20 }\n",
                  "disks has no attribute \"rot\". Its attributes are root. Did you mean \"root\"?")}) {
    const std::vector<Diagnostic> found = check(text);
    ASSERT_EQ(found.size(), 1U) << text;
    EXPECT_THAT(found[0].detail, HasSubstr(hint)) << text;
    EXPECT_EQ(start_position(found[0].subject).line, 1U) << text;
  }
}

TEST(TypeAdvice, HasAnExampleOfEveryType) {
  for (const auto& [type, advice] :
       {std::pair("set(number)", "Write a list of numbers. For example:\n\n  x = [1]"),
        std::pair("map(list(string))", "Write a map of lists. For example:\n\n  x = { \"name\" = [\"text\"] }"),
        std::pair("tuple([bool, string])", "Write a list of exactly 2 values. For example:\n\n  x = [true, \"text\"]"),
        std::pair("object({ a = optional(number, 7), b = bool })",
                  "attributes a, b. For example:\n\n  x = { a = 7, b = true }")}) {
    test::MemoryFileSystem files;
    files.put("x/main.tf", std::string("variable \"x\" {\n  type = ") + type + "\n}\n");
    const auto loaded = config::load_configuration(files, "x");
    EXPECT_THAT(type_advice(loaded.value->root->variables.at("x"), {}, [](const lang::Value&) { return true; }),
                testing::EndsWith(advice));
  }
}

}  // namespace
}  // namespace terrace::cluster
