#include "base/compression.h"

#include <gtest/gtest.h>

#include "base/encoding.h"

namespace terrace {
namespace {

// The samples were written by Python's zlib and gzip modules.
TEST(Compression, ReadsTheStandardFormats) {
  EXPECT_EQ(zlib_decompress(*base64_decode("eJwrSS0qSkxOBQAL4QLn")), "terrace");
  EXPECT_EQ(gzip_decompress(*base64_decode("H4sIAAAAAAACAytJLSpKTE4FALNiS6UHAAAA")), "terrace");
}

TEST(Compression, RoundTripsUpToTheLimit) {
  for (const size_t size : {0U, 1U, 65'535U, 65'536U, 65'537U, 200'000U}) {
    std::string bytes;
    while (bytes.size() < size) bytes += sha256(std::to_string(bytes.size()));  // incompressible
    bytes.resize(size);
    EXPECT_EQ(gzip_decompress(gzip_compress(bytes), size), bytes);
    EXPECT_EQ(zlib_decompress(zlib_compress(bytes), size), bytes);
    EXPECT_FALSE(gzip_decompress(gzip_compress(bytes + "x"), size));
    EXPECT_FALSE(zlib_decompress(zlib_compress(bytes + "x"), size));
  }
}

TEST(Compression, RejectsIncompleteAndDamagedData) {
  std::string packed = gzip_compress("some text, some text");
  for (size_t size = 0; size < packed.size(); ++size) EXPECT_FALSE(gzip_decompress(packed.substr(0, size))) << size;
  EXPECT_FALSE(zlib_decompress(packed));
  packed[packed.size() / 2] ^= 1;
  EXPECT_FALSE(gzip_decompress(packed));
}

}  // namespace
}  // namespace terrace
