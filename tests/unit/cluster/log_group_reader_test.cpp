#include "cluster/apps/log_group_reader.h"

#include <algorithm>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

// A log group that answers as CloudWatch may: with short and empty pages.
class LogGroupReaderTest : public testing::Test {
 protected:
  struct Event {
    int64_t time;
    int64_t arrives;
    std::string stream;
    std::string text;
  };
  static constexpr int64_t kDay = 86'400'000;

  void write(const std::string& stream, int64_t time, const std::string& text, int64_t delay = 0) {
    const auto place = std::ranges::upper_bound(events, time, {}, &Event::time);
    events.insert(place, {time, time + delay, "shop_" + stream, text});
  }

  nlohmann::json filter(const nlohmann::json& params) {
    nlohmann::json page{{"events", nlohmann::json::array()}};
    const size_t limit = std::min(params["limit"].get<size_t>(), ++requests % 3 * 400);
    const int64_t start = params["startTime"], end = params["endTime"];
    const std::string prefix = params["logStreamNamePrefix"];
    for (size_t at = std::stoul(params.value("nextToken", "0")); at < events.size(); ++at) {
      const Event& each = events[at];
      if (each.time < start || each.time > end || each.arrives > now || !each.stream.starts_with(prefix)) continue;
      if (page["events"].size() == limit) {
        page["nextToken"] = std::to_string(at);
        break;
      }
      page["events"].push_back({{"eventId", std::to_string(at)},
                                {"timestamp", static_cast<uint64_t>(each.time)},
                                {"logStreamName", each.stream},
                                {"message", each.text}});
      ++transferred;
    }
    return page;
  }

  LogGroupReader reader(LogRequest request, LogGroupReader::Services services) {
    return {[this](const nlohmann::json& params) -> aws::ApiResult { return filter(params); }, std::move(request),
            std::move(services)};
  }

  std::vector<std::string> texts(LogGroupReader& from, bool is_last = false) const {
    const auto lines = from.next(std::chrono::milliseconds(now), is_last);
    std::vector<std::string> found;
    for (const LogLine& each : *lines) found.push_back(each.text);
    return found;
  }

  std::vector<Event> events;  // an event's id is its place, so all are written before the first read
  int64_t now = 20'000 * kDay;
  size_t requests = 0;
  size_t transferred = 0;
};

TEST_F(LogGroupReaderTest, NamesTasksAndTimesAsTheNodesDo) {
  write("web.12.x9task", now - 993, "a\r");
  write("my_agent.v2.n0de1dwithletters.x9task", now - 2, "b");
  write("run_12ab.1.x9task", now, "c");
  LogGroupReader all = reader({"shop", "", 10, ""}, {{"", 1}});
  EXPECT_EQ(*all.next(std::chrono::milliseconds(now), false),
            (std::vector<LogLine>{{"2024-10-03T23:59:59.007000000Z", "web.12", "a"},
                                  {"2024-10-03T23:59:59.998000000Z", "my_agent.v2", "b"},
                                  {"2024-10-04T00:00:00.000000000Z", "run_12ab.1", "c"}}));
}

TEST_F(LogGroupReaderTest, FindsTheNewestLinesWithoutReadingAll) {
  constexpr int kLines = 40'000;
  for (const int64_t age : {int64_t{0}, kDay / 24, 3 * kDay, 400 * kDay}) {
    for (const int64_t gap : {1, 100, 60'000}) {
      events.clear();
      requests = transferred = 0;
      for (int i = 1; i <= kLines; ++i) write("web.1.t", now - age - (kLines - i) * gap, std::to_string(i));
      LogGroupReader web = reader({"shop", "web", 3, ""}, {{"web", 1}});
      EXPECT_THAT(texts(web), testing::ElementsAre("39998", "39999", "40000")) << age << " " << gap;
      EXPECT_LT(transferred, kLines / 2) << age << " " << gap;
      EXPECT_LT(requests, 100) << age << " " << gap;
    }
  }
}

TEST_F(LogGroupReaderTest, KeepsTheOrderOfManyLinesOfOneMillisecond) {
  for (int i = 1; i <= 3000; ++i) write("web.1.t", now - kDay, std::to_string(i));
  LogGroupReader all = reader({"shop", "", 2, ""}, {{"", 2}, {"web", 1}});
  EXPECT_THAT(texts(all), testing::ElementsAre("2999", "3000"));
}

TEST_F(LogGroupReaderTest, ABusyServiceHidesNoOther) {
  write("queue.1.t", now - kDay, "quiet");
  for (int i = 0; i < 5000; ++i) write("web.1.t", now - i, "busy");
  const LogGroupReader::Services services{{"", 3}, {"queue", 1}, {"web", 1}};
  LogGroupReader all = reader({"shop", "", 2, ""}, services);
  EXPECT_THAT(texts(all), testing::ElementsAre("quiet", "busy", "busy"));
  LogGroupReader recent = reader({"shop", "", 2, "2024-10-03T12:00:00Z"}, services);
  EXPECT_THAT(texts(recent), testing::ElementsAre("busy", "busy"));
}

TEST_F(LogGroupReaderTest, FollowsEachLineOnce) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](int64_t bound) { return static_cast<int64_t>(random()) % bound; };
    events.clear();
    for (int i = 0; i < 200; ++i) write("web.1.t", now - 1 - below(400'000), "old");
    std::vector<std::string> expected, followed;
    for (int i = 0; i < 300; ++i) {
      expected.push_back(std::to_string(i / 2));  // equal lines are not repeats
      const int64_t delay = 1 + below(i % 10 == 0 ? 290'000 : 6000);
      write(i % 3 == 0 ? "web.1.t" : "added.1.t", now + below(600) * 1000, expected.back(), delay);
    }
    LogGroupReader all = reader({"shop", "", 2, ""}, {{"", 2}, {"web", 1}});
    EXPECT_THAT(texts(all), testing::ElementsAre("old", "old"));
    for (const int64_t end = now + 900'000; now < end;) {
      now += below(50) == 0 ? 400'000 : 2000;  // the machine may sleep
      for (std::string& each : texts(all, now >= end)) followed.push_back(std::move(each));
    }
    std::ranges::sort(expected);
    std::ranges::sort(followed);
    EXPECT_EQ(followed, expected) << "seed " << seed;
  }
}

}  // namespace
}  // namespace terrace::cluster
