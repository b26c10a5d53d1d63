#include "node/alarm_metrics.h"

#include <random>

#include <gtest/gtest.h>

#include "base/clock.h"

namespace terrace::node {
namespace alarm_metrics_test {

using Sent = std::map<std::string, int64_t>;

constexpr int64_t kNow = 1'800'000'000;
constexpr int64_t kDay = 86400;

AlarmFacts healthy_facts() {
  AppReport app;
  app.name = "shop";
  app.state = AppState::kRunning;
  app.is_ended = true;
  app.runs.emplace();
  return {kNow, std::vector<Machine>(2), kNow - 3600, kNow + 30 * kDay,
          AppsReport{rfc3339(std::chrono::seconds(kNow)), {app}, {}}};
}

TEST(AlarmMetrics, SendsOnlyWhatWasObserved) {
  AlarmFacts facts = healthy_facts();
  Sent expected = {{"Quorum", 1}, {"BackupAgeMinutes", 60}, {"CertificatesDue", 0}, {"Degraded", 0}, {"Failures", 0}};
  EXPECT_EQ(sample_for_alarms(facts, {}).metrics, expected);

  facts.now += 181;
  Machine machine{"i-1", "10.0.0.1", {}};
  machine.condition = {"v1", {{problem_code::kCertificateDue, "soon"}}, 90};
  facts.machines = {from_text<Machine>(to_text(machine)).value(), Machine()};
  expected = {{"Quorum", 1}, {"BackupAgeMinutes", 63}, {"CertificatesDue", 2}, {"DiskPercent", 90}};
  EXPECT_EQ(sample_for_alarms(facts, {}).metrics, expected);

  facts.machines.reset();
  EXPECT_EQ(sample_for_alarms(facts, {}).metrics, (Sent{{"Quorum", 0}}));
}

TEST(AlarmMetrics, AFailedDeployCountsOnceAndStaysDegraded) {
  AlarmFacts facts = healthy_facts();
  AppReport& app = facts.apps.value().applications[0];
  app.state = AppState::kFailed;
  app.failed = "v2";
  app.since = kNow;
  const AlarmSample first = sample_for_alarms(facts, {});
  EXPECT_EQ(first.metrics.at("Failures"), 1);
  EXPECT_EQ(sample_for_alarms(facts, first.failures).metrics.at("Failures"), 0);
  EXPECT_EQ(sample_for_alarms(facts, first.failures).metrics.at("Degraded"), 1);
  app.request = "another";
  EXPECT_EQ(sample_for_alarms(facts, first.failures).metrics.at("Failures"), 1);
}

// Requests fail and leaders change. Each failed run is counted, and only a new leader counts one again.
TEST(AlarmMetrics, NoFailedRunIsDropped) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    AlarmFacts facts = healthy_facts();
    AppsReport& report = facts.apps.value();
    std::vector<records::Run>& runs = report.applications[0].runs.value();
    std::set<std::string> sent;
    int64_t unreported = 0;
    bool is_new_leader = false;
    for (int minute = 0; minute < 40; ++minute, facts.now += 60) {
      report.time = rfc3339(std::chrono::seconds(facts.now));
      records::Run& run = runs.emplace_back(records::Run{"shop", std::to_string(minute), "report", RunKind::kSchedule});
      run.state = random() % 3 == 0 ? RunState::kFailed : RunState::kSucceeded;
      run.ended = facts.now;
      unreported += run.state == RunState::kFailed ? 1 : 0;
      if (random() % 10 == 0) {
        sent.clear();
        is_new_leader = true;
      }
      if (minute % 5 != 0 && random() % 2 == 0) continue;
      const AlarmSample sample = sample_for_alarms(facts, sent);
      const int64_t counted = sample.metrics.at("Failures");
      ASSERT_TRUE(is_new_leader ? counted >= unreported : counted == unreported) << seed << ", minute " << minute;
      sent = sample.failures;
      unreported = 0;
      is_new_leader = false;
    }
  }
}

}  // namespace alarm_metrics_test
}  // namespace terrace::node
