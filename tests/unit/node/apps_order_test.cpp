// Tests the order of a rollout: generated projects go through next_step(), with a simulated swarm.
#include <random>

#include <gtest/gtest.h>

#include "app/compat/compose.h"
#include "app/versions/migrations.h"
#include "app/versions/package.h"
#include "base/json_fields.h"
#include "node/apps/deploy/additions.h"
#include "node/apps/deploy/step.h"
#include "node/apps/runs/start_order.h"

namespace terrace::node::order_test {

constexpr int64_t kStepsOfLeader = 6;  // in which it must see that a service may start, and start it

// Each service or migration needs some seconds from its start until it is healthy or has succeeded.
class Rollout {
 public:
  // Without `has_cycles`, a service depends only on earlier ones.
  Rollout(unsigned seed, bool has_cycles) : random_(seed) {
    const bool is_update = draw(2) == 0;
    for (char letter = 'a'; letter < 'h'; ++letter) {
      const std::string name(1, letter);
      services[name];
      length_[name] = 1 + draw(40);
      if (draw(5) == 0) {
        plan.migrations.insert(name);
      } else if (!is_update || draw(3) != 0) {
        plan.changing.insert(name);
        if (is_update && draw(4) != 0) plan.serving.insert(name);
      }
    }
    for (auto& [name, service] : services) {
      for (const auto& [other, unused] : services) {
        if ((other >= name && !has_cycles) || draw(4) != 0) continue;
        service.dependencies[other] = plan.migrations.contains(other) ? Condition::kCompleted
                                      : draw(2) == 0                  ? Condition::kStarted
                                                                      : Condition::kHealthy;
      }
    }
  }

  bool succeeds() {
    view_.name = "shop";
    view_.runs = &book_;
    DesiredApp& desired = view_.desired.emplace();
    desired.request = "r";
    desired.version = "v2";
    desired.migrates = true;
    for (view_.now = 1; view_.now < 1000; ++view_.now) {
      observe();
      AppStep step = next_step(view_);
      if (step.move == AppMove::kPrune) return step.next.phase == AppPhase::kRunning;
      if (step.move == AppMove::kDeploy) submit(step.next);
      if (step.move != AppMove::kNothing) view_.record = from_text<AppRecord>(to_text(step.next)).value();
    }
    return false;
  }

  // Returns when a service has let those go that wait for it. An unchanged one does once its own conditions hold.
  int64_t settled(const std::string& name) const {
    return begun.contains(name) ? begun.at(name) + length_.at(name) : allowed(name);
  }
  int64_t allowed(const std::string& name) const {
    int64_t time = 0;
    for (const auto& [other, condition] : services.at(name).dependencies) time = std::max(time, settled(other));
    if (!plan.serving.contains(name) || is_needed(name)) return time;
    for (const std::string& migration : plan.migrations) time = std::max(time, settled(migration));
    return time;
  }

  AppServices services;
  RolloutPlan plan;
  std::map<std::string, int64_t> begun;

 private:
  int64_t draw(unsigned limit) { return static_cast<int64_t>(random_() % limit); }

  bool is_needed(const std::string& name) const {
    return std::ranges::any_of(services, [&](const auto& each) {
      return each.second.dependencies.contains(name) && (plan.migrations.contains(each.first) || is_needed(each.first));
    });
  }

  void submit(AppRecord& record) {
    if (!record.waits) {
      record.waits = plan_waits(services, plan);
      record.migrations.assign(plan.migrations.begin(), plan.migrations.end());
      if (plan.migrations.empty()) record.stage = AppStage::kWhole;
    }
    record.deploy = "d";
    record.services.clear();
    for (const auto& [name, service] : services) {
      if (plan.changing.contains(name) && record.waits->contains(name)) continue;
      record.services.push_back(name);
      if (plan.changing.contains(name)) begun.emplace(name, view_.now);
    }
    record.is_wave = record.services.size() < services.size();
  }

  void observe() {
    if (!view_.record) return;
    view_.services.clear();
    RunView runs{view_.now, "swarm", {{"shop", {"v2", "r", false, false, {}, {}}}}, {}, {}};
    RunApp& app = runs.apps.at("shop");
    for (const std::string& name : view_.record->services) {
      ServiceView& service = view_.services.emplace_back();
      service.name = name;
      service.deploy = "d";
      const bool is_starting = begun.contains(name) && view_.now < settled(name);
      service.phase = plan.migrations.contains(name) ? ServicePhase::kIdle
                      : is_starting                  ? ServicePhase::kStarting
                                                     : ServicePhase::kRunning;
      app.services[name].timeout = 3600;
    }
    for (const records::Run& run : book_.runs) {
      begun.emplace(run.service, run.started);
      runs.tasks[run.name()] = view_.now < settled(run.service)
                                   ? RunTask{.state = RunTask::State::kRunning}
                                   : RunTask{.state = RunTask::State::kEnded, .exit_code = 0};
    }
    if (view_.record->stage == AppStage::kMigrations) app.migrations = due_migrations("shop", *view_.record, book_);
    book_ = next_run_step({}, runs, book_).book;
  }

  std::mt19937 random_;
  std::map<std::string, int64_t> length_;
  AppView view_;
  RunBook book_;
};

TEST(AppsOrder, EachServiceStartsOnceItsOwnConditionsHoldAndNoLater) {
  for (unsigned seed = 1; seed <= 100; ++seed) {
    Rollout rollout(seed, false);
    ASSERT_TRUE(rollout.succeeds()) << seed;
    EXPECT_EQ(rollout.begun.size(), rollout.plan.changing.size() + rollout.plan.migrations.size()) << seed;
    for (const auto& [name, time] : rollout.begun) {
      EXPECT_GE(time, rollout.allowed(name)) << seed << " " << name;
      EXPECT_LE(time, rollout.allowed(name) + kStepsOfLeader) << seed << " " << name;
    }
  }
}

TEST(AppsOrder, ARolloutWithACycleEnds) {
  for (unsigned seed = 1; seed <= 30; ++seed) EXPECT_TRUE(Rollout(seed, true).succeeds()) << seed;
}

TEST(AppsOrder, AVersionOfAnOlderCommandHasTheOrderOfItsLabels) {
  Composition composition;
  composition.document = checked_json(R"({"services": {"db": {}, "web": {},
      "schema": {"deploy": {"labels": {"terrace.migration": "0", "terrace.needs": "db"}}},
      "fill": {"deploy": {"labels": {"terrace.migration": "1", "terrace.needs": "db"}}}}})");
  const Waits waits = plan_waits(with_dependencies(composition), {{"db", "web"}, {"fill", "schema"}});
  EXPECT_EQ(waits, (Waits{{"schema", {.healthy = {"db"}}},
                          {"fill", {.healthy = {"db"}, .completed = {"schema"}}},
                          {"web", {.completed = {"fill"}}}}));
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
  record.waits = Waits{{"web", {.started = {"db"}}}};
  return record;
}

TEST(AppsOrder, AnOlderAgentTakesNoWaveForTheWholeAndOutdatesIt) {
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
    EXPECT_FALSE(from_text<AppRecord>(json_text(replaced))->waits);
  }
}

AppView view_of(AppRecord record) {
  AppView view;
  view.record = std::move(record);
  view.desired.emplace().request = "r2";
  view.now = 110;
  ServiceView& db = view.services.emplace_back();
  db.name = "db";
  db.deploy = "first-wave";
  return view;
}

TEST(AppsOrder, AWaveThatRunsIsNoSuccessAndOneThatFailsRollsAllBack) {
  for (const bool is_of_older_leader : {false, true}) {
    AppRecord record = record_in_wave(AppStage::kWhole);
    if (is_of_older_leader) record.waits.reset();
    AppView view = view_of(record);
    EXPECT_EQ(next_step(view).move, AppMove::kNothing);

    view.services[0].phase = ServicePhase::kRunning;
    const AppStep next = next_step(view);
    EXPECT_EQ(next.move, AppMove::kDeploy);
    EXPECT_EQ(next.next.good.version, "v1");

    view.services[0].phase = ServicePhase::kFailed;
    const AppRecord back = next_step(view).next;
    EXPECT_EQ(back.phase, AppPhase::kRollingBack);
    EXPECT_FALSE(back.is_partial());
  }
}

TEST(AppsOrder, APlainDependencyGetsSomeTimeToBecomeHealthy) {
  AppView view = view_of(record_in_wave(AppStage::kWhole));
  view.services[0].tried = std::chrono::seconds(100);
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.now = 145;
  EXPECT_EQ(next_step(view).move, AppMove::kDeploy);
  view.record->waits = Waits{{"web", {.running = {"db"}}}};
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
}

TEST(AppsOrder, ARollbackHasTheOrderButWaitsForNoServiceThatStaysDown) {
  AppRecord record = record_in_wave(AppStage::kWhole);
  record.phase = AppPhase::kRollingBack;
  AppView view = view_of(record);
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  AppView late = view;
  late.now = 220;
  view.services[0].phase = ServicePhase::kFailed;
  for (const AppStep& step : {next_step(view), next_step(late)}) {
    EXPECT_EQ(step.move, AppMove::kDeploy);
    EXPECT_EQ(step.next.waits, Waits());
  }
}

TEST(AppsOrder, AMigrationGetsItsRetriesAndNoMore) {
  AppRecord record = record_in_wave(AppStage::kMigrations);
  record.migrations = {"db"};
  record.waits = Waits{{"web", {.completed = {"db"}}}};
  AppView view = view_of(record);
  RunBook book;
  view.name = "shop";
  view.runs = &book;
  RunView runs{0, "swarm", {{"shop", {"v2", "r2", false, false, {"db"}, {{"db", {"", 60, 3}}}}}}, {}, {}};
  while (next_step(view).move == AppMove::kNothing && ++runs.now < 100) {
    book = from_text<RunBook>(to_text(next_run_step({}, runs, book).book)).value();
    for (const records::Run& run : book.runs)
      runs.tasks[run.name()] = {.state = RunTask::State::kEnded, .exit_code = 1};
  }
  EXPECT_EQ(runs.tasks.size(), 4U);
  EXPECT_EQ(next_step(view).next.phase, AppPhase::kRollingBack);
}

TEST(AppsOrder, ServicesThatARestoreHasStoppedStartInTheirOrder) {
  const char* text = R"(services:
  db: {image: a}
  migrate: {image: a, depends_on: [db]}
  web: {image: a, depends_on: {migrate: {condition: service_completed_successfully}}}
  off: {image: a}
)";
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional<std::string>(text) : std::nullopt;
  };
  const Composition composition =
      read_composition("shop", package_application("shop", read, {}).value().files, {}).value();
  AppRecord record;
  record.stage = AppStage::kDependencies;
  record.good.version = "v1";
  record.target.scales = {{"off", 0}};
  std::vector<ServiceView> stopped;
  for (const auto& [name, service] : read_services(composition)) {
    stopped.emplace_back().name = name;
    stopped.back().phase = service.is_idle() ? ServicePhase::kIdle : ServicePhase::kRunning;
  }
  const RolloutPlan plan = plan_rollout(composition, {}, {}, record, stopped);
  EXPECT_EQ(plan.changing, (std::set<std::string>{"db", "web"}));
  EXPECT_EQ(plan_waits(with_dependencies(composition), plan),
            (Waits{{"migrate", {.healthy = {"db"}}}, {"web", {.completed = {"migrate"}}}}));
}

}  // namespace terrace::node::order_test
