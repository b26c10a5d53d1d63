#include "modules/hcl1.h"

#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::modules {
namespace {

TEST(Hcl1, EachSpellingOfASettingMeansTheSame) {
  for (const char* text :
       {R"(host "a" { services = { "m.v1" = "${x}" } })",
        R"("host" a { services { m.v1 = "${x}", other = 1 } } # comment)",
        "/* a\n*/ host = {\r\n \"a\" = { services = { \"m.v1\" = \"${x}\", }, } } // end",
        "# old line ends\rhost a services {\r m.v1 = \"${x}\"\r}\r", R"(host a services { "m.v1" = "\u0024{x}" })",
        R"( {"host": [{"a": {"services": {"m.v1": "${x}", "list": [1, "b",]}}}]})"}) {
    const Result<Setting, std::string> read = parse_hcl1(text, "file");
    ASSERT_TRUE(read.ok()) << read.error();
    EXPECT_EQ((*read)["host"]["a"]["services"]["m.v1"].text, "${x}") << text;
  }
  EXPECT_EQ((*parse_hcl1("a = <<END\n b\nEND\nc = 1", "file"))["a"].text, " b\n");
}

TEST(Hcl1, AnErrorNamesItsLine) {
  for (const std::string& text :
       std::vector<std::string>{"a {", "a = \"b", "a = [1 2]", "a", "}", "a = <<END", "/* a", "a = \"\\",
                                std::string(100, '{'), "a = " + std::string(100'000, '[')})
    EXPECT_THAT(parse_hcl1("b = 1\n" + text, "file").error(), testing::StartsWith("file line 2: "));
}

TEST(Hcl1, AnyTextIsReadOrRefused) {
  const std::vector<std::string> parts = {"a", "\"", "\"b\"", "{", "}",  "[",  "]",   "=", ":",
                                          ",", "\n", " ",     "#", "/*", "*/", "<<a", "\\"};
  std::mt19937 dice(1);
  int valid = 0;
  for (int round = 0; round < 5000; ++round) {
    std::string text;
    for (auto count = dice() % 12; count > 0; --count) text += parts[dice() % parts.size()];
    valid += parse_hcl1(text, "file").ok() ? 1 : 0;
  }
  EXPECT_GT(valid, 100);
}

}  // namespace
}  // namespace terrace::modules
