// Tests the way of the load from the proxy's log and the workers' reports to the samples.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "base/loop.h"
#include "node/apps/watch/load_sampler.h"
#include "node/worker/traffic_counter.h"

namespace terrace::node::load_history_test {

using std::chrono::seconds;

constexpr int64_t kStart = 1'800'000'000;  // an interval begins

LogLine logged(Duration time, int status, int duration) {
  return {rfc3339_nano(time), "",
          fmt::format(R"(request shop host.a.com web.1 10.0.0.1 {} {} -- GET "/")", status, duration)};
}

TEST(LoadHistory, EachRequestCountsOnceInAnyBursts) {
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  std::vector<LogLine> log;
  const auto read = [&](size_t count, int64_t /*since*/) -> Task<Result<std::vector<LogLine>>> {
    co_return std::vector(log.end() - static_cast<ptrdiff_t>(std::min(log.size(), count)), log.end());
  };
  Duration now = seconds(kStart);
  TrafficCounter counter(now);
  const auto burst = [&](size_t count) {
    for (now += seconds(5); count > 0; --count)
      log.push_back(logged(now += std::chrono::microseconds(1), log.size() % 5 == 4 ? 503 : 200, 40));
    ASSERT_TRUE(loop.run(counter.update(read, now)).ok());
  };
  for (const size_t count : {1U, 0U, 499U, 500U, 4100U, 3U, 0U}) {
    burst(count);
    const Traffic& traffic = counter.traffic().apps.at("shop");
    EXPECT_EQ(std::tuple(traffic.requests, traffic.errors, counter.traffic().overflows),
              std::tuple(log.size(), log.size() / 5, 0U));
  }
  burst(32001);
  EXPECT_EQ(counter.traffic().overflows, 1U);
}

TEST(LoadHistory, ResponseTimesAreRoundedUpAndLeaveWebSocketsOut) {
  Traffic traffic;
  EXPECT_EQ(traffic.milliseconds_of(50), std::nullopt);
  for (int each = 0; each < 100; ++each) {
    traffic.count(200, each < 90 ? 12 : 900'000);
    traffic.count(101, 900'000);
  }
  EXPECT_EQ(traffic.milliseconds_of(50), 15U);
  EXPECT_EQ(traffic.milliseconds_of(95), 60'000U);
  EXPECT_EQ(traffic.requests, 200U);
}

struct Sampled {
  Sampled() {
    AppReport& app = report.applications.emplace_back();
    app.name = "shop";
    app.services.emplace_back().hosts = {"a.com"};
    report.data.emplace().volumes = {{.name = "shop_data", .app = "shop", .instance = "i-1", .bytes = 7000}};
    for (const char* instance : {"i-1", "i-2"}) {
      usage.nodes.push_back({instance, "worker", true});
      usage.tasks.push_back({"shop", "web", instance, "running", 0, 0, 0, TaskLoad{100, 1000}});
      workers[instance].traffic = ProxyTraffic{"first", {{"shop", {.requests = 5000}}}};
    }
  }
  // Each proxy answers one request between two observations.
  LoadSample interval(const std::function<void(int)>& change = [](int) {}) {
    for (int turn = 0;; ++turn) {
      change(turn);
      for (auto& [instance, own] : workers) {
        if (own.traffic) own.traffic->apps["shop"].count(200, 12);
        own = parse_worker_report(to_text(own));
      }
      const auto ended = sampler.observe(report, usage, workers, now += 10);
      if (!ended.empty()) return ended.at("shop");
    }
  }

  AppsReport report;
  Usage usage;
  WorkerReports workers;
  LoadSampler sampler;
  int64_t now = kStart - 10;
};

TEST(LoadHistory, TheRateHoldsThroughRestartsOfAgentsAndOfTheLeader) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    Sampled cluster;
    for (int64_t number = 0; number < 4; ++number) {
      const LoadSample sample = cluster.interval([&](int turn) {
        if (random() % 10 == 0) cluster.workers["i-1"].traffic = ProxyTraffic{std::to_string(random())};
        if (turn == 3 && random() % 2 == 0) cluster.sampler = LoadSampler();
      });
      EXPECT_EQ(sample.time, kStart + number * kLoadSampleSeconds);
      EXPECT_EQ(sample.requests_per_minute(), 12);
      EXPECT_EQ(std::tuple(sample.millicores, sample.memory, sample.volumes, sample.median_ms),
                std::tuple(200U, 2000U, 7000U, 15U));
    }
  }
}

TEST(LoadHistory, RequestsOfWhichManyAreMissingAreUnknown) {
  Sampled cluster;
  EXPECT_FALSE(cluster
                   .interval([&](int turn) {
                     if (turn == 15) cluster.sampler = LoadSampler();
                   })
                   .requests);
  EXPECT_FALSE(cluster
                   .interval([&](int turn) {
                     if (turn == 1) ++cluster.workers["i-1"].traffic->overflows;
                   })
                   .requests);
  EXPECT_EQ(cluster.interval().requests, 60U);
}

TEST(LoadHistory, WhatWasNotMeasuredIsNotZero) {
  Sampled cluster;
  cluster.workers["i-2"].traffic.reset();
  cluster.usage.tasks[0].load.reset();
  cluster.report.data->volumes[0].bytes.reset();
  EXPECT_EQ(cluster.interval(), LoadSample{kStart});
  cluster.usage.tasks.clear();
  EXPECT_EQ(cluster.interval().memory, 0U);
}

}  // namespace terrace::node::load_history_test
