// What goes between a file and the bucket without passing through memory as a whole.
#include "records/storage/bucket_store.h"

#include <cstdlib>
#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "node/runtime/journal.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

class BucketStoreTest : public testing::Test {
 protected:
  BucketStoreTest() {
    EXPECT_NE(mkdtemp(folder_.data()), nullptr);
    config_.region = "eu-west-1";
  }
  ~BucketStoreTest() override { std::filesystem::remove_all(folder_); }

  std::string folder_ = testing::TempDir() + "bucket-XXXXXX";
  SystemFileSystem files_;
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::ClientConfig config_;
  Journal log_{clock_, "test"};
};

TEST_F(BucketStoreTest, AFileIsSentAsItIsRead) {
  aws::Client client(loop_, network_, random_, models_, keys_, config_, log_);
  BucketStore store(client, "bucket");
  network_.answer(200, "");
  const std::string sum = hex_encode(sha256("content"));
  ASSERT_TRUE(loop_.run(store.put_file("a", "/the/file", sum)).ok());
  const HttpRequest& request = network_.requests().at(0);
  EXPECT_EQ(request.method, "PUT");
  EXPECT_EQ(request.body_file, "/the/file");
  EXPECT_EQ(*find_header(request.headers, "x-amz-content-sha256"), sum) << "S3 checks the bytes by it";
}

TEST_F(BucketStoreTest, AnObjectIsWrittenAsItArrivesAndOnceOnly) {
  aws::Client client(loop_, network_, random_, models_, keys_, config_, log_);
  BucketStore store(client, "bucket");
  const std::string path = folder_ + "/file";
  bool breaks = true;
  network_.otherwise([&](const HttpRequest& request) {
    request.on_body("one ");
    if (breaks) return HttpResult(Failure(NetworkError{"the connection broke", true, true}));
    request.on_body("two");
    return HttpResult(HttpResponse{200, {}, ""});
  });
  EXPECT_FALSE(loop_.run(store.get_file("a", files_, path)).ok());
  EXPECT_EQ(network_.requests().size(), 1U);
  breaks = false;
  ASSERT_TRUE(loop_.run(store.get_file("a", files_, path)).ok());
  EXPECT_EQ(*files_.read(path), "one two");
  network_.otherwise([](const HttpRequest&) {
    return HttpResult(HttpResponse{404, {}, "<Error><Code>NoSuchKey</Code><Message>There is none.</Message></Error>"});
  });
  EXPECT_THAT(loop_.run(store.get_file("a", files_, path)).error().message, testing::HasSubstr("NoSuchKey"));
}

}  // namespace
}  // namespace terrace::node
