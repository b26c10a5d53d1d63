// Tests how failures of tasks get their causes, and when they fail a rollout or become a warning.
#include <array>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/apps/deploy/step.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/state/report.h"
#include "node/apps/tasks/stalled_updates.h"
#include "node/apps/tasks/task_causes.h"
#include "node/proxy/haproxy_config.h"
#include "unit/node/docker_lists.h"

namespace terrace::node::failures_test {

using Json = nlohmann::json;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr int64_t kStart = 1'700'000'000;

std::string at(int64_t second) {
  return rfc3339(seconds(kStart + second));
}

// One node. Times are seconds since the start of the rollout.
struct Swarm {
  Swarm() { docker.nodes.push_back({{"ID", "n"}, {"Spec", {{"Labels", {{"instance", "i-1"}}}}}}); }
  Json& add_service(const std::string& name) {
    const Json labels{{kStackLabel, "shop"}, {kDeployLabel, "d"}};
    const Json mode{{"Replicated", {{"Replicas", 1}}}};
    docker.services.push_back(
        {{"ID", name}, {"UpdatedAt", at(0)}, {"Spec", {{"Name", "shop_" + name}, {"Labels", labels}, {"Mode", mode}}}});
    record.services.push_back(name);
    return docker.services.back();
  }
  void add_task(const std::string& service, const std::string& state, int64_t time, const std::string& error = "") {
    const bool is_live = state == "running" || state == "starting" || state == "pending";
    const Json container{{"ExitCode", state == "failed" ? 137 : 0}};
    docker.tasks.push_back(
        {{"ID", fmt::format("{}{}", service, time)},
         {"ServiceID", service},
         {"Slot", 1},
         {"NodeID", "n"},
         {"CreatedAt", at(time - 1)},
         {"DesiredState", is_live ? "running" : "shutdown"},
         {"Status", {{"State", state}, {"Timestamp", at(time)}, {"Err", error}, {"ContainerStatus", container}}}});
  }
  DockerView explained(int64_t time) const {
    DockerView copy = docker.view();
    explain_tasks(copy, reports, seconds(kStart + time));
    return copy;
  }
  std::vector<ServiceView> services(int64_t time) const {
    return applications_in(explained(time), seconds(kStart + time)).at("shop");
  }
  AppStep step(int64_t time) const {
    AppView view;
    view.desired.emplace().request = request;
    view.desired->version = "v2";
    view.record = record;
    view.services = services(time);
    view.secrets = record.secrets;
    view.now = kStart + time;
    return next_step(view);
  }

  DockerLists docker;
  WorkerReports reports;
  std::string request = "r";
  AppRecord record{"r", AppPhase::kDeploying, {"v2", {}}, "d", {}, {}, kStart, {}, "", ""};
};

TEST(AppsCauses, AContainerTellsOfMemoryAndOfItsHealthCheck) {
  const auto cause = [](const char* text) { return exit_cause(Json::parse(text)); };
  EXPECT_THAT(cause(R"({"State": {"OOMKilled": true}, "HostConfig": {"Memory": 67108864}})"), HasSubstr("64 MiB"));
  EXPECT_THAT(cause(R"({"State": {"OOMKilled": true}})"), HasSubstr("no limit"));
  EXPECT_THAT(cause(R"({"State": {"Health": {"FailingStreak": 3, "Log": [{"Output": "a"}, {"Output": "no\ndb\n"}]}}})"),
              testing::EndsWith(": no db"));
  EXPECT_EQ(cause(R"({"State": {"Health": {"Status": "unhealthy", "FailingStreak": 2, "Log": [{}]}}})"), "");
  EXPECT_EQ(
      cause(R"({"State": {"Health": {"FailingStreak": 3, "Log": [{}]}}, "Config": {"Healthcheck": {"Retries": 4}}})"),
      "");
  EXPECT_EQ(cause("[]"), "");
}

TEST(AppsCauses, ALongOutputOfAHealthCheckKeepsItsFirstAndLastWords) {
  for (const size_t length : {10U, 389U, 390U, 391U, 4000U}) {
    Json container;
    container["State"]["Health"]["FailingStreak"] = 3;
    container["State"]["Health"]["Log"][0]["Output"] = "first" + std::string(length, '.') + "last";
    EXPECT_THAT(exit_cause(container), testing::AllOf(HasSubstr(": first"), testing::EndsWith("last")));
    EXPECT_LT(exit_cause(container).size(), 500);
  }
}

TEST(AppsCauses, AHealthCheckDuringTheStopHidesNoOutput) {
  for (const char* last : {"", "OCI runtime exec failed: cannot exec in a stopped container"}) {
    for (int retries = 1; retries <= 7; ++retries) {
      for (int streak = retries + 1; streak <= retries + 7; ++streak) {
        Json log = Json::array();
        for (int age = 4; age > 0; --age) log.push_back({{"Output", age < streak ? "no database" : "well"}});
        log.push_back({{"Output", last}});
        Json container;
        container["State"]["Health"] = {{"FailingStreak", streak}, {"Log", log}};
        container["Config"]["Healthcheck"]["Retries"] = retries;
        EXPECT_THAT(exit_cause(container), testing::EndsWith(": no database")) << container;
      }
    }
  }
}

TEST(AppsCauses, AReportIsReadBackAndAForgedOneIsBounded) {
  const WorkerReport report{{{"a", ""}, {"b", "out of memory"}}, {"shop.example.com"}};
  EXPECT_EQ(parse_worker_report(to_text(report)), report);
  for (const char* text :
       {"", "[]", R"({"exits": [1], "unserved": {"a": 1}})", R"({"exits": {"a": 1}, "unserved": [1]})"})
    EXPECT_EQ(parse_worker_report(text), WorkerReport()) << text;
  WorkerReport forged;
  for (int i = 0; i < 99; ++i) forged.exits[std::to_string(i)] = std::string(9999, '\x1b') + "!";
  const WorkerReport read = parse_worker_report(to_text(forged));
  EXPECT_EQ(read.exits.size(), kMaxReportedExits);
  EXPECT_THAT(read.exits.at("0"), testing::MatchesRegex("[ .]{1,600}"));
  EXPECT_THAT(hosts_without_servers("a.example=0 b.example=10 c.example=1 \n"), ElementsAre("a.example"));
}

TEST(AppsCauses, AFailedUpdateWaitsBrieflyForTheCause) {
  for (const char* state : {"failed", "complete"}) {
    Swarm swarm;
    swarm.add_service("web")["UpdateStatus"] = {{"State", "paused"}, {"Message", "update paused"}};
    swarm.add_task("web", state, 20);
    EXPECT_EQ(swarm.step(20).next.phase, AppPhase::kFailed) << "an older agent tells nothing";
    swarm.reports["i-1"] = {};
    EXPECT_EQ(swarm.step(24).move, AppMove::kNothing);
    EXPECT_EQ(swarm.services(24).at(0).last_error, "");
    EXPECT_EQ(swarm.step(25).next.phase, AppPhase::kFailed);
    swarm.reports["i-1"].exits["web20"] = "unhealthy";
    EXPECT_EQ(swarm.step(21).next.why, "web: unhealthy");
  }
}

TEST(AppsCauses, ARunHasThemToo) {
  Swarm swarm;
  swarm.add_service("run")["Spec"]["Labels"]["terrace.run"] = "1";
  swarm.add_task("run", "failed", 9, "task: non-zero exit (137)");
  swarm.reports["i-1"] = {};
  EXPECT_EQ(run_tasks(swarm.explained(10)).at("shop_run").state, RunTask::State::kRunning);
  swarm.reports["i-1"].exits["run9"] = "out of memory";
  EXPECT_EQ(run_tasks(swarm.explained(10)).at("shop_run").error, "out of memory");
}

TEST(AppsCauses, ARunThatDockerCouldNotStartHasNoExitCode) {
  for (const std::string error : {"starting container failed: no space left on device", "task: non-zero exit (128)"}) {
    Swarm swarm;
    swarm.add_service("run")["Spec"]["Labels"]["terrace.run"] = "1";
    swarm.add_task("run", "failed", 9, error);
    DockerView view = swarm.explained(60);
    view.tasks.back().exit_code = 128;
    EXPECT_EQ(run_tasks(view).at("shop_run").exit_code, error.starts_with("task") ? std::optional(128) : std::nullopt);
  }
}

TEST(AppsCauses, AMissingImageHasTheRegistrysAnswer) {
  for (const std::string said : {"no basic auth credentials", "manifest unknown"}) {
    Swarm swarm;
    swarm.add_service("web")["Spec"]["Labels"][kRegistryErrorLabel] = said;
    swarm.add_task("web", "rejected", 2, "No such image: web:1");
    const std::string why = swarm.services(3).at(0).why;
    EXPECT_THAT(why, HasSubstr(said));
    EXPECT_EQ(why.find("apps login") != std::string::npos, said.starts_with("no basic")) << why;
  }
}

TEST(AppsFirstVersion, FailsAtTheThirdEndOfAReplica) {
  for (const std::string state : {"failed", "complete", "rejected"}) {
    Swarm swarm;
    swarm.add_service("web");
    for (const int time : {2, 8, 14}) {
      EXPECT_EQ(swarm.step(time).move, AppMove::kNothing) << state;
      swarm.add_task("web", state, time, state == "rejected" ? "No such image" : "");
    }
    EXPECT_EQ(swarm.step(14).next.phase, AppPhase::kFailed) << state;
    swarm.record.good = swarm.record.target;
    EXPECT_EQ(swarm.step(14).move, AppMove::kNothing) << "in a new swarm, it may wait for another application";
  }
}

TEST(AppsFirstVersion, MayCrashUntilTheOtherServicesAreReady) {
  const auto failure_time = [](bool has_check, int db_starts) {
    Swarm swarm;
    swarm.add_service("web");
    Json& db = swarm.add_service("db");
    if (has_check) db["Spec"]["TaskTemplate"]["ContainerSpec"]["Healthcheck"]["Test"] = {"CMD", "true"};
    int time = 0;
    for (; swarm.step(time).move == AppMove::kNothing; swarm.add_task("web", "failed", time += 10)) {
      if (time == db_starts) swarm.add_task("db", "running", time);
    }
    return time;
  };
  EXPECT_EQ(failure_time(true, 100), 120);
  EXPECT_EQ(failure_time(false, 100), 180);
  EXPECT_EQ(failure_time(true, -1), 600);
}

TEST(AppsCrashLoop, IsAWarningAtEveryMomentUntilItIsOver) {
  for (const int period : {6, 18, 100, 600}) {
    Swarm swarm;
    swarm.add_service("web");
    swarm.record.phase = period == 18 ? AppPhase::kDeploying : AppPhase::kRunning;
    const auto warns = [&](int time) {
      AppsReport report{"now", {report_of("shop", {}, swarm.record, swarm.services(time))}, {}};
      warn_of_crash_loops(report, seconds(kStart + time));
      return from_text<AppsReport>(to_text(report))->applications.at(0).has_warnings();
    };
    for (int crash = 1; crash <= 5; ++crash) {
      swarm.add_task("web", "failed", crash * period);
      for (int later = 0; later <= period; later += period / 6)
        EXPECT_EQ(warns(crash * period + later), crash >= 3) << period << " " << crash << " " << later;
    }
    EXPECT_FALSE(warns(5 * period + std::max(120, 2 * period)));
    swarm.record.since = kStart + int64_t{4} * period;
    EXPECT_FALSE(warns(5 * period)) << "it crashed while its deploy waited for another service";
  }
}

TEST(AppsCrashLoop, CountsNoEndThatANodeHasCaused) {
  enum End : uint8_t { kCrash, kPowerCut, kRejected, kNotStarted, kEnds };
  for (int history = 0; history < kEnds * kEnds * kEnds * kEnds; ++history) {
    Swarm swarm;
    swarm.add_service("web")["UpdateStatus"] = {{"State", "completed"}, {"StartedAt", at(0)}};
    std::array<int, kEnds> counts{};
    for (int rest = history, time = 100; time <= 400; rest /= kEnds, time += 100) {
      const auto end = static_cast<End>(rest % kEnds);
      ++counts.at(end);
      swarm.add_task("web", end == kRejected ? "rejected" : "failed", time,
                     end == kNotStarted ? "starting container failed: no space left on device" : "an error");
      swarm.reports["i-1"].exits[fmt::format("web{}", time)] = end == kPowerCut ? kEndedWithNode : "";
    }
    EXPECT_EQ(swarm.services(410).at(0).crash_loop.has_value(), counts[kPowerCut] <= 1) << history;
    swarm.add_task("web", "running", 420);
    EXPECT_EQ(swarm.services(430).at(0).crash_loop.has_value(), counts[kCrash] >= 3) << history;
    EXPECT_EQ(swarm.services(421).at(0).phase == ServicePhase::kFailed, counts[kCrash] >= 3) << history;
  }
}

TEST(AppsCauses, AProgramsOwnCode255IsNoPowerCut) {
  const auto has_ended = [](int code, int started, int finished) {
    const Json state{{"ExitCode", code}, {"StartedAt", at(started)}, {"FinishedAt", at(finished)}};
    return has_ended_with_node({{"State", state}}, seconds(kStart));
  };
  EXPECT_TRUE(has_ended(255, -900, -5));
  EXPECT_TRUE(has_ended(255, -900, 5));
  EXPECT_FALSE(has_ended(1, -900, -5));
  EXPECT_FALSE(has_ended(255, -900, -600));
  EXPECT_FALSE(has_ended(255, 5, 10));
}

TEST(AppsRollout, ToAVersionThatHasRunIsRetriedWhileItsTasksAreSteady) {
  Swarm swarm;
  swarm.add_service("web")["UpdateStatus"] = {{"State", "paused"}, {"StartedAt", at(0)}};
  swarm.add_task("web", "rejected", 2, "no space left on device");
  swarm.record.good = swarm.record.target;
  swarm.record = swarm.step(10).next;
  ASSERT_EQ(swarm.record.phase, AppPhase::kFailed);
  EXPECT_EQ(swarm.step(100).move, AppMove::kNothing) << "a task is missing";
  swarm.add_task("web", "running", 100);
  EXPECT_EQ(swarm.step(110).move, AppMove::kNothing) << "it may crash again";
  const AppRecord first = swarm.record;
  int retries = 0;
  for (int time = 120; time < 3600; time += 10) {
    const AppStep step = swarm.step(time);
    if (step.move != AppMove::kDeploy) continue;
    ++retries;
    swarm.record = from_text<AppRecord>(to_text(step.next)).value();
    swarm.record.deploy = "d";
    swarm.record = swarm.step(time).next;
  }
  EXPECT_EQ(retries, 3);

  swarm.record = first;
  swarm.record.failed = "v3";
  EXPECT_EQ(swarm.step(120).next.phase, AppPhase::kRollingBack);
  swarm.record.good.version.clear();
  EXPECT_EQ(swarm.step(120).move, AppMove::kNothing) << "a version that never ran";
}

TEST(AppsRollout, IsNotBlamedForAnEarlierFailureOfAServiceThatItLeavesAlone) {
  const auto outcome = [](const char* web, const char* db) {
    Swarm swarm;
    for (const char* name : {"db", "web"}) swarm.add_service(name);
    swarm.add_task("db", "pending", 1, "no suitable node");
    swarm.add_task("web", "running", 1);
    swarm.record.phase = AppPhase::kRunning;
    swarm.record.fingerprints = {{"db", "1"}, {"web", "1"}};
    swarm.request = "hotfix";
    swarm.record = from_text<AppRecord>(to_text(swarm.step(60).next)).value();
    Rendering rendering;
    rendering.deploy = "d";
    rendering.services = swarm.record.services;
    rendering.fingerprints = {{"db", db}, {"web", web}};
    note_rendering(swarm.record, rendering);
    return swarm.step(70).move;
  };
  EXPECT_EQ(outcome("2", "1"), AppMove::kPrune);
  EXPECT_EQ(outcome("2", "2"), AppMove::kNothing);
  EXPECT_EQ(outcome("1", "1"), AppMove::kNothing) << "nothing has changed, so success would say nothing";
}

TEST(AppsRollout, AFingerprintFollowsOnlyWhatItsServiceUses) {
  Composition composition;
  composition.document = Json::parse(R"({"services": {"db": {"image": "db"},
      "web": {"image": "web", "secrets": [{"source": "key"}], "configs": ["page"]}}, "configs": {"page": {}}})");
  composition.secrets["key"] = {"key", ""};
  const auto prints = [&](const char* page, const char* key, const Scales& scales, const ServiceAdditions& added) {
    composition.configs["page"] = page;
    return render("shop", page, composition, scales, {{"key", key}}, added)->fingerprints;
  };
  const ServiceAddition held{"", {"node.labels.instance == i-1"}, {{"terrace.login", "2"}}};
  const auto first = prints("a", "1", {}, {});
  for (const auto& other : {prints("b", "1", {}, {{"db", held}}), prints("a", "2", {}, {}),
                            prints("a", "1", {{"web", 3}}, {}), prints("a", "1", {}, {{"web", {"web@2", {}, {}}}})}) {
    EXPECT_EQ(other.at("db"), first.at("db"));
    EXPECT_NE(other.at("web"), first.at("web"));
  }
}

TEST(AppsRollout, LeavesOutAnUnchangedServiceThatALoginWouldRestart) {
  Composition composition;
  composition.document = Json::parse(R"({"services": {"db": {"image": "db"}, "web": {"image": "web"}}})");
  ServiceAdditions additions{{"db", {"", {}, {{"terrace.lock", "61000"}}}}};
  const auto services = [&] {
    return Json::parse(render("shop", "v1", composition, {}, {}, additions)->compose)["services"];
  };
  additions["db"].spared = services()["db"]["deploy"]["labels"][kFingerprintLabel];
  EXPECT_FALSE(services().contains("db"));
  const Rendering rendering = *render("shop", "v2", composition, {}, {}, additions);
  EXPECT_EQ(rendering.spared.at("db"), Json({{kVersionLabel, "v2"}, {kDeployLabel, rendering.deploy}}));
  EXPECT_THAT(rendering.services, ElementsAre("db", "web"));
  additions["db"].image = "db@2";
  EXPECT_TRUE(services().contains("db"));
}

TEST(AppsRollout, ASlotWithARunningAndAPendingTaskIsNudgedUnlessNewTasksStartFirst) {
  for (const std::string order : {"stop-first", "start-first"}) {
    for (const std::string update : {"updating", "completed", "paused"}) {
      Swarm swarm;
      Json& service = swarm.add_service("web");
      service["Spec"]["UpdateConfig"]["Order"] = order;
      service["UpdateStatus"]["State"] = update;
      swarm.add_task("web", "pending", 11, "host-mode port already in use on 1 node");
      EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 99)));
      swarm.add_task("web", "running", 9);
      EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 39)));
      const Service nudged = nudged_service(swarm.docker.view(), seconds(kStart + 40)).value_or(parse_service(service));
      EXPECT_EQ(nudged.spec != service["Spec"], order == "stop-first" && update != "paused") << order << " " << update;
    }
  }
}

// Docker 28 left this after its leader had lost power: two updaters, and one waits for the task that the other stopped.
TEST(AppsRollout, AnUpdateThatWaitsForATaskThatDockerHasAbandonedGoesOn) {
  for (const std::string order : {"stop-first", "start-first"}) {
    for (const std::string update : {"updating", "completed"}) {
      for (const int abandoned : {-5, 10}) {
        SCOPED_TRACE(fmt::format("{}, {}, {}", order, update, abandoned));
        Swarm swarm;
        Json& service = swarm.add_service("web");
        service["Spec"]["UpdateConfig"]["Order"] = order;
        service["UpdateStatus"] = {{"State", update}, {"StartedAt", at(0)}};
        swarm.add_task("web", "pending", abandoned, "host-mode port already in use on 1 node");
        swarm.docker.tasks.back()["DesiredState"] = "shutdown";
        swarm.add_task("web", "running", 11);
        EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 35)));
        EXPECT_EQ(nudged_service(swarm.docker.view(), seconds(kStart + 45)).has_value(),
                  update == "updating" && abandoned > 0);
      }
    }
  }
}

TEST(AppsRollout, ASlotThatDockerHasLeftEmptyGetsATaskIfItsPolicyAlwaysGivesOne) {
  for (const std::string restart : {"any", "on-failure", "none"}) {
    for (const std::string update : {"completed", "paused"}) {
      for (const std::string last : {"pending", "shutdown", "complete"}) {
        SCOPED_TRACE(fmt::format("{}, {}, {}", restart, update, last));
        Swarm swarm;
        Json& service = swarm.add_service("web");
        service["Spec"]["TaskTemplate"]["RestartPolicy"]["Condition"] = restart;
        service["UpdateStatus"] = {{"State", update}, {"StartedAt", at(0)}};
        swarm.add_task("web", last, 10);
        swarm.docker.tasks.back().update({{"DesiredState", "shutdown"}, {"UpdatedAt", at(10)}});
        EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 39)));
        EXPECT_EQ(nudged_service(swarm.docker.view(), seconds(kStart + 40)).has_value(),
                  update == "completed" && (restart == "any" || (restart == "on-failure" && last != "complete")));
        service["Spec"]["Mode"]["Replicated"]["Replicas"] = 0;
        EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 40)));
      }
    }
  }
}

TEST(AppsRollout, TasksThatDockersSchedulerMayHaveForgottenAreReplacedOnceIfNoOtherWouldBe) {
  for (const std::string other : {"", "pending", "running", "complete"}) {
    for (const int created : {-5, 5}) {
      SCOPED_TRACE(fmt::format("{}, {}", other, created));
      Swarm swarm;
      Json& service = swarm.add_service("web");
      service["Spec"]["TaskTemplate"] = {{"RestartPolicy", {{"Condition", "on-failure"}}}};
      service["PreviousSpec"] = service["Spec"];
      swarm.add_task("web", "pending", created);
      if (!other.empty()) {
        service["Spec"]["Mode"]["Replicated"]["Replicas"] = 2;
        swarm.add_task("web", other, 7);
        swarm.docker.tasks.back()["Slot"] = 2;
      }
      for (Json& task : swarm.docker.tasks) {
        if (task["Status"]["State"] == "pending") task.erase("NodeID");
      }
      EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 29)));
      const std::optional<Service> nudged = nudged_service(swarm.docker.view(), seconds(kStart + 30));
      ASSERT_EQ(nudged.has_value(), created < 0 && (other.empty() || other == "pending"));
      if (!nudged) continue;
      service["Spec"] = nudged->spec;
      EXPECT_EQ(service["Spec"]["TaskTemplate"]["ForceUpdate"], 1);
      EXPECT_FALSE(nudged_service(swarm.docker.view(), seconds(kStart + 99)));
    }
  }
}

TEST(AppsRollout, AnUpdateThatDockerPausesForATaskItHasStoppedGoesOn) {
  for (const std::string order : {"stop-first", "start-first"}) {
    for (const std::string ended : {"shutdown", "orphaned", "failed", "complete", "rejected"}) {
      for (const std::string next : {"running", "starting", "failed"}) {
        SCOPED_TRACE(fmt::format("{}, {}, {}", order, ended, next));
        Swarm swarm;
        Json& service = swarm.add_service("web");
        service["Spec"]["UpdateConfig"]["Order"] = order;
        service["UpdateStatus"] = {{"State", "paused"}, {"StartedAt", at(0)}, {"Message", "termination of task web2"}};
        swarm.add_task("web", "failed", -20);
        swarm.add_task("web", "running", -10);
        swarm.add_task("web", ended, 2);
        swarm.add_task("web", next, 4);
        const bool is_blameless = (ended == "shutdown" || ended == "orphaned") && next != "failed";
        EXPECT_EQ(swarm.services(100).at(0).phase, is_blameless ? ServicePhase::kStarting : ServicePhase::kFailed);
        EXPECT_EQ(nudged_service(swarm.docker.view(), seconds(kStart + 5)).has_value(),
                  is_blameless && (order == "stop-first" || next == "running"));
      }
    }
  }
}

TEST(AppsRollout, ANodeIsPreparedWhenTheGlobalServicesThatRunHaveStartedOnIt) {
  for (const std::string state : {"", "pending", "starting", "rejected", "running", "failed"}) {
    Swarm swarm;
    swarm.docker.nodes[0]["Spec"]["Availability"] = "active";
    swarm.docker.nodes[0]["Status"]["State"] = "ready";
    Json& spec = swarm.add_service("agent")["Spec"];
    spec["Mode"] = {{"Global", Json::object()}};
    EXPECT_EQ(prepared_instances(swarm.docker.view()), std::nullopt);
    swarm.add_task("agent", "running", 1);
    swarm.docker.tasks.back()["NodeID"] = "old";
    if (!state.empty()) swarm.add_task("agent", state, 2);
    AppsReport report;
    report.prepared = prepared_instances(swarm.docker.view());
    EXPECT_EQ(from_text<AppsReport>(to_text(report))->prepared.value().contains("i-1"),
              state == "running" || state == "failed");
    spec["TaskTemplate"]["Placement"]["Constraints"] = {"node.labels.instance == i-0"};
    EXPECT_THAT(prepared_instances(swarm.docker.view()).value(), ElementsAre("i-1"));
  }
}

TEST(AppsSecrets, AValueThatFailsGivesWayToTheLastGoodOneUntilTheNext) {
  Swarm swarm;
  swarm.add_service("web");
  swarm.add_task("web", "running", 1);
  swarm.record.phase = AppPhase::kRunning;
  swarm.record.good = swarm.record.target;
  swarm.record.secrets = {{"key", "good"}, {"other", "1"}};
  const auto submit = [&](const AppStep& step, const char* value) {
    EXPECT_EQ(step.move, AppMove::kDeploy);
    swarm.record = from_text<AppRecord>(to_text(step.next)).value();
    follow_secrets(swarm.record, {{"key", value}, {"other", "1"}}, "");
    swarm.record.deploy = "d";
    return swarm.record.secrets_in_use().at("key");
  };
  for (const char* bad : {"bad", "worse"}) {
    swarm.request = bad;
    EXPECT_EQ(submit(swarm.step(10), bad), bad);
    EXPECT_EQ(submit(step_after_failure(swarm.record, "it crashed", kStart), bad), "good");
    EXPECT_EQ(step_after_failure(swarm.record, "again", kStart).next.phase, AppPhase::kFailed) << "it does not loop";
    swarm.record = swarm.step(20).next;
    EXPECT_EQ(swarm.record.phase, AppPhase::kRolledBack);
    EXPECT_THAT(report_of("shop", {}, swarm.record, {}).rejected_secrets, ElementsAre("key"));
    EXPECT_EQ(swarm.step(30).move, AppMove::kNothing);
    swarm.request = "scale";
    EXPECT_EQ(submit(swarm.step(30), bad), "good");
    swarm.record = swarm.step(40).next;
  }
  swarm.request = "better";
  EXPECT_EQ(submit(swarm.step(50), "better"), "better");
  EXPECT_THAT(swarm.record.kept_secrets, IsEmpty());
}

TEST(AppsSecrets, ARequestJoinsTheRolloutThatItsValueHasBegun) {
  Swarm swarm;
  swarm.add_service("web");
  swarm.record.good = swarm.record.target;
  swarm.record.good_secrets = swarm.record.secrets = {{"key", "old"}};
  swarm.request = "set";
  EXPECT_EQ(swarm.step(1).move, AppMove::kDeploy);
  swarm.record.secrets = {{"key", "new"}};
  const AppStep step = swarm.step(1);
  EXPECT_EQ(step.move, AppMove::kWriteRecord);
  swarm.record.request = "set";
  EXPECT_EQ(step.next, swarm.record);
}

TEST(AppsSecrets, AManagedPasswordIsNeverTakenBack) {
  AppRecord record = Swarm().record;
  record.good = record.target;
  record.good_secrets = {{"database_url", "old"}};
  follow_secrets(record, {{"database_url", "new"}}, "database_url");
  EXPECT_EQ(step_after_failure(record, "it crashed", kStart).next.phase, AppPhase::kFailed);
}

}  // namespace terrace::node::failures_test
