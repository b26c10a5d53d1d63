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

  Result<Headers, std::string> fetch(uint64_t max_bytes) {
    network.otherwise([](const HttpRequest& request) -> HttpResult {
      request.on_body("abc");
      request.on_body("def");
      return HttpResponse{200, {{"X-Given", "yes"}}, "", request.max_body_bytes < 6};
    });
    return loop.run(download(network, files, "https://example.test/a.zip?token=secret", "a.zip", max_bytes,
                             [this](uint64_t size) { progress.push_back(size); }));
  }
};

TEST_F(DownloadTest, ReplacesTheFileAndReportsProgress) {
  ASSERT_TRUE(files.write_atomic("a.zip", "stale", 0600).ok());
  EXPECT_EQ(fetch(6).value(), (Headers{{"X-Given", "yes"}}));
  EXPECT_EQ(*files.read("a.zip"), "abcdef");
  EXPECT_EQ(progress, (std::vector<uint64_t>{3, 6}));
}

TEST_F(DownloadTest, TheLimitEndsTheTransferAndLeavesNoFile) {
  EXPECT_EQ(fetch(5).error(), "https://example.test/a.zip is too large; the limit is 0 MiB");
  EXPECT_EQ(network.requests().at(0).max_body_bytes, 5U);
  EXPECT_FALSE(files.exists("a.zip"));
}

TEST_F(DownloadTest, AnErrorOmitsTheQuery) {
  network.answer(404, "");
  EXPECT_EQ(fetch(6).error(), "https://example.test/a.zip responded with 404");
}

}  // namespace
}  // namespace terrace::modules
