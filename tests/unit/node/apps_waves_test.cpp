#include "app/versions/waves.h"

#include <random>

#include <gtest/gtest.h>

#include "base/json_fields.h"
#include "node/apps/deploy/step.h"

namespace terrace::node {
namespace {

using Names = std::set<std::string>;

// Without `has_cycles`, a service depends only on earlier ones.
Composition random_dependencies(std::mt19937& random, bool has_cycles) {
  Composition composition;
  for (char name = 'a'; name < 'g'; ++name) {
    composition.document["services"][std::string(1, name)] = nlohmann::json::object();
    for (char other = 'a'; other < (has_cycles ? 'g' : name); ++other) {
      if (random() % 4 == 0)
        composition.order[std::string(1, name)][std::string(1, other)] =
            random() % 3 == 0 ? "service_started" : "service_healthy";
    }
  }
  return composition;
}

TEST(AppsWaves, NoServiceChangesWithOneThatItNeedsHealthyAndEachRolloutEnds) {
  int waves = 0;
  for (unsigned seed = 1; seed <= 1000; ++seed) {
    std::mt19937 random(seed);
    const bool has_cycles = seed % 4 == 0;
    const Composition composition = random_dependencies(random, has_cycles);
    Names changing;
    for (const auto& [name, service] : composition.document["services"].items()) {
      if (random() % 3 != 0) changing.insert(name);
    }
    while (!changing.empty()) {
      Names wave = next_wave(composition, changing);
      waves += wave.empty() ? 0 : 1;
      if (wave.empty()) wave = changing;
      std::erase_if(wave, [&](const std::string& name) { return !changing.contains(name); });
      ASSERT_FALSE(wave.empty()) << seed;
      for (const std::string& name : wave) {
        for (const auto& [other, condition] : object_at(composition.order, name.c_str()).items())
          EXPECT_FALSE(!has_cycles && condition == "service_healthy" && changing.contains(other)) << seed;
      }
      for (const std::string& name : wave) changing.erase(name);
    }
  }
  EXPECT_GT(waves, 500);
}

AppRecord record_in_wave(AppStage stage) {
  AppRecord record;
  record.request = "r2";
  record.target.version = "v2";
  record.good.version = "v1";
  record.deploy = "first-wave";
  record.services = {"db"};
  record.since = 100;
  record.stage = stage;
  record.is_wave = true;
  return record;
}

TEST(AppsWaves, AnOlderAgentTakesNoWaveForTheWholeAndOutdatesIt) {
  for (const AppStage stage : {AppStage::kWhole, AppStage::kDependencies}) {
    const std::string text = to_text(record_in_wave(stage));
    EXPECT_EQ(from_text<AppRecord>(text).value(), record_in_wave(stage));
    nlohmann::json older = checked_json(text);
    older.erase("wave");
    EXPECT_EQ(from_text<AppRecord>(json_text(older))->deploy, "");

    nlohmann::json continued = checked_json(text), replaced = continued;
    (stage == AppStage::kWhole ? continued : continued["preparing"])["deploy"] = "whole";
    replaced["since"] = 200;
    for (const auto& [document, deploy] : {std::pair(continued, "whole"), std::pair(replaced, "")}) {
      const AppRecord read = from_text<AppRecord>(json_text(document)).value();
      EXPECT_FALSE(read.is_wave);
      EXPECT_EQ(read.deploy, deploy);
    }
  }
}

TEST(AppsWaves, AWaveThatRunsIsNoSuccessAndOneThatFailsRollsAllBack) {
  AppView view;
  view.record = record_in_wave(AppStage::kWhole);
  view.desired.emplace().request = "r2";
  view.now = 110;
  ServiceView& db = view.services.emplace_back();
  db.name = "db";
  db.deploy = "first-wave";
  db.phase = ServicePhase::kStarting;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);

  db.phase = ServicePhase::kRunning;
  const AppStep next = next_step(view);
  EXPECT_EQ(next.move, AppMove::kDeploy);
  EXPECT_EQ(next.next.good.version, "v1");

  db.phase = ServicePhase::kFailed;
  const AppRecord back = next_step(view).next;
  EXPECT_EQ(back.phase, AppPhase::kRollingBack);
  EXPECT_FALSE(back.is_partial());
}

}  // namespace
}  // namespace terrace::node
