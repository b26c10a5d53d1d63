// Tests the way of the load from the proxy's log and the workers' reports to the samples.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "node/apps/watch/load_sampler.h"
#include "node/worker/traffic_counter.h"

namespace terrace::node::load_history_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int64_t kStart = 1'800'000'000;  // an interval begins

LogLine logged(Duration time, int status, int duration) {
  return {rfc3339_nano(time), "",
          fmt::format(R"(request shop host.a.com web.1 10.0.0.1 {} {} -- GET "/")", status, duration)};
}

TEST(LoadHistory, EachRequestCountsOnceAndABusyProxysLastOnesStandForAll) {
  for (const int per_second : {1, 100, 1000, 3000}) {
    TrafficCounter counter{seconds(kStart)};
    std::vector<LogLine> log;
    for (int read = 0; read < 2; ++read) {
      for (int each = 0; each < 15 * per_second; ++each) {
        const auto number = static_cast<int64_t>(log.size()) + 1;
        log.push_back(
            logged(seconds(kStart) + Duration(seconds(number)) / per_second, number % 5 == 0 ? 503 : 200, 40));
      }
      counter.add({log.end() - std::min<ptrdiff_t>(std::ssize(log), kCountedProxyLines), log.end()});
    }
    const Traffic& traffic = counter.traffic().apps.at("shop");
    EXPECT_NEAR(traffic.requests, log.size(), log.size() / 500);
    EXPECT_NEAR(traffic.errors, log.size() / 5, log.size() / 500);
  }
}

TEST(LoadHistory, ResponseTimesAreRoundedUpAndLeaveWebSocketsOut) {
  Traffic traffic;
  EXPECT_EQ(traffic.milliseconds_of(50), std::nullopt);
  traffic.count(200, 12, 90);
  traffic.count(200, 900'000, 10);
  traffic.count(101, 900'000, 500);
  EXPECT_EQ(traffic.milliseconds_of(50), 15U);
  EXPECT_EQ(traffic.milliseconds_of(95), 60'000U);
  EXPECT_EQ(traffic.requests, 600U);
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
        if (own.traffic) own.traffic->apps["shop"].count(200, 12, 1);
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
