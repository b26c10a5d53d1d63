// Tests the block or JSON path that an error is attributed to.
#include "cli/block_header.h"

#include <gtest/gtest.h>

namespace terrace::cli {
namespace {

std::string header_at(const SourceFile& file, const std::string& place) {
  return block_header(file, static_cast<uint32_t>(file.text.find(place)));
}

TEST(BlockHeaderTest, NamesTheBlockAroundAPlace) {
  const SourceFile file{"main.tf", "locals {\n  a = 1\n}\nresource \"x\" \"y\" {\n  b {\n    c = 2\n  }\n}\n# end\n"};
  EXPECT_EQ(header_at(file, "a = 1"), "locals");
  EXPECT_EQ(header_at(file, "c = 2"), "resource \"x\" \"y\"");
  EXPECT_EQ(header_at(file, "resource"), "");
  EXPECT_EQ(header_at(file, "# end"), "");
}

TEST(BlockHeaderTest, NamesThePathInJson) {
  const SourceFile file{"main.tf.json", R"({"a": {"b": [1, {"c\"": "{", "d": 4}, 5]}, "e": 6})"};
  EXPECT_EQ(header_at(file, "4}"), "a.b[1]");
  EXPECT_EQ(header_at(file, "5]"), "a.b");
  EXPECT_EQ(header_at(file, "6}"), "");
}

TEST(BlockHeaderTest, AnotherTextOfTheSameFileIsReadAgain) {
  EXPECT_EQ(header_at({"main.tf", "locals {\n  a = 1\n}\n"}, "a"), "locals");
  EXPECT_EQ(header_at({"main.tf", "module \"m\" {\n  a = 1\n}\n"}, "a ="), "module \"m\"");
}

}  // namespace
}  // namespace terrace::cli
