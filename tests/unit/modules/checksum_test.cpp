#include "modules/checksum.h"

#include <gtest/gtest.h>

namespace terrace::modules {
namespace {

TEST(Checksum, TheAlgorithmIsNamedOrFollowsFromTheLength) {
  for (const auto& [algorithm, length] : {std::pair("md5", 32U), {"sha1", 40U}, {"sha256", 64U}, {"sha512", 128U}}) {
    const std::string digits(length, 'A');
    EXPECT_EQ(parse_checksum(digits)->algorithm, algorithm);
    EXPECT_EQ(parse_checksum(algorithm + (":" + digits))->digits, std::string(length, 'a'));
    for (const std::string& wrong :
         {digits + "0", algorithm + (":0" + digits), "crc:" + digits, std::string(length, 'x')})
      EXPECT_FALSE(parse_checksum(wrong).ok()) << wrong;
  }
}

TEST(Checksum, IsFoundInAList) {
  const std::string digits(64, 'a'),
      other = std::string(64, 'b') + "  other.zip\nSHA256 (am.zip) = " + std::string(64, 'c') + "\n";
  const auto find = [&](const std::string& line) {
    return find_checksum(other + line, "https://example.test/v1/SUMS?a=b", "https://example.test/v1/all/m.zip?c=d");
  };
  for (const std::string& line : {digits, digits + "  m.zip\r\n", digits + " *m.zip", digits + "  all/m.zip",
                                  digits + "  ./all/m.zip", "SHA256 (m.zip) = " + digits})
    EXPECT_EQ(find(line)->digits, digits) << line;
  EXPECT_EQ(find(digits + "  none/m.zip").error(), "SUMS has no checksum for m.zip");
}

}  // namespace
}  // namespace terrace::modules
