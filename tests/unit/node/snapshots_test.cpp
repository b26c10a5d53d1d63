#include "node/etcd/snapshots.h"

#include <gtest/gtest.h>

#include "base/encoding.h"

namespace terrace::node {
namespace {

constexpr Duration kHour = std::chrono::hours(1);
constexpr Duration kNow = std::chrono::seconds(1'700'000'000);

TEST(Snapshots, KeysTellWhenTheyWereTaken) {
  EXPECT_EQ(snapshot_key(kNow), "etcd/snapshots/2023-11-14T22-13-20Z.db");
  EXPECT_EQ(snapshot_time(snapshot_key(kNow)), kNow);
  EXPECT_FALSE(snapshot_time("etcd/snapshots/mine.db"));
  EXPECT_FALSE(snapshot_time("etcd/cluster.json"));
}

TEST(Snapshots, AWholeDayADayEachForTwoWeeksAndTheNewestStay) {
  std::vector<std::string> keys;
  for (int hour = 0; hour < 24 * 30; ++hour) keys.push_back(snapshot_key(kNow - hour * kHour));
  const std::vector<std::string> expired = expired_snapshots(keys, kNow);
  EXPECT_EQ(keys.size() - expired.size(), 24U + 13U);
  EXPECT_TRUE(expired_snapshots({snapshot_key(kNow - 24 * 365 * kHour)}, kNow).empty());
  EXPECT_TRUE(expired_snapshots({"etcd/snapshots/by-hand.db", snapshot_key(kNow)}, kNow).empty());
}

TEST(Snapshots, AClockThatIsAheadDoesNotEndThem) {
  const int64_t days = 14;
  const Duration ahead = kNow + 30 * 24 * kHour;
  std::vector<std::string> keys = {snapshot_key(ahead)};
  for (int hour = 0; hour < 24 * days; ++hour) keys.push_back(snapshot_key(kNow - hour * kHour));
  const std::vector<std::string> expired = expired_snapshots(keys, ahead);
  EXPECT_GE(keys.size() - expired.size(), size_t{days});
  EXPECT_EQ(std::count(expired.begin(), expired.end(), snapshot_key(kNow)), 0);
}

TEST(Snapshots, OneOfTheFutureIsNotTheNewest) {
  const std::string last = snapshot_key(kNow - kHour);
  const std::vector<std::string> keys = {snapshot_key(kNow - 2 * kHour), last, snapshot_key(kNow + kHour),
                                         "etcd/snapshots/mine.db"};
  EXPECT_EQ(newest_snapshot(keys, kNow), last);
  EXPECT_EQ(newest_snapshot({snapshot_key(kNow + kHour)}, kNow), "");
  EXPECT_EQ(newest_snapshot({snapshot_key(kNow + kHour / 60)}, kNow), snapshot_key(kNow + kHour / 60))
      << "clocks differ a little";
  EXPECT_TRUE(expired_snapshots({snapshot_key(kNow - 24 * 30 * kHour), snapshot_key(kNow + kHour)}, kNow).empty());
}

// Whether it is whole when it arrives in pieces of this size.
bool is_whole(std::string_view bytes, size_t piece) {
  SnapshotCheck check;
  for (size_t at = 0; at < bytes.size(); at += piece) check.read(bytes.substr(at, piece));
  EXPECT_EQ(check.size(), bytes.size());
  EXPECT_EQ(check.sha256(), hex_encode(sha256(bytes)));
  return check.is_whole();
}

TEST(Snapshots, OneThatWasCutIsNotWhole) {
  const std::string content(5000, 'x');
  const std::string whole = content + sha256(content);
  for (const size_t piece : {1U, 31U, 33U, 4096U, 10000U}) {
    EXPECT_TRUE(is_whole(whole, piece));
    EXPECT_FALSE(is_whole(whole.substr(1), piece));
    EXPECT_FALSE(is_whole(whole.substr(0, whole.size() - 1), piece));
  }
  EXPECT_FALSE(is_whole("", 1));
  EXPECT_FALSE(is_whole(sha256(""), 1));
}

}  // namespace
}  // namespace terrace::node
