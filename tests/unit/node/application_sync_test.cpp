// Tests how often a node lists a repository in S3, on virtual time.
#include "node/boot/application_sync.h"

#include <filesystem>

#include <gtest/gtest.h>

#include "support/scripted_network.h"

namespace terrace::node {
namespace application_sync_test {

using std::chrono::minutes;
using std::chrono::seconds;

class Feed final : public RepositoryFeed {
 public:
  bool is_leader = false;
  std::optional<std::string> version;

  bool is_source() const override { return is_leader; }
  Task<void> announce(std::string announced) override {
    version = std::move(announced);
    co_return;
  }
  Task<std::optional<std::string>> announced() override { co_return version; }
};

class RepositoryInS3 : public testing::Test {
 protected:
  RepositoryInS3() {
    network_.otherwise([this](const HttpRequest& request) {
      if (request.url.find("list-type") == std::string::npos) return HttpResult(HttpResponse{status_, {}, "text"});
      ++listings_;
      return HttpResult(
          HttpResponse{200, {}, "<R><Contents><Key>apps/a</Key><ETag>" + etag_ + "</ETag></Contents></R>"});
    });
    sync_.use(feed_);
    loop_.spawn(sync_.keep());
    listings_in(seconds(1));
  }
  ~RepositoryInS3() override {
    loop_.drop_tasks();
    std::filesystem::remove_all(root_);
  }

  static std::string make_root() {
    std::string pattern = testing::TempDir() + "sync-XXXXXX";
    return mkdtemp(pattern.data());
  }
  static aws::ClientConfig client_config() {
    aws::ClientConfig config;
    config.region = "eu-west-1";
    return config;
  }
  Task<void> pass(Duration time) { co_await loop_.sleep(time); }
  int listings_in(Duration time) {
    listings_ = 0;
    loop_.run(pass(time));
    return listings_;
  }

  std::string root_ = make_root();
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SystemFileSystem files_;
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  NoLog log_;
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::Client client_{loop_, network_, random_, models_, keys_, client_config(), log_};
  Feed feed_;
  ApplicationSync sync_{{loop_, files_, random_, client_, log_},
                        {"s3://bucket/apps/", "", root_ + "/apps", root_ + "/state", "", "", false}};
  std::string etag_ = "1";
  int status_ = 200;
  int listings_ = 0;
};

TEST_F(RepositoryInS3, TheSourceAnnouncesAChangeWithinTwoMinutes) {
  feed_.is_leader = true;
  EXPECT_LE(listings_in(minutes(60)), 35);
  const std::string before = sync_.version();
  EXPECT_EQ(feed_.version, before);
  etag_ = "2";
  listings_in(seconds(106));
  EXPECT_NE(sync_.version(), before);
  EXPECT_EQ(feed_.version, sync_.version());
}

TEST_F(RepositoryInS3, OthersListItHourlyAndAfterAChange) {
  const std::string before = sync_.version();
  feed_.version = before;
  EXPECT_EQ(listings_in(minutes(150)), 2);
  etag_ = "2";
  feed_.version = "another";
  EXPECT_EQ(listings_in(seconds(11)), 1);
  EXPECT_NE(sync_.version(), before);
}

TEST_F(RepositoryInS3, WithoutAnAnnouncementItIsListedEachMinute) {
  EXPECT_GE(listings_in(minutes(10)), 9);
}

TEST_F(RepositoryInS3, AFailedDownloadIsRetriedWithinAMinute) {
  feed_.is_leader = true;
  const std::string before = sync_.version();
  etag_ = "2";
  status_ = 403;
  listings_in(minutes(2));
  ASSERT_NE(feed_.version, before);
  feed_.is_leader = false;
  status_ = 200;
  listings_in(seconds(66));
  EXPECT_EQ(feed_.version, sync_.version());
}

}  // namespace application_sync_test
}  // namespace terrace::node
