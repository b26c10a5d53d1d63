// jsondecode and yamldecode reject invalid input, and input that would exhaust memory or never finish.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "lang/json.h"
#include "lang/yaml.h"

namespace terrace::lang {
namespace {

std::string repeated(const std::string& text, std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += text;
  return all;
}

TEST(DecodeJson, AcceptsExactlyTheGrammar) {
  for (const char* good : {"0", "-0", "1.5e-3", "[1E400]", "\"\\ud800\"", " {\"a\" : [ ] } "})
    EXPECT_TRUE(decode_json(good)) << good;
  for (const char* bad :
       {"01", "1.", ".5", "1.5.2", "--1", "1e", "+1", "\"a\tb\"", "\"a\nb\"", "[1,]", "{\"a\":1,}", "nul", "1 2", ""})
    EXPECT_FALSE(decode_json(bad)) << bad;
  EXPECT_EQ(decode_json("[1e999999]").error(), "the number 1e999999 is too large or too small");
}

TEST(DecodeJson, HasALimitOfDepth) {
  EXPECT_TRUE(decode_json(repeated("[", 900) + repeated("]", 900)));
  EXPECT_FALSE(decode_json(repeated("[", 200000)));
  EXPECT_FALSE(decode_json(repeated("{\"a\":", 200000)));
}

TEST(DecodeYaml, RejectsAnOpenQuote) {
  for (const char* open : {"a: \"b\nc: 1\n", "a: 'b\n\n  ", "- \"b"}) EXPECT_FALSE(decode_yaml(open)) << open;
  for (const char* closed : {"a: \"b\n  c\"\n", "a: |\n  'b", "b", "---\n"}) EXPECT_TRUE(decode_yaml(closed)) << closed;
  EXPECT_FALSE(decode_yaml(""));
  EXPECT_TRUE(decode_yaml("[").error().starts_with("on line 1,"));
}

TEST(DecodeYaml, EndsAndStaysSmall) {
  EXPECT_TRUE(decode_yaml("a: 1\n"));
  for (const char* more : {"a: 1\n---\nb: 2\n", "'a' ]", "- a\n]\n"}) EXPECT_FALSE(decode_yaml(more)) << more;
  EXPECT_FALSE(decode_yaml(repeated("[", 200000)));
  EXPECT_FALSE(decode_yaml(repeated("- ", 200000)));
  // Each line expands to ten copies of the previous one.
  std::string aliases = "a0: &a0 x\n";
  for (int i = 1; i < 12; ++i) {
    aliases += fmt::format("a{0}: &a{0} [", i);
    for (int j = 0; j < 10; ++j) aliases += fmt::format("{}*a{}", j > 0 ? ", " : "", i - 1);
    aliases += "]\n";
  }
  Result<Value, std::string> value = decode_yaml(aliases);
  ASSERT_FALSE(value);
  EXPECT_NE(value.error().find("is larger than 128 MiB"), std::string::npos) << value.error();
}

}  // namespace
}  // namespace terrace::lang
