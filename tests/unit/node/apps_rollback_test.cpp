// Tests which services a rollback keeps, and what happens to a first start on a new volume.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/compat/compose.h"
#include "node/apps/deploy/first_start_time.h"
#include "node/apps/deploy/rollback.h"
#include "node/apps/deploy/step.h"
#include "node/apps/volumes/first_starts.h"
#include "node/apps/volumes/ledger.h"
#include "node/apps/volumes/rollout.h"

namespace terrace::node::rollback_test {

using Json = nlohmann::json;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Key;

ReadVersion version_with(const std::string& services) {
  AppVersion version{{{"compose.yaml", "volumes: {data: {}, other: {}}\nservices: {" + services + "}"}}, "me", ""};
  Composition composition = read_composition("shop", version.files, {}).value();
  return {std::move(version), std::move(composition)};
}

// v2 has given db a new image, and web has failed.
class Rollback : public testing::Test {
 protected:
  Rollback() {
    view_.desired = DesiredApp{.request = "r", .version = "v2"};
    view_.record = AppRecord{"r", AppPhase::kDeploying, {"v2", {}}, "d", {"db", "web"}, {}, 0, {"v1", {}}, "", ""};
    view_.services.resize(2);
    for (ServiceView& each : view_.services) {
      each.version = "v2";
      each.deploy = "d";
      each.desired = each.running = 1;
      each.phase = ServicePhase::kRunning;
    }
    db().name = "db";
    db().image = "postgres:18";
    db().has_volumes = true;
    web().name = "web";
    fail(web());
  }
  ServiceView& db() { return view_.services[0]; }
  ServiceView& web() { return view_.services[1]; }
  static void fail(ServiceView& service) {
    service.phase = ServicePhase::kFailed;
    service.why = "exit code 1";
  }
  // Each step is that of a new leader, which has only the stored record.
  AppMove step_at(int64_t now) {
    view_.now = now;
    const AppStep step = next_step(view_);
    if (step.move != AppMove::kNothing)
      view_.record = from_text<AppRecords>(to_text(AppRecords{{"shop", step.next}})).value().at("shop");
    return step.move;
  }
  RollbackChoice choice(const std::string& next) {
    versions_ = {{"v1", version_with("db: {image: 'postgres:17', volumes: ['data:/d']}")}, {"v2", version_with(next)}};
    return choose_rollback("shop", *view_.record, services_ahead(*view_.record, view_.services), versions_);
  }

  const std::string upgraded_ = "db: {image: 'postgres:18', volumes: ['data:/d']}";
  AppView view_;
  std::map<std::string, ReadVersion> versions_;
};

TEST_F(Rollback, DockerGetsNothingBeforeTheChoiceIsStored) {
  EXPECT_EQ(step_at(1), AppMove::kMix);
  EXPECT_EQ(step_at(2), AppMove::kMix);
  EXPECT_THAT(choice(upgraded_).kept, ElementsAre(Key("db")));
  view_.record->kept = {"db"};
  view_.record->target.version = view_.record->good.version = "mix";
  EXPECT_EQ(step_at(3), AppMove::kDeploy);
  view_.record->deploy = "d";
  web().phase = ServicePhase::kRunning;
  EXPECT_EQ(step_at(4), AppMove::kPrune);
  EXPECT_EQ(view_.record->phase, AppPhase::kRolledBack);
  EXPECT_EQ(view_.record->good.version, "mix");
  view_.desired->request = "later";
  EXPECT_EQ(step_at(5), AppMove::kDeploy);
  EXPECT_EQ(view_.record->kept, std::nullopt) << "the next rollback chooses again";
}

TEST_F(Rollback, ADeployThatNeverReachedDockerKeepsWhatAnEarlierOneHasChanged) {
  view_.record->target.version = "v3";
  view_.record->deploy.clear();
  view_.record = step_after_failure(*view_.record, "it is refused", 1).next;
  EXPECT_EQ(step_at(2), AppMove::kMix);
  EXPECT_THAT(choice(upgraded_).kept, ElementsAre(Key("db")));
}

TEST_F(Rollback, ItWaitsForADatabaseThatIsStarting) {
  db().phase = ServicePhase::kStarting;
  EXPECT_EQ(step_at(1), AppMove::kWriteRecord);
  EXPECT_EQ(step_at(120), AppMove::kNothing);
  EXPECT_EQ(step_at(121), AppMove::kMix);
  EXPECT_THAT(choice(upgraded_).kept, ElementsAre(Key("db"))) << "it may be converting its files";
  db().why = "no suitable node";
  EXPECT_THAT(choice(upgraded_).kept, IsEmpty());
  db().why = "its node has restarted";
  db().tried = seconds(0);
  EXPECT_THAT(choice(upgraded_).kept, ElementsAre(Key("db")));
  fail(db());
  EXPECT_EQ(step_at(2), AppMove::kMix);
  EXPECT_THAT(choice(upgraded_).kept, IsEmpty());
}

TEST_F(Rollback, OnlyAnOfficialImageOnItsOldFilesIsKept) {
  step_at(1);
  EXPECT_THAT(choice("db: {image: 'postgres:18', volumes: ['other:/d']}").kept, IsEmpty());
  EXPECT_THAT(choice("db: {image: 'postgres:18', volumes: ['data:/d:ro']}").kept, IsEmpty());
  db().name = "renamed";
  EXPECT_EQ(choice("renamed: {image: 'postgres:18', volumes: ['data:/d']}").kept.at("db").service, "renamed");
  db().name = "db";
  db().image = "team/db:18";
  EXPECT_THAT(choice(upgraded_).kept, IsEmpty());
  EXPECT_THAT(choice(upgraded_).reverted, ElementsAre("db"));
  EXPECT_THAT(choice("db: {image: 'postgres:17', command: [a], volumes: ['data:/d']}").reverted, IsEmpty());
}

TEST_F(Rollback, AnAddedDatabaseIsKeptUnlessItReplacesAService) {
  step_at(1);
  db().name = "new";
  const std::string added = "new: {image: 'postgres:18', volumes: ['other:/d']}";
  EXPECT_THAT(choice(added).kept, IsEmpty());
  const RollbackChoice both = choice(upgraded_ + ", " + added);
  const MixedVersion mixed = mixed_version("shop", versions_.at("v1"), both.kept).value();
  EXPECT_THAT(mixed.kept, ElementsAre("new"));
  const AppServices services = read_services(read_composition("shop", mixed.version.files, {}).value());
  EXPECT_EQ(services.at("db").image, "postgres:17");
  EXPECT_EQ(services.at("new").mounts.at(0).source, "other");
}

TEST_F(Rollback, AServiceWhoseAlarmFiresGoesBack) {
  web().phase = ServicePhase::kRunning;
  view_.alarm = db().alarm = "slow";
  step_at(1);
  EXPECT_THAT(choice(upgraded_).kept, IsEmpty());
}

TEST_F(Rollback, AnOldImageThatCrashesLateFailsTheRollbackWithAdvice) {
  step_at(1);
  view_.record->kept.emplace();
  view_.record->reverted = {"db"};
  view_.record->deploy = "d";
  web().phase = ServicePhase::kRunning;
  db().watched_until = seconds(20);
  EXPECT_EQ(step_at(10), AppMove::kNothing);
  fail(db());
  step_at(11);
  EXPECT_EQ(view_.record->phase, AppPhase::kFailed);
  EXPECT_THAT(view_.record->why, HasSubstr("db does not start on its old image. The image of version v2 may"));
}

TEST_F(Rollback, AFirstStartOutlastsTheTimeOfARollout) {
  web().phase = ServicePhase::kRunning;
  db().phase = ServicePhase::kStarting;
  view_.is_filling = true;
  for (int64_t now = 100; now <= 1800; now += 100) step_at(now);
  view_.is_filling = false;
  EXPECT_EQ(step_at(1900), AppMove::kNothing);
  EXPECT_EQ(view_.record->phase, AppPhase::kDeploying);
  step_at(2400);
  EXPECT_EQ(view_.record->phase, AppPhase::kRollingBack);
}

TEST_F(Rollback, AHalfFilledVolumeFailsADeployWhoseServicesAllRun) {
  web().phase = ServicePhase::kRunning;
  view_.record->good = {};
  view_.record->is_requested = true;
  view_.cut_off["db"] = "advice";
  step_at(1);
  EXPECT_EQ(view_.record->why, "advice");
  EXPECT_EQ(step_at(999), AppMove::kNothing);
  EXPECT_EQ(view_.record->phase, AppPhase::kFailed);
}

TEST(FirstStartTime, AServiceKeepsItUntilItsTasksChangeAnyway) {
  const std::string db = "db: {image: a, volumes: ['data:/d']}";
  ReadVersion before = version_with(db);
  const auto chosen = [&](const std::string& services) {
    const ReadVersion next = version_with(services);
    return first_starts_of("shop", next.version, next.composition, {{"db", &before}});
  };
  EXPECT_THAT(chosen(db + ", web: {image: a}"), IsEmpty()) << "an existing service is not restarted";
  EXPECT_THAT(chosen("db: {image: a, volumes: ['other:/d']}"), ElementsAre("db"));
  EXPECT_THAT(chosen(db + ", new: {image: a, volumes: ['other:/d']}"), ElementsAre("new"));
  before.version.first_starts = {"db"};
  before.version.has_run = false;
  EXPECT_THAT(chosen("db: {image: b, volumes: ['data:/d']}"), ElementsAre("db"));
  before.version.has_run = true;
  EXPECT_THAT(chosen("db: {image: b, volumes: ['data:/d']}"), IsEmpty());
  EXPECT_THAT(chosen(db + ", web: {image: a}"), ElementsAre("db"));
}

TEST(FirstStartTime, ItOnlyLengthensTheStartPeriod) {
  const auto period = [](const std::string& check) {
    ReadVersion each = version_with("db: {image: a" + check + "}");
    each.version.defaults = each.version.first_starts = {"db"};
    apply_defaults("shop", each.version, each.composition);
    return each.composition.document["services"]["db"]["healthcheck"].value("start_period", "");
  };
  EXPECT_EQ(period(""), "30m") << "its image may have a check";
  EXPECT_EQ(period(", healthcheck: {test: a, start_period: 10s}"), "30m");
  EXPECT_EQ(period(", healthcheck: {test: a, start_period: 2h}"), "2h");
  EXPECT_EQ(period(", healthcheck: {test: a, start_period: 0s}"), "0s");
  EXPECT_EQ(period(", healthcheck: {disable: true}"), "");
}

// A deploy has placed a new volume, and its first task is starting.
class FirstStarts : public testing::Test {
 protected:
  FirstStarts() {
    docker_.nodes.push_back({"a", "a", "worker", {{"instance", "a"}}, {1, 1 << 30}, SwarmNode::State::kReady});
    records_["shop"].phase = AppPhase::kDeploying;
    ledger_ = deploy().value();
    add_task("first", TaskState::kStarting);
  }
  VolumeView view() const { return {now_, docker_, records_, reports_, gone_, &backups_}; }
  Result<VolumeLedger, RolloutRefusal> deploy(std::set<std::string> accepted = {}, const Scales& scales = {}) const {
    PlacementRequest request{"shop", users_in(composition_, "shop", scales), {}, true};
    request.accepted = std::move(accepted);
    return place_rollout(view(), ledger_, request, {});
  }
  void add_task(const std::string& id, TaskState state) {
    docker_.tasks.push_back({.id = id,
                             .node_id = "a",
                             .state = state,
                             .desired = TaskState::kRunning,
                             .spec = mounts_in("shop", composition_, read_services(composition_).at("db")),
                             .status_time = seconds(now_)});
  }
  void end_first_task(TaskState state, const std::string& error) {
    SwarmTask& task = docker_.tasks.at(0);
    task.state = state;
    task.desired = TaskState::kShutdown;
    task.error = error;
    task.status_time = seconds(now_ + 1);
    add_task("second", TaskState::kRunning);
  }
  FirstStart pass() {
    now_ += 20;
    update_ledger(view(), nullptr, ledger_);
    ledger_ = from_text<VolumeLedger>(to_text(ledger_)).value();
    return ledger_.copies.at(0).first_start;
  }

  Composition composition_ = version_with("db: {image: a, volumes: ['data:/d']}").composition;
  int64_t now_ = 1000;
  DockerView docker_;
  AppRecords records_;
  WorkerReports reports_;
  std::set<std::string> gone_;
  AppBackups backups_;
  VolumeLedger ledger_;
};

TEST_F(FirstStarts, AStopByTheHealthCheckRefusesEachDeployUntilAnOperatorDecides) {
  end_first_task(TaskState::kFailed, "task: non-zero exit (137): dockerexec: unhealthy container");
  EXPECT_EQ(pass(), FirstStart::kCutOff);
  docker_.tasks.clear();
  EXPECT_EQ(pass(), FirstStart::kCutOff);
  ASSERT_FALSE(deploy().ok());
  EXPECT_THAT(deploy().error().why, HasSubstr("\"terrace apps volumes delete -allow-data-loss shop_data\""));
  EXPECT_TRUE(deploy({}, {{"db", 0}}).ok());
  ledger_ = deploy({"shop_data"}).value();
  EXPECT_EQ(pass(), FirstStart::kOver);
}

TEST_F(FirstStarts, ACheckThatPassesTooEarlyDoesNotEndIt) {
  docker_.tasks[0].state = TaskState::kRunning;
  EXPECT_EQ(pass(), FirstStart::kOpen);
  end_first_task(TaskState::kComplete, "unhealthy: its health check failed without output");
  EXPECT_EQ(pass(), FirstStart::kCutOff);
}

TEST_F(FirstStarts, ARollbackThatRemovesTheTaskCutsItOff) {
  EXPECT_EQ(pass(), FirstStart::kOpen);
  docker_.tasks.clear();
  EXPECT_EQ(pass(), FirstStart::kCutOff);
}

TEST_F(FirstStarts, ATaskThatHasWrittenNothingMayBeReplaced) {
  reports_["a"].inventory = VolumeInventory{{"shop_data", {"id", "shop", true}}};
  pass();
  end_first_task(TaskState::kShutdown, "");
  EXPECT_EQ(pass(), FirstStart::kOpen);
}

TEST_F(FirstStarts, NeitherACrashNorALaterCheckCutsItOff) {
  pass();
  end_first_task(TaskState::kFailed, "task: non-zero exit (1)");
  EXPECT_EQ(pass(), FirstStart::kOpen);
  records_["shop"].phase = AppPhase::kFailed;
  EXPECT_EQ(pass(), FirstStart::kOver);
  end_first_task(TaskState::kFailed, "dockerexec: unhealthy container");
  EXPECT_EQ(pass(), FirstStart::kOver);
}

}  // namespace terrace::node::rollback_test
