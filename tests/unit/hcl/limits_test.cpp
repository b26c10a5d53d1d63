// Input that is too deep or too large is rejected, and long input takes linear time.
#include <ctime>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "hcl/json.h"
#include "hcl/parser.h"
#include "hcl/source.h"

namespace terrace::hcl {
namespace {

std::string repeated(const std::string& text, std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += text;
  return all;
}

std::string problem_of(std::string text, const std::string& name = "x.tf") {
  auto source = std::make_shared<SourceFile>(SourceFile{name, std::move(text)});
  Checked<File> file = name.ends_with(".json") ? parse_json_file(source) : parse_file(source);
  return file.diagnostics.has_errors() ? file.diagnostics.items()[0].summary : "";
}

TEST(Limits, OfDepth) {
  for (const char* open : {"[", "{a=", "(", "-", "!", "f(", "\"${", "a[", "x ? y : "})
    EXPECT_EQ(problem_of("v = " + repeated(open, 200000)), "Nesting too deep") << open;
  EXPECT_EQ(problem_of("v = a" + repeated("[0].b", 200000)), "") << "steps are a list";
  EXPECT_EQ(problem_of(repeated("b {\n", 200000)), "Nesting too deep");
  EXPECT_EQ(problem_of("{\"v\":" + repeated("[", 200000), "x.tf.json"), "Nesting too deep");
  EXPECT_EQ(problem_of("{\"v\":" + repeated("{\"a\":", 200000), "x.tf.json"), "Nesting too deep");
}

TEST(Limits, OfSizeAndEncoding) {
  EXPECT_EQ(problem_of(std::string(kMaxSourceBytes + 1, '#')), "File too large");
  EXPECT_EQ(problem_of("a = \"K\xf6ln\"\nb = \"\xff\"\n"), "Invalid character encoding");
  EXPECT_EQ(problem_of("{\"a\": \"K\xf6ln\"}", "x.tf.json"), "Invalid character encoding");
  std::string utf16 = "\xff\xfe";
  for (char c : std::string("a = 1\n")) utf16 += {c, '\0'};
  auto source = std::make_shared<SourceFile>(SourceFile{"x.tf", utf16});
  EXPECT_EQ(parse_file(source).diagnostics.items().size(), 1U);
}

TEST(Limits, InvisibleCharactersAreNamed) {
  for (const auto& [character, name] :
       {std::pair(std::string("\u00a0"), "U+00A0, a non-breaking space"),
        std::pair(std::string("\u200b"), "U+200B, an invisible character"), std::pair(std::string("\u3000"), "U+3000"),
        std::pair(std::string("\x1a"), "U+001A"), std::pair(std::string(1, '\0'), "U+0000")}) {
    const Checked<File> file = parse_file(std::make_shared<SourceFile>(SourceFile{"x.tf", "a = " + character + "1\n"}));
    ASSERT_TRUE(file.diagnostics.has_errors()) << name;
    EXPECT_NE(file.diagnostics.items()[0].detail.find(name), std::string::npos) << file.diagnostics.items()[0].detail;
  }
}

TEST(Limits, StrayLineEndingsAreNamed) {
  EXPECT_EQ(problem_of("# network\ra = 1\r"), "Unsupported line ends");
  EXPECT_EQ(problem_of("# network\ra = 1\n"), "Unsupported line ends");
  EXPECT_EQ(problem_of("a = 1\r\n"), "");
  EXPECT_EQ(problem_of("a = <<-EOT \r\nx\r\nEOT\r\n"), "Invalid heredoc");
}

TEST(Limits, LongTextsCostLinearTime) {
  const std::string line = "    some line of a script with ${var.value} in it\n";
  auto seconds = [&](std::size_t lines) {
    const std::clock_t start = std::clock();  // processor time, which other programs do not affect
    EXPECT_EQ(problem_of("a = <<-EOT\n" + repeated(line, lines) + "  EOT\n"), "");
    EXPECT_EQ(problem_of("a = <<-EOT\n" + repeated("    plain\n", lines) + "  EOT\n"), "");
    return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  };
  const double few = seconds(4000);
  // Sixteen times as many lines would cost 256 times as much if each were joined to all before it.
  EXPECT_LT(seconds(64000), 100 * few);
}

}  // namespace
}  // namespace terrace::hcl
