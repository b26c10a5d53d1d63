// Lines and columns of the bytes of a file.
#include "diag/location.h"

#include <gtest/gtest.h>

#include <string>

namespace terrace {
namespace {

// Returns the location of the first "x" in the text.
std::string location_of_x(const std::string& text) {
  const SourceFile file{"f", text};
  const auto at = static_cast<uint32_t>(text.find('x'));
  return file_and_range({&file, at, at + 1});
}

TEST(Location, CountsLinesAndCharacters) {
  EXPECT_EQ(location_of_x("x"), "f:1,1-2");
  EXPECT_EQ(location_of_x("a\n\n\t x\n"), "f:3,3-4");
  EXPECT_EQ(location_of_x("a\r\nb x\r\n"), "f:2,3-4");
  EXPECT_EQ(location_of_x("\xef\xbb\xbf x"), "f:1,2-3");
  EXPECT_EQ(location_of_x("e\xcc\x81\xf0\x9f\x91\xa8\xe2\x80\x8d\xf0\x9f\x91\xa9x"), "f:1,3-4");
}

TEST(Location, NamesTheLastLineOfARangeOverSeveral) {
  const SourceFile file{"f", "a = [\n]\n"};
  EXPECT_EQ(file_and_range({&file, 4, 7}), "f:1,5-2,2");
  EXPECT_EQ(file_and_line({&file, 6, 7}), "f:2");
}

TEST(Location, HandlesTheEdgesOfAFile) {
  const SourceFile file{"f",
                        "\xef\xbb\xbf"
                        "a\n"};
  EXPECT_EQ(file_and_range({&file, 0, 3}), "f:1,1-1");
  EXPECT_EQ(file_and_range({&file, 5, 9}), "f:2,1-1");
  const SourceFile empty{"f", ""};
  EXPECT_EQ(file_and_range({&empty, 0, 1}), "f:1,1-1");
  EXPECT_EQ(file_and_range({}), "");
  EXPECT_EQ(file_and_line({}), "");
}

}  // namespace
}  // namespace terrace
