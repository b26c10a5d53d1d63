#include "plugins/digest_cache.h"

#include <gtest/gtest.h>
#include <sys/mman.h>

#include <filesystem>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/file_system.h"

namespace terrace::plugins {
namespace {

class DigestCacheTest : public testing::Test {
 protected:
  DigestCacheTest() {
    std::string folder = "/var/tmp/digests-XXXXXX";  // /tmp may be a tmpfs, whose files are never cached
    folder_ = ::mkdtemp(folder.data());
    path_ = folder_ + "/program";
    cache_ = folder_ + "/cache";
    EXPECT_TRUE(files_.write_atomic(path_, std::string(1 << 20, 'a'), 0700).ok());
  }
  ~DigestCacheTest() override { std::filesystem::remove_all(folder_); }

  void expect_true_digest() {
    const std::string digits = cached_sha256(path_, cache_).value();
    EXPECT_EQ(digits, hex_encode(sha256(*files_.read(path_))));
  }

  SystemFileSystem files_;
  std::string folder_, path_, cache_;
};

TEST_F(DigestCacheTest, AnEntryCountsUnlessOthersCanWriteIt) {
  expect_true_digest();
  const std::string entry = join_path(cache_, files_.list(cache_)->at(0).name), zeros(64, '0');
  std::string text = *files_.read(entry);
  ASSERT_TRUE(files_.write_atomic(entry, text.replace(text.size() - zeros.size(), zeros.size(), zeros), 0600).ok());
  EXPECT_EQ(*cached_sha256(path_, cache_), zeros);
  std::filesystem::permissions(entry, std::filesystem::perms::all);
  expect_true_digest();
}

TEST_F(DigestCacheTest, SeesAChangeAtOnceThatKeepsTheSizeAndTheTime) {
  const auto modified = std::filesystem::last_write_time(path_);
  for (const char byte : {'b', 'c', 'd', 'e'}) {
    ASSERT_EQ(::write(open_file(path_, O_WRONLY).get(), &byte, 1), 1);
    std::filesystem::last_write_time(path_, modified);
    expect_true_digest();
  }
}

TEST_F(DigestCacheTest, SeesAChangeThroughAMapping) {
  void* mapping = ::mmap(nullptr, 1, PROT_WRITE, MAP_SHARED, open_file(path_, O_RDWR).get(), 0);
  ASSERT_NE(mapping, MAP_FAILED);
  for (const char byte : {'b', 'c'}) {
    *static_cast<char*>(mapping) = byte;
    expect_true_digest();
  }
  ::munmap(mapping, 1);
}

}  // namespace
}  // namespace terrace::plugins
