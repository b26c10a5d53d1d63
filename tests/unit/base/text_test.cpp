#include "base/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/duration.h"
#include "base/encoding.h"

namespace terrace {
namespace {

TEST(Text, IsSplitJoinedAndCompared) {
  EXPECT_THAT(split(",a,,b", ','), testing::ElementsAre("", "a", "", "b"));
  EXPECT_EQ(joined(split(",a,,b", ','), ","), ",a,,b");
  EXPECT_EQ(edit_distance("kitten", "sitting"), 3U);
  EXPECT_EQ(edit_distance("", "ab"), 2U);
}

TEST(Base64, StrictlyIsOnlyWhatIsWritten) {
  for (const char* bytes : {"", "a", "ab", "abc", "\xfb\xff"}) {
    EXPECT_EQ(base64_decode_strictly(base64_encode(bytes) + "\r\n"), bytes);
    EXPECT_EQ(base64_decode(base64_url(bytes)), bytes);
  }
  for (const char* wrong : {"YQ", "YQ=", "Y===", "====", "YQ==YQ==", "-_8=", "YW I", "YQ=a"})
    EXPECT_EQ(base64_decode_strictly(wrong), std::nullopt) << wrong;
}

TEST(Base64, KeepsEveryByteAroundTheEndOfABlock) {
  for (size_t size = 49'148; size < 49'157; ++size) {
    std::string bytes;
    while (bytes.size() < size) bytes += static_cast<char>(bytes.size());
    EXPECT_TRUE(base64_decode_strictly(base64_encode(bytes)) == bytes) << size;
    EXPECT_TRUE(base64_decode(base64_url(bytes)) == bytes) << size;
  }
}

TEST(Durations, ThatAreMalformedOrTooLongAreRefused) {
  EXPECT_EQ(*parse_duration("1h1.5s"), std::chrono::milliseconds(3'601'500));
  for (const char* wrong : {"", "5", "1.2.3s", "1d", "9999999999h"}) EXPECT_FALSE(parse_duration(wrong).ok()) << wrong;
}

}  // namespace
}  // namespace terrace
