// Plays backups, restores and moves against a model of three nodes, with a seeded failure at any step.
#include "node/apps/data/data_jobs.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/backups/restore_scope.h"
#include "app/backups/restored_copies.h"
#include "app/volumes/copies.h"
#include "base/loop.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/data_report.h"
#include "node/apps/data/data_runs.h"
#include "node/apps/data/ledger_changes.h"
#include "node/apps/data/restore_deploys.h"
#include "node/apps/data/run_result.h"
#include "node/apps/data/step_rules.h"
#include "node/apps/deploy/half_restored.h"
#include "node/database/postgres.h"
#include "node/runtime/image_sources.h"

namespace terrace::node {
namespace data_jobs_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::IsEmpty;
using enum DataStep::Kind;

constexpr int64_t kHour = 3600;
constexpr int64_t kDay = 24 * kHour;

// The content of a volume is the number of its last write.
struct DataWorld {
  explicit DataWorld(unsigned seed) : dice(seed) {
    for (const std::string id : {"a", "b", "c"})
      docker.nodes.push_back(
          {.id = id, .instance = "i-" + id, .labels = {{"instance", "i-" + id}}, .state = SwarmNode::State::kReady});
    const Json task{{"ContainerSpec", {{"Mounts", {{{"Type", "volume"}, {"Source", "shop_data"}}}}}}};
    const Json labels{{"com.docker.stack.namespace", "shop"}, {kDeployLabel, "d"}};
    const Json mode{{"Replicated", {{"Replicas", 1}}}};
    docker.services = {parse_service(
        {{"ID", "db"}, {"Spec", {{"Name", "shop_db"}, {"Labels", labels}, {"Mode", mode}, {"TaskTemplate", task}}}})};
    ledger.copies = {{"shop", "shop_data", Place("i-a"), CopyState::kInUse, "id", 1, "", {{"db", 1}}}};
    records["shop"].phase = AppPhase::kRunning;
    stacks.backups = {"bucket", "us-west-2", "@daily", 3, 60, ""};
    stacks.applications["shop"].database = true;
  }

  DataView view() const { return {{now, docker, records, reports, gone, &backups}, ledger, stacks}; }
  const VolumeCopy& copy() const { return *copies_of(ledger, "shop", "shop_data").at(0); }
  const std::string& home() const { return copy().place.name; }

  // Does what the step's run or the leader would.
  StepResult take(const DataJob& job) {
    const DataStep& step = job.step();
    const std::string snapshot = std::to_string(snapshots.size());
    if (step.kind == kSave || step.kind == kCopyOut) snapshots[snapshot] = volume[step.place.name];
    if (step.kind == kSaveDump) snapshots[snapshot] = database;
    if (step.kind == kCopyIn) volume[step.place.name] = snapshots.at(job.snapshot);
    if (step.kind == kSwap) volume[step.place.name] = snapshots.at(step.snapshot);
    if (step.kind == kLoad) database = snapshots.at(job.request.source.value().database.value().snapshot);
    if (step.kind == kOpenTrial || step.kind == kCloseTrial) has_scratch = step.kind == kOpenTrial;
    if (step.kind == kErase) volume.erase(step.place.name);
    if (step.kind == kSwitch || step.kind == kRelease) ledger = ledger_after_step(view(), job);
    if (step.kind == kRecord) backups["shop"].push_back(job.backup);
    if (step.kind == kExpire)
      std::erase_if(backups["shop"], [&](const AppBackup& each) { return book.apps["shop"].doomed.contains(each.id); });
    return {.snapshot = snapshot, .since = 1, .key = "key", .identity = identity};
  }

  // Takes the steps of the newest job. One in `odds` fails, or is lost after it may have done its work.
  DataJob finish(unsigned odds) {
    for (int steps = 0; book.jobs.back().is_active() && steps < 200; ++steps) {
      book = from_text<DataBook>(to_text(book)).value();  // as for a new leader
      DataJob& job = book.jobs.back();
      const DataStep step = job.step();
      ++now;
      const bool runs = job.stopped.empty() && !job.has_replaced && copy().is_live();
      if (runs) database = volume[home()] = ++written;
      const bool is_hit = odds != 0 && dice() % odds == 0 && step.kind != kSwitch;
      const bool is_lost = is_hit && step.is_run() && dice() % 2 == 0;
      const bool fails = is_hit || step.kind == broken || (step.kind == kLoad && job.is_cancelling);
      const StepResult result = !fails || (is_lost && dice() % 2 == 0) ? take(job) : StepResult();
      if (fails) {
        fail_step(view(), book, job, "it broke", is_lost ? StepEffect::kUnknown : effect);
      } else {
        finish_step(view(), book, job, result);
      }
      if (job.request.kind == DataJobKind::kMove && step.kind != kStart) {
        EXPECT_EQ(volume[home()], written) << "after " << to_string(step.kind);
      }
    }
    const DataJob& job = book.jobs.back();
    EXPECT_FALSE(job.is_active() || job.holds);
    EXPECT_TRUE(job.stopped.empty() || (job.has_replaced && job.state == DataJobState::kFailed));
    return job;
  }

  DataJob run(DataRequest request, unsigned odds) {
    request.time = now;
    begin_jobs(view(), {{std::to_string(now), request}}, book);
    return finish(odds);
  }

  // Returns the kinds of the jobs that became due.
  std::vector<DataJobKind> pass(int64_t seconds, unsigned odds = 0) {
    std::vector<DataJobKind> kinds;
    for (const int64_t end = now + seconds; now < end; now += kHour / 4) {
      begin_jobs(view(), {}, book);
      if (!book.jobs.empty() && book.jobs.back().is_active()) kinds.push_back(finish(odds).request.kind);
    }
    return kinds;
  }

  std::vector<std::string> problems() {
    std::vector<std::string> codes;
    for (const DataProblem& each : backup_problems(view(), "shop", book.apps["shop"])) codes.push_back(each.code);
    return codes;
  }

  std::vector<std::string> risks() {
    std::vector<std::string> codes;
    for (const DataProblem& each : backup_risks(view(), "harbor", "shop", book.apps["shop"]))
      codes.push_back(each.code);
    return codes;
  }

  // Begins the request's job, or else the one that is due, and takes its steps up to the first of this kind.
  void run_until(DataStep::Kind kind, const std::map<std::string, DataRequest>& requests) {
    begin_jobs(view(), requests, book);
    for (DataJob& job = book.jobs.back(); job.step().kind != kind;) finish_step(view(), book, job, take(job));
  }

  std::mt19937 dice;
  int64_t now = (20'000 * kDay) + kHour;
  DockerView docker;
  VolumeLedger ledger;
  AppRecords records;
  WorkerReports reports;
  std::set<std::string> gone;
  StackSettings stacks;
  AppBackups backups;
  DataBook book;
  DataStep::Kind broken = kOther;         // always fails
  StepEffect effect = StepEffect::kNone;  // of a failure
  std::string identity;                   // of the database
  bool has_scratch = false;
  int written = 0;
  int database = 0;
  std::map<std::string, int> volume;  // by instance
  std::map<std::string, int> snapshots;
};

TEST(DataJobs, NoMoveLosesAWrite) {
  std::set<DataJobState> ends;
  for (unsigned seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    DataWorld world(seed);
    const DataJob job =
        world.run({.kind = DataJobKind::kMove, .app = "shop", .instance = "i-a", .avoided = {"i-b"}}, 8);
    ends.insert(job.state);
    EXPECT_EQ(world.volume[world.home()], world.written);
    EXPECT_NE(world.home(), job.state == DataJobState::kSucceeded ? "i-a" : "i-b");
    world.pass(kHour);
    EXPECT_EQ(world.volume.contains("i-a"), world.home() == "i-a") << "only the obsolete copy is erased";
    EXPECT_EQ(world.volume[world.home()], world.written);
  }
  EXPECT_EQ(ends.size(), 2);
}

TEST(DataJobs, ARestoreReplacesOnlyWhatItHasSaved) {
  std::set<std::pair<DataJobState, bool>> ends;
  for (unsigned seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    DataWorld world(seed);
    const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    const DataJob job = world.run({.kind = DataJobKind::kRestore, .app = "shop", .source = source}, 12);
    ends.emplace(job.state, job.has_replaced);
    const auto content = [&](const AppBackup& backup) {
      return std::pair(world.snapshots.at(backup.parts.at(0).snapshot),
                       world.snapshots.at(backup.database.value().snapshot));
    };
    const std::pair present(world.volume[world.home()], world.database), last(world.written, world.written);
    EXPECT_EQ(job.has_replaced ? content(world.backups["shop"].at(1)) : present, last);
    EXPECT_TRUE(job.state == DataJobState::kFailed || present == content(source));
  }
  EXPECT_EQ(ends.size(), 3);
}

// How a run fails.
enum class Fault : uint8_t { kError, kNoImage, kNoStart, kNoNode, kKilled };

// A job on an application that runs on two nodes, second by second. Only a fault takes time.
struct Outage {
  explicit Outage(DataJobKind kind) {
    world.ledger.copies.push_back({"shop", "shop_files", Place("i-b"), CopyState::kUnused, "files"});
    world.docker.tasks.push_back({.service_id = "db", .state = TaskState::kRunning});
    DataRequest request{kind, "shop"};
    const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    if (kind == DataJobKind::kMove) request.instance = "i-a";
    if (kind == DataJobKind::kRestore) {
      request.source = source;
      request.copies.emplace().push_back({"shop_data", source.parts.at(0).snapshot, "shop_data", "id"});
    }
    request.time = ++world.now;
    world.database = world.volume["i-a"] = ++world.written;
    begin_jobs(world.view(), {{"job", request}}, world.book);
  }

  DataJob& job() { return world.book.jobs.back(); }

  // Returns the run that the book would have after `fault`, and `seconds` after the step began.
  records::Run run_with(Fault fault, int64_t seconds) {
    records::Run run = run_of(job());
    run.started = job().since;
    run.instance = job().step().place.name;
    if (fault == Fault::kNoNode || (fault == Fault::kNoStart && seconds < 600)) return run;
    run.state = RunState::kFailed;
    run.why = "it broke";
    if (fault == Fault::kNoImage) run.preparation = Preparation::kRejected;
    if (fault == Fault::kError || fault == Fault::kKilled) run.exit_code = fault == Fault::kError ? 1 : 137;
    return run;
  }

  void suffer(Fault fault) {
    const std::vector<SwarmNode> nodes = world.docker.nodes;
    if (fault == Fault::kNoNode) {
      for (SwarmNode& node : world.docker.nodes) node.state = SwarmNode::State::kDown;
    }
    const records::Run run = run_with(fault, world.now - job().since);
    const Result<bool> ended = has_result(world.view(), job(), fault == Fault::kNoNode ? nullptr : &run);
    world.docker.nodes = nodes;
    if (ended.ok() && !*ended) {
      ++world.now;
      seconds += job().stopped.empty() ? 0 : 1;
      return;
    }
    failures += job().stopped.empty() ? 0 : 1;
    const Error error = ended.ok() ? Error(run.why) : ended.error();
    fail_step(world.view(), world.book, job(), error.message, effect_of(error, &run));
  }

  // Plays the job until it ends, but for an hour at most. The runs for which `is_hit` holds have the fault.
  void play(Fault fault, const std::function<bool()>& is_hit) {
    for (int passes = 0; job().is_active() && passes < kHour; ++passes) {
      if (job().step().kind == kHold) job().holds = true;
      if (job().step().is_run() && is_hit()) {
        suffer(fault);
      } else {
        finish_step(world.view(), world.book, job(), world.take(job()));
      }
    }
  }

  DataWorld world{1};
  int64_t seconds = 0;  // for which it has waited with the service stopped
  int failures = 0;     // with the service stopped
};

TEST(DataJobs, AFailedStepGivesTheServiceBackAtOnceUnlessItsDataIsHalfReplaced) {
  std::set<DataStep::Kind> hit;
  for (const DataJobKind kind : {DataJobKind::kRestore, DataJobKind::kMove}) {
    for (const Fault fault : {Fault::kError, Fault::kNoImage, Fault::kNoStart, Fault::kNoNode, Fault::kKilled}) {
      for (size_t index = 0; index < 2 * 24; ++index) {
        const bool is_lasting = index % 2 == 1;
        Outage outage(kind);
        DataStep::Kind failed = kOther;
        outage.play(fault, [&] {
          if (outage.job().next != index / 2 || (!is_lasting && outage.job().attempt > 0)) return false;
          hit.insert(failed = outage.job().step().kind);
          return true;
        });
        SCOPED_TRACE(fmt::format("{} {} {} {}", to_string(kind), index, to_string(failed), static_cast<int>(fault)));
        const DataJob& job = outage.job();
        DataWorld& world = outage.world;
        const bool is_rolled_back = failed == kLoad && (fault == Fault::kError || fault == Fault::kNoImage);
        if ((failed == kLoad && !is_rolled_back) || failed == kSwap) {
          EXPECT_EQ(job.is_active(), is_lasting || fault == Fault::kNoNode);
          EXPECT_EQ(job.stopped.contains("db"), job.is_active());
          EXPECT_EQ(job.error, "");
          continue;
        }
        EXPECT_FALSE(job.is_active());
        EXPECT_LE(outage.seconds, 120);
        EXPECT_LE(outage.failures, 1);
        if (job.state != DataJobState::kFailed) continue;
        EXPECT_EQ(std::pair(world.volume[world.home()], world.database), std::pair(world.written, world.written));
      }
    }
  }
  EXPECT_THAT(hit, testing::IsSupersetOf({kDump, kSaveDump, kSave, kFetch, kLoad, kSwap, kCopyOut, kCopyIn}));
}

// Returns what the present step needs, other than its data.
std::set<std::string> needs_of(const DataJob& job) {
  const DataStep& step = job.step();
  const char* image = rules_of(step).needs == StepRules::kDatabase ? "psql"
                      : step.kind == kPull                         ? "its service"
                                                                   : "restic";
  if (step.kind == kDump || pulls_dump_image(step)) image = "pg_dump";
  std::set<std::string> needs = {step.place.name, fmt::format("the image of {} on {}", image, step.place.name)};
  if (rules_of(step).needs == StepRules::kDatabase) needs.insert("the database from " + step.place.name);
  if (rules_of(step).needs_repository()) needs.insert("the bucket from " + step.place.name);
  if (!step.snapshot.empty()) needs.insert("the snapshot " + step.snapshot);
  return needs;
}

TEST(DataJobs, WhatIsMissingFromTheStartStopsNoService) {
  for (const DataJobKind kind : {DataJobKind::kRestore, DataJobKind::kMove}) {
    std::set<std::string> needs;
    Outage whole(kind);
    whole.play(Fault::kError, [&] {
      needs.merge(needs_of(whole.job()));
      return false;
    });
    EXPECT_EQ(whole.job().state, DataJobState::kSucceeded);
    EXPECT_THAT(whole.job().warnings, IsEmpty());
    EXPECT_GE(needs.size(), 7);
    for (const std::string& missing : needs) {
      Outage outage(kind);
      outage.play(Fault::kError, [&] { return needs_of(outage.job()).contains(missing); });
      EXPECT_EQ(outage.job().state, DataJobState::kFailed) << missing;
      EXPECT_THAT(outage.job().awaited, IsEmpty()) << missing;
    }
  }
}

TEST(DataJobs, ARestoreStopsNothingWhileANodeOfItsBackupIsDown) {
  Outage outage(DataJobKind::kRestore);
  outage.world.docker.nodes.at(1).state = SwarmNode::State::kDown;
  outage.play(Fault::kError, [] { return false; });
  EXPECT_EQ(outage.job().step().kind, kHold);
  EXPECT_THAT(outage.job().awaited, IsEmpty());
}

TEST(DataJobs, ARestoreStopsNothingWithoutRoomForItsFiles) {
  for (const bool has_driver : {false, true}) {
    for (const uint64_t room : {99U, 100U}) {
      Outage outage(DataJobKind::kRestore);
      outage.job().request.source.value().parts.at(0).bytes = 100;
      outage.world.reports["i-a"].node.emplace().disks = {{"data", {1000 - room, 1000}}, {"docker", {0, 1000}}};
      if (has_driver) outage.world.docker.services.at(0).task.mounts.at(0).volume_options["DriverConfig"]["Name"] = "x";
      outage.play(Fault::kError, [] { return false; });
      EXPECT_EQ(outage.job().has_replaced, has_driver || room == 100);
      EXPECT_EQ(outage.job().awaited.contains("db"), outage.job().has_replaced);
    }
  }
}

TEST(DataJobs, TheLookupsOfARestoreTouchNoVolume) {
  DataWorld world(1);
  const auto container = [&](DataStep step) {
    const DataJob job{.id = "1", .request = {DataJobKind::kRestore, "shop"}, .steps = {std::move(step)}};
    return data_run_spec(world.view(), world.book, job, {"image"}).value().at("TaskTemplate").at("ContainerSpec");
  };
  const Json open = container({kCheck, Place("i-a"), {}, "abc"}), pull = container({kPull, Place("i-a")});
  EXPECT_EQ(open.at("Command"), Json({"restic", "cat", "--no-lock", "--", "tree", "abc"}));
  EXPECT_EQ(open.at("Mounts"), Json::array());
  EXPECT_EQ(pull.at("Image"), "image");
  EXPECT_FALSE(pull.contains("Mounts"));
}

TEST(DataJobs, AStoppedServiceHasAWarningUntilItRunsAgain) {
  DataWorld world(1);
  world.book.jobs = {
      {.id = "1", .request = {DataJobKind::kRestore, "shop"}, .steps = {{kRedeploy}}, .awaited = {"db"}}};
  for (const int running : {0, 1}) {
    AppsReport report;
    AppReport& app = report.applications.emplace_back();
    app.name = "shop";
    ServiceView& service = app.services.emplace_back();
    service.name = "db";
    service.running = running;
    add_data_report(report, world.view(), world.book, stops_of(world.book, {}));
    EXPECT_EQ(service.warnings.contains(warning_code::kStopped), running == 0);
  }
}

TEST(DataJobs, ARestoreIsAWarningUntilItsDeployEndsAndSaysWhyATaskFails) {
  DataWorld world(1);
  world.book.jobs = {
      {.id = "1", .request = {DataJobKind::kRestore, "shop"}, .steps = {{kRedeploy}}, .has_replaced = true}};
  AppsReport report;
  AppReport& app = report.applications.emplace_back();
  app.name = "shop";
  ServiceView& service = app.services.emplace_back();
  service.running = 1;
  service.why = "exit 7";
  add_data_report(report, world.view(), world.book, stops_of(world.book, {}));
  EXPECT_TRUE(service.warnings.contains(warning_code::kStopped));
  EXPECT_THAT(report.data.value().jobs.at(0).doing, testing::HasSubstr("exit 7"));
}

TEST(DataJobs, AFailingPartStopsNoOtherAndKeepsItsLastBackups) {
  for (const DataStep::Kind kind : {kDump, kSaveDump, kSave}) {
    SCOPED_TRACE(to_string(kind));
    DataWorld world(1);
    world.pass(5 * kDay);
    const std::vector<AppBackup>& backups = world.backups["shop"];
    const std::vector<AppBackup> whole = backups;
    world.broken = kind;
    world.pass(10 * kDay);
    const std::string missing = kind == kSave ? "shop_data" : kDatabasePart;
    const std::string saved = kind == kSave ? kDatabasePart : "shop_data";
    EXPECT_THAT(backups, testing::IsSupersetOf(whole));
    EXPECT_THAT(backups.back().missing, ElementsAre(missing));
    EXPECT_THAT(parts_of(backups.back()), ElementsAre(saved));
    EXPECT_EQ(*default_backup(backups, {}), whole.back());
    EXPECT_EQ(*default_backup(backups, {missing}), whole.back());
    EXPECT_GT(default_backup(backups, {saved})->time, world.now - kDay);
    EXPECT_THAT(world.problems(), ElementsAre(data_code::kFailed));
    EXPECT_FALSE(world.run({.kind = DataJobKind::kRestore, .app = "shop", .source = whole.back()}, 0).has_replaced);
    world.broken = kOther;
    world.pass(5 * kDay);
    EXPECT_THAT(world.problems(), IsEmpty());
    EXPECT_TRUE(std::ranges::none_of(backups, &AppBackup::is_partial));
  }
}

TEST(DataJobs, NoBackupIsRecordedIfAllItsPartsFail) {
  DataWorld world(1);
  world.stacks.applications.clear();
  world.broken = kSave;
  EXPECT_EQ(world.run({DataJobKind::kBackup, "shop"}, 0).state, DataJobState::kFailed);
  EXPECT_THAT(world.backups["shop"], IsEmpty());
}

TEST(DataJobs, ANewVolumeWithFilesIsBackedUpWithinAnHour) {
  DataWorld world(1);
  world.stacks.backups.value().schedule = "0 0 1 7 *";
  const auto backups_within = [&](int64_t seconds) {
    return std::ranges::count(world.pass(seconds), DataJobKind::kBackup);
  };
  EXPECT_EQ(backups_within(kHour / 4), 0);
  EXPECT_EQ(backups_within(3 * kHour / 4), 1);
  EXPECT_EQ(backups_within(kDay), 0);
  world.ledger.copies.push_back({.app = "shop", .name = "shop_new", .place = Place("i-a"), .born = world.now});
  NodeVolume& added = world.reports["i-a"].inventory.emplace()["shop_new"];
  added.is_empty = true;
  EXPECT_EQ(backups_within(kDay), 0);
  added.is_empty = false;
  EXPECT_EQ(backups_within(kHour), 1);
  EXPECT_EQ(backups_within(kDay), 0);

  DataWorld off(1);
  off.stacks.backups.value().schedule = "off";
  EXPECT_THAT(off.pass(kDay), IsEmpty());
}

TEST(DataJobs, NoScheduleShortensTheHistory) {
  for (const char* schedule : {"@daily", "@hourly", "* 3 * * *", "*/30 * * * *", "0 9-17 * * *"}) {
    SCOPED_TRACE(schedule);
    DataWorld world(1);
    world.stacks.backups.value().schedule = schedule;
    world.pass(6 * kDay);
    std::set<int64_t> days;
    for (const AppBackup& each : world.backups["shop"]) days.insert(each.time / kDay);
    EXPECT_EQ(days.size(), 3);
    EXPECT_LE(world.backups["shop"].size(), 3 + 24 + 3);
  }
}

TEST(DataJobs, DumpsOfANewDatabasePushOutNoneOfTheOld) {
  DataWorld world(1);
  world.pass(5 * kDay);  // as version 0.2 took them
  for (const char* identity : {"first", "second"}) {
    const std::vector<AppBackup> old = world.backups["shop"];
    world.identity = identity;
    world.pass(10 * kDay);
    EXPECT_THAT(world.backups["shop"], testing::AllOf(testing::IsSupersetOf(old), testing::SizeIs(old.size() + 3)));
  }
}

TEST(DataJobs, ACheckClaimsARestoreOnlyAfterItsTrialAndLeavesNoScratchDatabase) {
  for (const DataStep::Kind kind : {kOther, kCheck, kFetchDump, kOpenTrial, kTrial, kCloseTrial}) {
    for (const StepEffect effect : {StepEffect::kNone, StepEffect::kNotBegun, StepEffect::kUnknown}) {
      SCOPED_TRACE(to_string(kind) + " " + std::to_string(static_cast<int>(effect)));
      DataWorld world(1);
      world.run({DataJobKind::kBackup, "shop"}, 0);
      const std::string newest = world.run({DataJobKind::kBackup, "shop"}, 0).backup.id;
      world.broken = kind;
      world.effect = effect;
      const DataJob job = world.run({DataJobKind::kCheck, "shop"}, 0);
      const bool is_untried =
          kind == kOpenTrial || ((kind == kFetchDump || kind == kTrial) && effect != StepEffect::kNone);
      EXPECT_EQ(world.book.apps["shop"].restores.backup, kind == kOther ? newest : "");
      EXPECT_EQ(job.state == DataJobState::kSucceeded, kind == kOther || is_untried);
      EXPECT_EQ(world.risks(), std::vector<std::string>(is_untried ? 1 : 0, data_code::kUntried));
      EXPECT_EQ(world.has_scratch, kind == kCloseTrial);
      world.broken = kOther;
      world.run({DataJobKind::kCheck, "shop"}, 0);
      EXPECT_EQ(world.book.apps["shop"].restores, (RestoreHistory{world.now, newest, true}));
      EXPECT_FALSE(world.has_scratch);
    }
  }
}

TEST(DataJobs, ARestoreTakesThePlaceOfAnotherOnlyWhileThatStartsItsTasks) {
  for (const DataStep::Kind kind : {kStop, kFetch, kLoad, kSwap, kRedeploy}) {
    SCOPED_TRACE(to_string(kind));
    DataWorld world(1);
    const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    const DataRequest request{.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source};
    world.run_until(kind, {{"first", request}});
    world.records["shop"].phase = AppPhase::kDeploying;
    begin_jobs(world.view(), {{"undo", request}}, world.book);
    EXPECT_EQ(world.finish(0).state, kind == kRedeploy ? DataJobState::kFailed : DataJobState::kSucceeded);
    world.run_until(kHold, {{"undo", request}});
    EXPECT_EQ(may_hold(world.view(), world.book, world.book.jobs.back()), kind == kRedeploy);
    world.records["shop"].stage = AppStage::kMigrations;
    EXPECT_FALSE(may_hold(world.view(), world.book, world.book.jobs.back()));
  }
}

TEST(DataJobs, ARestoreDoesNotWaitForTheWeeklyTrial) {
  DataWorld world(1);
  world.stacks.backups.value().schedule = "off";
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.pass(2 * kDay);
  world.now += 6 * kDay;
  world.book.apps["shop"].doomed.clear();
  world.run_until(kTrial, {});
  begin_jobs(world.view(),
             {{"late", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source}}},
             world.book);
  EXPECT_EQ(world.book.jobs.back().step().kind, kCloseTrial);
  EXPECT_EQ(world.finish(0).state, DataJobState::kSucceeded);
  EXPECT_THAT(world.risks(), ElementsAre(data_code::kUntried));
}

TEST(DataJobs, ACancelAtAnyStepLeavesTheDataOrIsRefused) {
  using enum DataJobKind;
  for (const DataJobKind kind : {kBackup, kRestore, kMove, DataJobKind::kCheck}) {
    std::set<bool> outcomes;
    for (size_t steps = 0; steps < 20; ++steps) {
      SCOPED_TRACE(to_string(kind) + " " + std::to_string(steps));
      DataWorld world(1);
      DataRequest request{kind, "shop"};
      const AppBackup source = world.run({kBackup, "shop"}, 0).backup;
      if (kind == kRestore) request.source = source;
      if (kind == kMove) request.instance = "i-a";
      request.time = ++world.now;
      world.database = world.volume["i-a"] = ++world.written;
      begin_jobs(world.view(), {{"job", request}}, world.book);
      DataJob& job = world.book.jobs.back();
      while (job.is_active() && job.next < steps) finish_step(world.view(), world.book, job, world.take(job));
      const bool is_in_time = job.is_active() && why_final(job).empty();
      outcomes.insert(is_in_time);
      cancel_job(world.view(), {}, world.book, "job", "ada");
      const DataJob ended = world.finish(0);
      EXPECT_EQ(ended.state, is_in_time ? DataJobState::kFailed : DataJobState::kSucceeded);
      EXPECT_EQ(ended.cancelled_by, is_in_time ? "ada" : "");
      EXPECT_FALSE(world.has_scratch);
      EXPECT_THAT(world.problems(), IsEmpty());
      if (!is_in_time) continue;
      EXPECT_EQ(world.home(), "i-a");
      EXPECT_EQ(std::pair(world.volume["i-a"], world.database), std::pair(world.written, world.written));
    }
    EXPECT_EQ(outcomes.size(), 2);
  }
}

TEST(DataJobs, ACancelledLoadIsRepeatedUnlessTheServerHasRolledItBack) {
  for (const bool is_rolled_back : {true, false}) {
    DataWorld world(1);
    const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    world.run_until(kLoad,
                    {{"job", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source}}});
    cancel_job(world.view(), {}, world.book, "job", "ada");
    if (!is_rolled_back) world.broken = kEndLoad;
    const DataJob job = world.finish(0);
    EXPECT_EQ(job.cancelled_by.empty(), !is_rolled_back);
    EXPECT_EQ(job.has_replaced, !is_rolled_back);
    EXPECT_EQ(job.state, is_rolled_back ? DataJobState::kFailed : DataJobState::kSucceeded);
  }
}

TEST(DataJobs, ACleanupWaitsForItsNodeAndWarnsIfItFails) {
  DataWorld world(1);
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.run_until(kDiscard,
                  {{"job", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source}}});
  for (SwarmNode& node : world.docker.nodes) node.state = SwarmNode::State::kDown;
  EXPECT_FALSE(may_run(world.view(), world.book.jobs.back()).value());
  world.now += kHour;
  EXPECT_FALSE(may_run(world.view(), world.book.jobs.back()).ok());
  world.broken = kDiscard;
  EXPECT_FALSE(world.finish(0).warnings.empty());
}

TEST(DataJobs, RequestsBeginInTheirOrderHoweverLongTheyWait) {
  DataWorld world(1);
  DataRequests requests;
  for (const char* id : {"c", "a", "d", "b"}) {
    requests[id] = {DataJobKind::kBackup, "shop", world.now};
    requests[id].sent = (world.now * 1000) + std::ssize(requests);
  }
  std::string order;
  while (!requests.empty()) {
    begin_jobs(world.view(), requests, world.book);
    world.now += 2 * kHour;
    const DataJob job = world.finish(0);
    EXPECT_EQ(job.error, "");
    ASSERT_EQ(requests.erase(job.id), 1);
    order += job.id;
  }
  EXPECT_EQ(order, "cadb");
  begin_jobs(world.view(), {{"unseen", {DataJobKind::kBackup, "shop", world.now - kHour}}}, world.book);
  EXPECT_EQ(std::ranges::find(world.book.jobs, "unseen", &DataJob::id)->state, DataJobState::kFailed);
}

TEST(DataJobs, ARestoreFailsAtOnceIfItsVolumeIsLostBeforeTheTasksRun) {
  DataWorld world(1);
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.run_until(kRedeploy,
                  {{"job", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source}}});
  const DataJob& job = world.book.jobs.back();
  const AppChanges desired = follow_deploy(world.view(), job, {}).value().request.value();
  world.records["shop"].request = desired.accepted.request;
  world.records["shop"].phase = AppPhase::kDeploying;
  EXPECT_FALSE(follow_deploy(world.view(), job, desired).value().is_done);
  world.ledger.copies.front().state = CopyState::kLost;
  EXPECT_THAT(follow_deploy(world.view(), job, desired).error().message,
              testing::HasSubstr("terrace apps restore shop -lost"));
}

TEST(DataJobs, TheUndoOfARepeatedRestoreIsThatOfTheFirst) {
  DataWorld world(1);
  const AppBackup one = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  const AppBackup other = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  std::vector<std::string> taken, undos;
  for (const AppBackup& source : {one, one, one, other, one}) {
    world.now += 3 * kHour;
    taken.push_back(world.run({.kind = DataJobKind::kRestore, .app = "shop", .source = source}, 0).backup.id);
    AppsReport report;
    add_data_report(report, world.view(), world.book, stops_of(world.book, {}));
    undos.push_back(report.data.value().jobs.back().first_backup);
  }
  EXPECT_THAT(undos, ElementsAre("", taken[0], taken[0], "", ""));
}

TEST(DataJobs, APauseNearItsLimitAndANewKeyAreRisks) {
  DataWorld world(1);
  world.run({DataJobKind::kBackup, "shop"}, 0);
  AppBackup& backup = world.backups["shop"].back();
  backup.parts.at(0).pause = 30;
  EXPECT_THAT(world.risks(), IsEmpty());
  backup.parts.at(0).pause = 31;
  EXPECT_THAT(world.risks(), ElementsAre(data_code::kNoSnapshots));
  backup.parts.at(0).has_snapshots = true;
  EXPECT_THAT(world.risks(), ElementsAre(data_code::kLongPause));
  backup.key = "earlier";
  backup.cluster = "haven";
  EXPECT_THAT(world.risks(), IsEmpty()) << "a restore has brought it from another cluster";
  backup.cluster = "harbor";
  EXPECT_THAT(world.risks(), ElementsAre(data_code::kOtherKey));
  world.now += 3 * kDay;
  EXPECT_THAT(world.risks(), IsEmpty());
}

TEST(DataJobs, ARestoreReplacesOnlyItsScope) {
  for (const bool is_lost : {false, true}) {
    for (const RestoreScope& scope : std::vector<RestoreScope>{{{"shop_data"}}, {{kDatabasePart}}, {{}, true}}) {
      SCOPED_TRACE(scope_options(scope));
      DataWorld world(1);
      const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
      if (is_lost) world.docker.nodes.erase(world.docker.nodes.begin());
      if (is_lost) world.ledger.copies.at(0).state = CopyState::kLost;
      DataRequest request{.kind = DataJobKind::kRestore, .app = "shop", .source = source, .scope = scope};
      request.copies.emplace().push_back({"shop_data", source.parts.at(0).snapshot, "shop_data", "id"});
      narrow_restore(request, volume_reports(world.view()));
      const DataSteps steps = plan_restore(world.view(), request).value_or(DataSteps());
      const auto has = [&](DataStep::Kind kind) { return std::ranges::count(steps, kind, &DataStep::kind) > 0; };
      EXPECT_EQ(has(kSwap), scope.only.contains("shop_data") || (scope.is_for_lost && is_lost));
      EXPECT_EQ(has(kLoad), scope.only.contains(kDatabasePart) && !is_lost);
      if (!scope.is_for_lost || !is_lost) continue;
      EXPECT_TRUE(world.run(request, 0).has_replaced);
      EXPECT_FALSE(world.run(request, 0).has_replaced) << "a second operator's request finds it restored";
    }
  }
}

TEST(DataJobs, ALostPartComesFromTheNewestBackupUnlessARestoreHasReplacedIt) {
  for (const std::string replaced : {"shop_data", kDatabasePart}) {
    DataWorld world(1);
    const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    DataRequest request{.kind = DataJobKind::kRestore, .app = "shop", .source = source, .scope = {{replaced}}};
    request.copies.emplace().push_back({"shop_data", source.parts.at(0).snapshot, "shop_data", "id"});
    narrow_restore(request, volume_reports(world.view()));
    const AppBackup newer = world.run(request, 0).backup;
    std::vector<AppBackup>& backups = world.backups["shop"];
    for (const std::string lost : {"shop_data", kDatabasePart})
      EXPECT_EQ(default_backup(backups, {lost}, true)->id, lost == replaced ? source.id : newer.id);
    EXPECT_EQ(world.view().backup_for(world.copy())->id, default_backup(backups, {"shop_data"}, true)->id);
    EXPECT_EQ(default_backup(backups, {})->id, source.id);
    backups.back().replaced.reset();  // as version 0.3 took it
    EXPECT_EQ(default_backup(backups, {"shop_data"}, true)->id, source.id);
  }
}

TEST(DataJobs, AllNodesOfABackupSaveTogetherOrItNamesTheLateOne) {
  for (const bool is_in_time : {true, false}) {
    DataWorld world(1);
    world.ledger.copies.push_back(
        {"shop", "shop_files", Place("i-b"), CopyState::kInUse, "files", 1, "", {{"web", 1}}});
    world.run_until(kSave, {{"1", {DataJobKind::kBackup, "shop", world.now}}});
    DataJob& job = world.book.jobs.back();
    std::vector<std::string> running;
    for (const DataJob& each : at_running_steps(job)) running.push_back(each.step().place.name);
    EXPECT_THAT(running, ElementsAre("i-a", "i-b"));
    EXPECT_GT(job.moment, world.now);
    finish_step(world.view(), world.book, job, {.snapshot = "a", .is_in_time = true});
    finish_step(world.view(), world.book, job, {.snapshot = "b", .is_in_time = is_in_time});
    EXPECT_EQ(world.finish(0).backup.warnings.empty(), is_in_time);
  }
}

TEST(DataJobs, ALoadOutsideOfATransactionHasReplacedData) {
  for (const StepEffect effect : {StepEffect::kNone, StepEffect::kPartial}) {
    DataWorld world(1);
    const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    world.broken = kLoad;
    world.effect = effect;
    EXPECT_EQ(world.run({.kind = DataJobKind::kRestore, .app = "shop", .source = source}, 0).has_replaced,
              effect == StepEffect::kPartial);
  }
}

// Does to the service what the leader does in each pass.
void follow_book(DataWorld& world) {
  Service& service = world.docker.services.at(0);
  if (const std::optional<Json> spec = spec_for_job(world.view(), world.book, service))
    service = parse_service({{"ID", service.id}, {"Spec", *spec}});
}

TEST(DataJobs, StopsTheSiteOnlyOnceAWorkerHasFinishedItsJob) {
  DataWorld world(1);
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  Service& worker = world.docker.services.emplace_back(Service(world.docker.services.at(0)));
  worker.id = worker.name = "worker";
  worker.labels[kFinishesLabel] = "true";
  world.run_until(kStop, {{"1", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source}}});
  const auto is_due = [&](const Service& each) { return spec_for_job(world.view(), world.book, each).has_value(); };
  EXPECT_TRUE(is_due(worker));
  EXPECT_FALSE(is_due(world.docker.services.at(0)));
  worker.replicas = 0;
  world.docker.tasks.push_back({.service_id = "worker",
                                .node_id = world.docker.nodes.at(0).id,
                                .state = TaskState::kRunning,
                                .desired = TaskState::kRemove});
  EXPECT_FALSE(is_due(world.docker.services.at(0)));
  world.docker.tasks.pop_back();
  EXPECT_TRUE(is_due(world.docker.services.at(0)));
}

// Returns a world whose restore has failed at a step that replaces data, and that step's node is gone if `is_gone`.
DataWorld after_failed_restore(DataStep::Kind kind, StepEffect effect, bool is_gone) {
  DataWorld world(1);
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.run_until(kind, {{"1", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = source}}});
  follow_book(world);
  DataJob& job = world.book.jobs.back();
  const std::vector<SwarmNode> nodes = world.docker.nodes;
  if (is_gone)
    std::erase_if(world.docker.nodes, [&](const auto& node) { return node.instance == job.step().place.name; });
  while (job.is_active() && job.step().kind == kind) fail_step(world.view(), world.book, job, "it broke", effect);
  world.docker.nodes = nodes;
  while (job.is_active()) finish_step(world.view(), world.book, job, {});
  follow_book(world);
  return world;
}

TEST(DataJobs, NothingStartsOrIsSavedUnaskedWhileItsDataIsHalfReplaced) {
  for (const auto& [kind, effect, is_gone] : {std::tuple(kLoad, StepEffect::kNone, false),
                                              {kLoad, StepEffect::kPartial, false},
                                              {kLoad, StepEffect::kUnknown, true},
                                              {kSwap, StepEffect::kUnknown, true}}) {
    DataWorld world = after_failed_restore(kind, effect, is_gone);
    const bool is_half_replaced = effect != StepEffect::kNone;
    const std::string undo = world.book.jobs.back().backup.id;
    world.book.jobs.push_back(world.book.jobs.back());  // an undo that has failed in the same way
    world.book.jobs.back().backup.id = "half replaced";
    world.book.jobs.back().request.source.value().id = undo;
    world.now += 3 * kDay;
    begin_jobs(world.view(), {}, world.book);
    follow_book(world);
    EXPECT_EQ(world.docker.services.at(0).replicas == 0, is_half_replaced);
    EXPECT_EQ(active_job(world.book, "shop") == nullptr, is_half_replaced);
    AppsReport report;
    AppReport& app = report.applications.emplace_back();
    app.name = "shop";
    ServiceView& service = app.services.emplace_back();
    service.name = "db";
    add_data_report(report, world.view(), world.book, stops_of(world.book, {}));
    EXPECT_EQ(service.commands[warning_code::kStopped], is_half_replaced ? "terrace apps restore shop " + undo : "");
  }
}

TEST(DataJobs, OnlyARestoreThatReplacesAllOfItsPartsOrADeployEndsTheStop) {
  for (const DataStep::Kind broken : {kFetch, kLoad, kRedeploy, kOther}) {
    DataWorld world = after_failed_restore(kLoad, StepEffect::kPartial, false);
    const AppBackup undo = world.book.jobs.back().backup;
    const std::map<std::string, DataRequest> requests = {
        {"2", {.kind = DataJobKind::kRestore, .app = "shop", .time = world.now, .source = undo}}};
    begin_jobs(world.view(), requests, world.book);
    for (DataJob& job = world.book.jobs.back(); job.is_active(); follow_book(world)) {
      if (job.step().kind == broken) {
        fail_step(world.view(), world.book, job, "it broke");
      } else {
        finish_step(world.view(), world.book, job, world.take(job));
      }
    }
    EXPECT_EQ(world.docker.services.at(0).replicas == 0, broken == kFetch || broken == kLoad) << to_string(broken);
    world.docker.services.clear();  // as in a new swarm
    begin_jobs(world.view(), {}, world.book);
    AllChanges desired = {{"shop", {{.request = "deploy", .sent = world.now * 1000}}}};
    end_stops(world.view(), desired, world.book);
    EXPECT_EQ(is_half_restored(world.book, "shop"), broken == kFetch || broken == kLoad) << to_string(broken);
    world.records["shop"].request = "deploy";
    end_stops(world.view(), desired, world.book);
    EXPECT_FALSE(is_half_restored(world.book, "shop"));
  }
}

TEST(DataJobs, HalfRestoredDataTakesNoBackupAndOnlyALaterDeployOrARemoval) {
  DataWorld world = after_failed_restore(kLoad, StepEffect::kPartial, false);
  world.book.jobs.back().stopped.clear();  // it was scaled to 0
  world.book = from_text<DataBook>(to_text(world.book)).value();
  const AppStop stop = stops_of(world.book, {}).at("shop");
  const auto is_refused = [&](const std::string& action, int64_t delay) {
    const AppChange change{.change = {"id", action}, .sent = (world.now + delay) * 1000, .removes = action == "remove"};
    return !refusal_of("shop", stop)({.request = "first"}, change).empty();
  };
  for (const char* action : {"scale", "restart", "rollback", "secret"}) EXPECT_TRUE(is_refused(action, 1)) << action;
  EXPECT_TRUE(is_refused("deploy", -1000));
  EXPECT_FALSE(is_refused("deploy", 1));
  EXPECT_FALSE(is_refused("remove", -1000));

  begin_jobs(world.view(), {{"2", {DataJobKind::kBackup, "shop", world.now}}}, world.book);
  finish_step(world.view(), world.book, world.book.jobs.back(), {});
  EXPECT_THAT(world.book.jobs.back().error, testing::HasSubstr("half replaced"));
  EXPECT_EQ(world.book.apps.at("shop").backup.failures, 0);
  const DataJob restore{.id = "3", .request = {DataJobKind::kRestore, "shop"}, .steps = {{kHold}}};
  EXPECT_FALSE(check_not_half_restored(world.book, restore, {{kStop}, {kRedeploy}}).ok());
  EXPECT_TRUE(check_not_half_restored(world.book, restore, {{kStop}, {kLoad}, {kRedeploy}}).ok());
}

TEST(DataJobs, ARestoredCopyTakesThePlaceOfANewOneWhoseNodeIsLost) {
  VolumeLedger ledger{{{"shop", "shop_data", Place("i-a"), CopyState::kLost, "placed"}}};
  note_restored(ledger, "shop", {"shop_data", "s", "shop_data", "restored", 1, true}, Place("i-b"), 1, 2);
  const std::vector<const VolumeCopy*> copies = copies_of(ledger, "shop", "shop_data");
  ASSERT_EQ(copies.size(), 1U);
  EXPECT_EQ(std::tuple(copies[0]->place.name, copies[0]->id, copies[0]->number), std::tuple("i-b", "restored", 1U));
}

TEST(DataJobs, OnlyTheFirstAttemptOfACopyTrustsTheOneBefore) {
  DataWorld world(1);
  DataJob job{.id = "1",
              .request = {DataJobKind::kMove, "shop"},
              .steps = {{kCopyIn, Place("i-b"), {"shop_data"}}},
              .previous_snapshot = "abc"};
  for (const char* expected : {"PREVIOUS=abc", "PREVIOUS="}) {
    const Json spec = data_run_spec(world.view(), world.book, job, {"restic"}).value();
    const Json& variables = spec.at("TaskTemplate").at("ContainerSpec").at("Env");
    EXPECT_THAT(variables.get<std::vector<std::string>>(), testing::Contains(expected));
    ++job.attempt;
  }
}

TEST(DataJobs, AServerIsDumpedByItsOwnClientAndLoadedByOneThatReadsOlderDumps) {
  EXPECT_THAT(postgres_image(15, true), testing::EndsWith(":15-alpine"));
  EXPECT_EQ(postgres_image(15, false), kDefaultPsqlImage);
  EXPECT_THAT(postgres_image(18, false), testing::EndsWith(":18-alpine"));
}

TEST(DataJobs, ANodeStaysWithTheRegistryThatHasNotFailedLast) {
  for (const std::string& first :
       {std::string(kDefaultResticImage), postgres_image(15, true), postgres_image(18, false)}) {
    const std::string second = second_source(first);
    ASSERT_THAT(second, testing::StartsWith("docker.io/"));
    EXPECT_EQ(second_source(second), first);
    std::vector<records::Run> runs;
    const auto after = [&](const char* instance, Preparation preparation, const std::string& image) {
      runs.push_back({.app = "shop", .id = "1", .service = "backup", .instance = instance});
      runs.back().preparation = preparation;
      runs.back().image = image;
      return image_for_node(first, "i-a", runs);
    };
    EXPECT_EQ(after("i-b", Preparation::kRejected, first), first);
    EXPECT_EQ(after("i-a", Preparation::kRejected, first + "-other"), first);
    EXPECT_EQ(after("i-a", Preparation::kRejected, first), second);
    EXPECT_EQ(after("i-a", Preparation::kDone, second), second);
    EXPECT_EQ(after("i-a", Preparation::kStuck, second), first);
  }
  records::Run failed{.app = "shop", .id = "1", .service = "backup", .instance = "i-a"};
  failed.preparation = Preparation::kRejected;
  failed.image = "own/restic:1";
  EXPECT_EQ(image_for_node("own/restic:1", "i-a", {failed}), "own/restic:1");
}

// Plays `docker run`, where ECR's gallery does not respond or psql fails.
struct PsqlRuns final : Processes {
  std::string first_output;
  std::vector<std::string> images;
  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    if (command.arguments[1] != "run") co_return ExitStatus();
    images.push_back(*(std::ranges::find(command.arguments, "--") + 1));
    if (images.size() > 1) co_return ExitStatus();
    output(first_output);
    co_return Failure{std::string("it has failed")};
  }
};

TEST(DataJobs, PsqlTakesTheSecondRegistryOnlyIfItsScriptHasNotBegun) {
  for (const bool is_pulled : {false, true}) {
    PsqlRuns docker;
    docker.first_output = std::string("Unable to find image 'a' locally\n") +
                          (is_pulled ? "Status: Downloaded newer image for a\nERROR: no\n" : "docker: no such host\n");
    Psql psql(docker, "socket", "");
    SystemClock clock;
    Loop loop(clock, nullptr);
    EXPECT_EQ(loop.run(psql.run(DatabaseServer(), "SELECT 1")).ok(), !is_pulled);
    EXPECT_EQ(docker.images.back(), is_pulled ? kDefaultPsqlImage : second_source(kDefaultPsqlImage));
  }
}

TEST(DataJobs, AMonthHasDailyBackupsAndWeeklyChecksAndKeepsTheNewest) {
  DataWorld world(1);
  const std::string manual = world.run({DataJobKind::kBackup, "shop"}, 0).backup.id;
  const std::vector<DataJobKind> kinds = world.pass(30 * kDay);
  EXPECT_EQ(std::ranges::count(kinds, DataJobKind::kBackup), 30);
  EXPECT_EQ(std::ranges::count(kinds, DataJobKind::kCheck), 4);
  ASSERT_EQ(world.backups["shop"].size(), 4);
  EXPECT_EQ(world.backups["shop"].front().id, manual);
  EXPECT_GT(world.backups["shop"].back().time, world.now - kDay);
  EXPECT_THAT(world.problems(), IsEmpty());
}

TEST(DataJobs, NothingExpiresWhileBackupsOrChecksFail) {
  DataWorld world(1);
  world.pass(5 * kDay);
  const AppBackups before = world.backups;
  world.pass(30 * kDay, 1);
  EXPECT_EQ(world.backups, before);
  EXPECT_THAT(world.problems(), ElementsAre(data_code::kFailed, data_code::kDamaged));
  world.run({DataJobKind::kBackup, "shop"}, 0);
  world.stacks.backups.value().keep = 1;
  EXPECT_THAT(expired_backups(world.view(), "shop", world.book.apps["shop"]), IsEmpty());
  world.pass(kDay);
  EXPECT_THAT(world.problems(), IsEmpty());
}

TEST(DataJobs, AMissedBackupIsOverdueUnlessTheLabelTurnsItOff) {
  for (const auto& [label, expected] : std::map<std::string, std::vector<std::string>>{
           {"@hourly", {data_code::kOverdue}}, {"@weekly", {}}, {"off", {}}, {"daily", {data_code::kFailed}}}) {
    DataWorld world(1);
    world.docker.services[0].labels["terrace.backup"] = label;
    world.pass(1);
    world.now += 5 * kHour;
    EXPECT_EQ(world.problems(), expected) << label;
  }
}

TEST(DataJobs, ALostVolumeIsNotBackedUpButRestoredOnAnotherNode) {
  DataWorld world(1);
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.docker.nodes.erase(world.docker.nodes.begin());
  world.ledger.copies.at(0).state = CopyState::kLost;
  EXPECT_THAT(world.view().lost_volumes("shop"), ElementsAre("shop_data"));
  const DataSteps steps =
      plan_restore(world.view(), {.kind = DataJobKind::kRestore, .app = "shop", .source = source}).value();
  EXPECT_EQ(std::ranges::count(steps, kSave, &DataStep::kind), 0);
  EXPECT_EQ(std::ranges::find(steps, kSwitch, &DataStep::kind)->place.name, "i-b");
}

TEST(DataJobs, BackupsOfNewDataPushOutNoneOfTheOld) {
  DataWorld world(1);
  world.pass(5 * kDay);
  const std::vector<AppBackup> old = world.backups["shop"];
  world.ledger.copies.at(0).born = world.now;
  EXPECT_EQ(world.view().backed_up(world.copy()), 0);
  world.pass(10 * kDay);
  EXPECT_THAT(world.backups["shop"], testing::AllOf(testing::IsSupersetOf(old), testing::SizeIs(6)));
}

TEST(DataJobs, ARestoreDoesNothingThatItsQuestionHasNotListed) {
  DataWorld world(1);
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  const auto is_planned = [&](const std::string& name, const std::string& id, bool is_new) {
    const std::vector<RestoredCopy> copies = {{"shop_data", source.parts.at(0).snapshot, name, id, 1, is_new}};
    return plan_restore(world.view(),
                        {.kind = DataJobKind::kRestore, .app = "shop", .source = source, .copies = copies})
        .ok();
  };
  EXPECT_TRUE(is_planned("shop_data", "id", false));
  EXPECT_FALSE(is_planned("shop_data", "another", false));
  EXPECT_FALSE(is_planned("shop_data", "id", true));
  EXPECT_FALSE(is_planned("shop_dropped", "id", true));
}

TEST(DataJobs, OnlyAGlobalServiceTiesAVolume) {
  for (const ServiceMode mode : {ServiceMode::kReplicatedJob, ServiceMode::kGlobalJob, ServiceMode::kGlobal}) {
    DataWorld world(1);
    Service other = world.docker.services.at(0);
    other.id = other.name = "chown";
    other.mode = mode;
    world.docker.services.push_back(other);
    EXPECT_EQ(world.view().movable_volumes("shop", Place("i-a")).empty(), mode == ServiceMode::kGlobal);
  }
}

Json folder_volume(const std::string& name, const std::string& folder) {
  const Json options{{"type", "none"}, {"o", "bind"}, {"device", folder}};
  return {{"Type", "volume"}, {"Source", name}, {"VolumeOptions", {{"DriverConfig", {{"Options", options}}}}}};
}

TEST(DataJobs, AnotherNameOfItsFilesTiesAVolume) {
  const auto bind = [](const char* folder, bool is_read_only) {
    return Json{{"Type", "bind"}, {"Source", folder}, {"ReadOnly", is_read_only}};
  };
  const Json in_folder = folder_volume("shop_data", "/srv/shop"), plain{{"Type", "volume"}, {"Source", "shop_data"}};
  const std::vector<std::tuple<Json, Json, bool>> cases = {
      {in_folder, folder_volume("other", "/srv/shop/"), true},
      {in_folder, folder_volume("other", "/srv/shop/uploads"), true},
      {in_folder, folder_volume("other", "/srv/shop-staging"), false},
      {in_folder, bind("/srv/shop", true), true},
      {in_folder, bind("/srv", false), true},
      {in_folder, bind("/", true), false},
      {plain, bind("/var/lib/docker/volumes/shop_data/_data", false), true},
      {plain, bind("/", false), false}};
  const auto task_with = [](const Json& mount) {
    return parse_task_spec({{"ContainerSpec", {{"Mounts", Json::array({mount})}}}});
  };
  for (const auto& [own, other, is_tied] : cases) {
    for (const char* app : {"shop", "staging"}) {
      DataWorld world(1);
      world.docker.services.at(0).task = task_with(own);
      world.docker.services.push_back({.app = app, .name = "other"});
      world.docker.services.back().task = task_with(other);
      EXPECT_EQ(world.view().is_tied(world.copy()), is_tied) << own << other;
    }
  }
}

// Gives a service a bind mount. One that it writes to has a copy on each of `instances`.
void mount_folder(DataWorld& world, const std::string& app, const std::string& name, const std::string& folder,
                  const std::vector<std::string>& instances = {"i-a"}) {
  std::vector<Service>& services = world.docker.services;
  auto service = std::ranges::find(services, app + "_" + name, &Service::full_name);
  Json spec = service == services.end() ? Json{{"Name", app + "_" + name}} : service->spec;
  spec["Labels"] = {{kStackLabel, app}, {kDeployLabel, "d"}};
  spec["Mode"]["Replicated"]["Replicas"] = std::max<size_t>(instances.size(), 1);
  spec["TaskTemplate"]["ContainerSpec"]["Mounts"].push_back(
      {{"Type", "bind"}, {"Source", folder}, {"Target", folder}, {"ReadOnly", instances.empty()}});
  (service == services.end() ? services.emplace_back() : *service) = parse_service({{"ID", name}, {"Spec", spec}});
  for (const std::string& instance : instances) {
    VolumeCopy* known = own_copy(world.ledger, app, folder, Place(instance));
    VolumeCopy& copy = known != nullptr ? *known : adopt_copy(world.ledger, app, folder, Place(instance));
    copy.state = CopyState::kInUse;
    copy.services[name] = instances.size();
  }
}

// Takes the request's job up to its first run of this kind, and returns that run's container.
Json container_at(DataWorld& world, DataStep::Kind kind, DataRequest request) {
  request.time = ++world.now;
  world.run_until(kind, {{std::to_string(world.now), request}});
  return data_run_spec(world.view(), world.book, world.book.jobs.back(), {})
      .value()
      .at("TaskTemplate")
      .at("ContainerSpec");
}

std::map<std::string, std::string> binds_of(const Json& container) {
  std::map<std::string, std::string> binds;
  for (const Json& mount : container.at("Mounts")) {
    if (mount.at("Type") == "bind") binds[mount.at("Source")] = mount.at("Target");
  }
  return binds;
}

TEST(DataJobs, ABackupHasEachWrittenFolderOrNamesItAsAGap) {
  DataWorld world(1);
  for (const char* folder : {"/opt/data/a", "/opt/data/a.db", "/opt/data", "/opt/data/docker-volumes/x", "/srv",
                             "/etc/localtime", "/var/run/docker.sock"})
    mount_folder(world, "shop", "db", folder);
  mount_folder(world, "shop", "db", "/opt/data/read", {});
  mount_folder(world, "shop", "agent", "/opt/data/global", {});
  world.docker.services.back().mode = ServiceMode::kGlobal;
  world.docker.services.back().task.mounts.at(0).holds_data = true;
  const Json container = container_at(world, kSave, {DataJobKind::kBackup, "shop"});
  DataJob& saving = world.book.jobs.back();
  std::vector<LogLine> lines(2);
  lines[0].text = "files=%2Fopt%2Fdata%2Fa.db";
  lines[1].text = "result snapshot=aaaabbbb kib=1 since=0 pause=1";
  records::Run run;
  run.state = RunState::kSucceeded;
  finish_step(world.view(), world.book, saving, read_run_output(saving.step(), run, lines).value());
  const DataJob job = world.finish(0);
  EXPECT_EQ(job.state, DataJobState::kSucceeded);
  EXPECT_EQ(binds_of(container).at("/opt/data/a"), "/volumes/%2Fopt%2Fdata%2Fa");
  EXPECT_THAT(job.backup.volumes(), ElementsAre("/opt/data/a", "shop_data"));
  EXPECT_THAT(job.backup.gaps,
              ElementsAre("/opt/data", "/opt/data/a.db", "/opt/data/docker-volumes/x", "/opt/data/global", "/srv"));
  EXPECT_THAT(world.pass(5 * kHour), testing::Not(testing::Contains(DataJobKind::kBackup))) << "no gap is tried again";
}

TEST(DataJobs, ANewFolderIsBackedUpWithinAnHour) {
  DataWorld world(1);
  world.run({DataJobKind::kBackup, "shop"}, 0);
  mount_folder(world, "shop", "db", "/opt/data/a");
  world.pass(kHour + (kHour / 4));
  EXPECT_THAT(world.backups["shop"].back().volumes(), testing::Contains("/opt/data/a"));
}

TEST(DataJobs, NoRestoreReplacesAFolderThatAnotherMountsOrThatTheBackupLacks) {
  const std::vector<std::string> folders = {"/opt/data/a", "/opt/data/a/b", "/opt/data/a/c", "/opt/data/ab"};
  const auto lies_in = [](const std::string& inner, const std::string& outer) {
    return (inner + "/").starts_with(outer + "/");
  };
  size_t restored = 0, left = 0;
  for (unsigned seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    DataWorld world(seed);
    std::set<std::string> saved, untouched;
    for (const std::string& folder : folders) {
      if (world.dice() % 2 == 0) mount_folder(world, "shop", "db", *saved.insert(folder).first);
    }
    DataRequest request{.kind = DataJobKind::kRestore, .app = "shop"};
    request.source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
    const std::string& later = folders.at(world.dice() % 4);
    if (world.dice() % 2 == 0 && !saved.contains(later))
      mount_folder(world, "shop", "db", *untouched.insert(later).first);
    const std::string others = world.dice() % 2 == 0 ? folders.at(world.dice() % 4) : "/srv";
    mount_folder(world, "blog", "web", others,
                 world.dice() % 2 == 0 ? std::vector<std::string>() : std::vector<std::string>{"i-a"});
    const bool is_written = world.docker.services.back().task.mounts.at(0).holds_data;
    const auto must_stay = [&](const std::string& folder) {
      return lies_in(others, folder) || (is_written && lies_in(folder, others)) ||
             std::ranges::any_of(untouched, [&](const std::string& each) { return lies_in(each, folder); });
    };
    const std::vector<VolumeReport> present = volume_reports(world.view());
    request.copies = match_copies(*request.source, {"shop", users_in(world.docker.services, "shop"), present}).value();
    EXPECT_EQ(plan_restore(world.view(), request).ok(), std::ranges::none_of(saved, must_stay));

    // As the command does.
    const DataRequest whole = request;
    left += std::erase_if(*request.copies,
                          [&](const RestoredCopy& each) { return !why_folder_stays(each, whole, present).empty(); });
    const std::map<std::string, std::string> swapped = binds_of(container_at(world, kSwap, request));
    EXPECT_EQ(world.finish(0).state, DataJobState::kSucceeded);
    restored += swapped.size();
    for (const std::string& folder : folders) {
      const auto has_it = [&](const auto& each) { return lies_in(folder, each.first); };
      if (saved.contains(folder) || untouched.contains(folder)) {
        const bool is_replaced = saved.contains(folder) && !must_stay(folder);
        EXPECT_EQ(std::ranges::count_if(swapped, has_it), is_replaced ? 1 : 0) << folder;
      }
    }
  }
  EXPECT_GT(std::min(restored, left), 50);
}

TEST(DataJobs, AFetchIntoAFolderCanFollowTheLinksOfAllWrittenOnes) {
  DataWorld world(1);
  mount_folder(world, "shop", "db", "/var/opt/data/a");
  mount_folder(world, "blog", "web", "/srv/link/");
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  const Json container = container_at(world, kFetch, {.kind = DataJobKind::kRestore, .app = "shop", .source = source});
  EXPECT_EQ(binds_of(container).at("/"), "/node");
  EXPECT_THAT(container.at("Env").get<std::vector<std::string>>(),
              testing::IsSupersetOf({"FOLDERS=/opt/data/a", "WRITTEN=/opt/data/a\n/srv/link"}));
}

TEST(DataJobs, ALostFolderComesBackNextToItsServicesVolume) {
  DataWorld world(1);
  mount_folder(world, "shop", "db", "/opt/data/a");
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.docker.nodes.erase(world.docker.nodes.begin());
  for (VolumeCopy& copy : world.ledger.copies) copy.state = CopyState::kLost;
  EXPECT_THAT(world.view().lost_volumes("shop"), ElementsAre("/opt/data/a", "shop_data"));
  const Json claim = container_at(world, kClaim, {.kind = DataJobKind::kRestore, .app = "shop", .source = source});
  ASSERT_EQ(world.finish(0).state, DataJobState::kSucceeded);
  EXPECT_EQ(copies_of(world.ledger, "shop", "/opt/data/a").at(0)->place.name, world.home());
  EXPECT_THAT(binds_of(claim), ElementsAre(testing::Key("/opt/data"))) << "the folder does not exist there yet";
  EXPECT_THAT(claim.at("Env"), testing::IsSupersetOf({"FOLDERS=/opt/data/a", "UNKNOWN=shop_data"}));
}

TEST(DataJobs, ALostCopyOfAFolderReplacesNoOtherCopy) {
  DataWorld world(1);
  mount_folder(world, "shop", "web", "/opt/data/a", {"i-a", "i-b"});
  DataRequest request{.kind = DataJobKind::kRestore, .app = "shop", .scope = {.is_for_lost = true}};
  request.source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.docker.nodes.erase(world.docker.nodes.begin() + 1);
  world.ledger.copies.back().state = CopyState::kLost;
  const std::vector<VolumeReport> present = volume_reports(world.view());
  request.copies = match_copies(*request.source, {"shop", users_in(world.docker.services, "shop"), present}).value();
  narrow_restore(request, present);
  request.skips_backup = true;
  std::vector<std::string> swapped;
  for (const DataStep& step : DataSteps(plan_restore(world.view(), request).value())) {
    if (step.kind == kSwap) swapped.push_back(step.place.name);
  }
  EXPECT_THAT(swapped, ElementsAre("i-c"));
}

// Returns the job after no node has accepted tasks for `outage` seconds.
DataJob run_without_nodes(DataWorld& world, DataRequest request, int64_t outage) {
  const std::vector<SwarmNode> nodes = world.docker.nodes;
  for (SwarmNode& node : world.docker.nodes) node.availability = SwarmNode::Availability::kDrain;
  request.time = world.now;
  begin_jobs(world.view(), {{"late", request}}, world.book);
  for (const int64_t end = world.now + outage; world.now < end && world.book.jobs.back().is_active(); ++world.now) {
    world.book = from_text<DataBook>(to_text(world.book)).value();
    DataJob& job = world.book.jobs.back();
    EXPECT_THAT(job.stopped, IsEmpty());
    finish_step(world.view(), world.book, job, world.take(job));
  }
  world.docker.nodes = nodes;
  return world.finish(0);
}

TEST(DataJobs, AJobWaitsFiveMinutesForANode) {
  for (const DataJobKind kind :
       {DataJobKind::kBackup, DataJobKind::kRestore, DataJobKind::kCheck, DataJobKind::kPrune}) {
    for (const int64_t outage : {5, 290, 310}) {
      SCOPED_TRACE(to_string(kind) + " after " + std::to_string(outage));
      DataWorld world(1);
      const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
      const DataJob job = run_without_nodes(world, {.kind = kind, .app = "shop", .source = source}, outage);
      EXPECT_EQ(job.state, outage < 300 ? DataJobState::kSucceeded : DataJobState::kFailed) << job.error;
    }
  }
}

TEST(DataJobs, TheRestoreOfALostVolumeWaitsForTheNewNode) {
  DataWorld world(1);
  world.stacks.applications.clear();
  const AppBackup source = world.run({DataJobKind::kBackup, "shop"}, 0).backup;
  world.docker.nodes.erase(world.docker.nodes.begin());
  world.ledger.copies.at(0).state = CopyState::kLost;
  const DataJob job = run_without_nodes(world, {.kind = DataJobKind::kRestore, .app = "shop", .source = source}, 120);
  EXPECT_EQ(job.state, DataJobState::kSucceeded) << job.error;
  EXPECT_EQ(world.home(), "i-b");
  EXPECT_TRUE(world.copy().is_live());
}

TEST(DataJobs, AMovedServiceHasStartedOnlyIfItKeepsRunning) {
  DataWorld world(1);
  DataJob job{"1", {DataJobKind::kMove, "shop", world.now}, false};
  job.steps = {{kStart, Place("i-a"), {"shop_data"}}};
  job.awaited = {"db"};
  job.since = world.now;
  ServiceView service;
  service.name = "db";
  service.desired = service.running = 1;
  service.started = std::chrono::seconds(world.now);
  for (const int64_t age : {0, 9, 10}) {
    world.now = job.since + age;
    EXPECT_EQ(*have_started(world.view(), job, {service}), age == 10);
  }
  world.now += 60;
  service.running = 0;
  service.why = "exit 1";
  EXPECT_FALSE(have_started(world.view(), job, {service}).ok());
}

}  // namespace data_jobs_test
}  // namespace terrace::node
