#include "modules/download.h"

#include <gtest/gtest.h>

#include "base/loop.h"
#include "support/memory_file_system.h"
#include "support/scripted_network.h"

namespace terrace::modules {
namespace {

struct DownloadTest : testing::Test {
  VirtualClock clock;
  Loop loop{clock, nullptr};
  test::ScriptedNetwork network;
  test::MemoryFileSystem files;
  std::vector<uint64_t> progress;

  Result<Download, std::string> fetch(uint64_t max_bytes) {
    network.otherwise([](const HttpRequest& request) -> HttpResult {
      request.on_body("abc");
      request.on_body("def");
      return HttpResponse{200, {{"X-Given", "yes"}}, ""};
    });
    return loop.run(download(network, files, "https://example.test/a.zip?token=secret", "a.zip", max_bytes,
                             [this](uint64_t size) { progress.push_back(size); }));
  }
};

TEST_F(DownloadTest, ReplacesTheFileAndReportsProgress) {
  ASSERT_TRUE(files.write_atomic("a.zip", "stale", 0600).ok());
  const Download result = fetch(6).value();
  EXPECT_FALSE(result.too_large);
  EXPECT_EQ(result.headers, (Headers{{"X-Given", "yes"}}));
  EXPECT_EQ(*files.read("a.zip"), "abcdef");
  EXPECT_EQ(progress, (std::vector<uint64_t>{3, 6}));
}

TEST_F(DownloadTest, WritesNoMoreThanTheLimit) {
  const Download result = fetch(5).value();
  EXPECT_TRUE(result.too_large);
  EXPECT_EQ(result.size, 6U);
  EXPECT_EQ(*files.read("a.zip"), "abc");
}

TEST_F(DownloadTest, AnErrorOmitsTheQuery) {
  network.answer(404, "");
  EXPECT_EQ(fetch(6).error(), "https://example.test/a.zip answered 404");
}

}  // namespace
}  // namespace terrace::modules
