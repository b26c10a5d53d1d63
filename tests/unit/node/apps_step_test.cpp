// Tests the rendering, the status of services, and the steps of a rollout.
#include "node/apps/deploy/step.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/json_fields.h"
#include "node/apps/deploy/repository.h"
#include "node/apps/state/report.h"
#include "node/apps/tasks/logs.h"
#include "unit/node/docker_lists.h"

namespace terrace::node {
namespace {

using Json = nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// ---- Rendering ----

Composition composition(const std::string& config = "one") {
  Composition made;
  made.document = {{"services",
                    {{"web", {{"image", "a"}, {"command", "echo $HOME"}}},
                     {"all", {{"image", "b"}, {"deploy", {{"mode", "global"}}}}}}},
                   {"configs", {{"page", Json::object()}}},
                   {"secrets", {{"key", {{"file", "./key"}}}}}};
  made.configs["page"] = config;
  made.secrets["key"] = {"key", ""};
  return made;
}

TEST(AppsRender, NamesConfigsAndSecretsByTheirContent) {
  const Rendering first = *render("shop", "v1", composition("one"), {{"web", 3}}, {{"key", "1"}});
  const Json document = Json::parse(first.compose);
  const std::string name = document["configs"]["page"]["name"];
  EXPECT_THAT(name, testing::MatchesRegex("shop_page_[0-9a-f]{12}"));
  const std::string file = document["configs"]["page"]["file"];
  EXPECT_EQ(first.configs.at(file.substr(2)), "one");
  EXPECT_EQ(document["secrets"]["key"], Json({{"external", true}, {"name", first.secrets.at(0).name}}));
  EXPECT_EQ(document["services"]["web"]["command"], "echo $$HOME") << "Docker substitutes variables again";
  EXPECT_EQ(document["services"]["web"]["deploy"]["replicas"], 3);
  EXPECT_EQ(document["services"]["web"]["deploy"]["labels"],
            Json({{"terrace.version", "v1"}, {"terrace.deploy", first.deploy}}));
  EXPECT_THAT(first.services, ElementsAre("all", "web"));

  const Rendering other = *render("shop", "v1", composition("two"), {{"web", 3}}, {{"key", "2"}});
  EXPECT_NE(Json::parse(other.compose)["configs"]["page"]["name"], name);
  EXPECT_NE(other.secrets.at(0).name, first.secrets.at(0).name);
  EXPECT_NE(other.deploy, first.deploy);
}

TEST(AppsRender, UsesTheOldestSufficientFormat) {
  const auto format = [](const Json& service) {
    Composition made;
    made.document["services"]["web"] = service;
    return Json::parse(render("shop", "v1", made, {}, {})->compose)["version"];
  };
  EXPECT_EQ(format({{"image", "a"}}), "3.9");
  EXPECT_EQ(format({{"deploy", {{"resources", {{"limits", {{"pids", 9}}}}}}}}), "3.10");
  EXPECT_EQ(format({{"healthcheck", {{"start_interval", "2s"}}}}), "3.12");
}

TEST(AppsRender, DelaysEachUpdateUnlessTheFileDoesOrDockerForbidsIt) {
  const auto update = [](const Json& deploy) {
    Composition made;
    made.document["services"]["web"] = {{"image", "a"}, {"deploy", deploy}};
    return Json::parse(render("shop", "v1", made, {}, {})->compose)["services"]["web"]["deploy"]["update_config"];
  };
  for (const char* mode : {"replicated", "global"}) EXPECT_EQ(update({{"mode", mode}}), Json({{"delay", "1s"}}));
  EXPECT_EQ(update({{"update_config", {{"order", "stop-first"}}}}), Json({{"order", "stop-first"}, {"delay", "1s"}}));
  EXPECT_EQ(update({{"update_config", {{"delay", "0s"}}}}), Json({{"delay", "0s"}}));
  for (const char* mode : {"replicated-job", "global-job"}) EXPECT_TRUE(update({{"mode", mode}}).is_null());
}

TEST(AppsRender, ReportsMissingInputs) {
  const AppProblem secret = render("shop", "v1", composition(), {}, {}).error();
  EXPECT_EQ(secret.summary, "shop has no secret key");
  EXPECT_EQ(secret.detail, "Set it with \"terrace apps secret set shop key\".");
  EXPECT_EQ(render("shop", "v1", composition(), {{"all", 2}}, {{"key", "1"}}).error().summary,
            "all of shop can't be scaled");
}

TEST(AppsRender, KeepsToDockersLimitOfNames) {
  Composition made = composition();
  made.document["configs"] = {{std::string(60, 'k'), Json::object()}};
  made.configs = {{std::string(60, 'k'), "text"}};
  const Json document = Json::parse(render(std::string(32, 'a'), "v1", made, {}, {{"key", "1"}})->compose);
  EXPECT_EQ(document["configs"][std::string(60, 'k')]["name"].get<std::string>().size(), 64U);
}

// ---- Service status ----

constexpr Duration kStepTime = std::chrono::seconds(1'700'000'000);

std::string ago(int seconds) {
  return rfc3339(kStepTime - std::chrono::seconds(seconds));
}

Json service(uint64_t replicas, const std::string& update = "", const std::string& restart = "any") {
  Json made = {
      {"ID", "s1"},
      {"UpdatedAt", ago(60)},
      {"Spec",
       {{"Name", "shop_web"},
        {"Labels", {{"com.docker.stack.namespace", "shop"}, {"terrace.version", "v1"}, {"terrace.deploy", "d1"}}},
        {"Mode", {{"Replicated", {{"Replicas", replicas}}}}},
        {"TaskTemplate",
         {{"ContainerSpec", {{"Image", "nginx:1.27@sha256:abc"}}}, {"RestartPolicy", {{"Condition", restart}}}}},
        {"EndpointSpec", {{"Ports", {{{"Protocol", "tcp"}, {"TargetPort", 80}, {"PublishedPort", 8080}}}}}}}}};
  if (!update.empty()) made["UpdateStatus"] = {{"State", update}, {"Message", "update paused"}};
  return made;
}

Json task(int slot, const std::string& state, const std::string& desired = "running", int since = 30,
          const std::string& error = "") {
  return {{"ID", fmt::format("t{}{}", slot, since)},
          {"ServiceID", "s1"},
          {"Slot", slot},
          {"NodeID", "n1"},
          {"CreatedAt", ago(since)},
          {"DesiredState", desired},
          {"Status",
           {{"State", state},
            {"Timestamp", ago(since)},
            {"Err", error},
            {"ContainerStatus", {{"ExitCode", state == "failed" ? 3 : 0}}}}}};
}

ServiceView seen(const Json& service, const std::vector<Json>& tasks) {
  const DockerLists docker{
      Json::array({service}), Json(tasks), {{{"ID", "n1"}, {"Description", {{"Hostname", "worker-1"}}}}}};
  const auto applications = applications_in(docker.view(), kStepTime);
  return applications.at("shop").at(0);
}

TEST(AppsTasks, AServiceRunsWhenItsTasksHaveForAWhile) {
  const ServiceView view = seen(service(2), {task(1, "running"), task(2, "running")});
  EXPECT_EQ(view.phase, ServicePhase::kRunning);
  EXPECT_EQ(view.name, "web");
  EXPECT_EQ(view.image, "nginx:1.27");
  EXPECT_THAT(view.ports, ElementsAre("8080 -> 80/tcp"));
  EXPECT_THAT(view.published, ElementsAre(testing::Pair("tcp", ElementsAre(8080U))));
  EXPECT_EQ(view.running, 2U);
  EXPECT_EQ(seen(service(2), {task(1, "running"), task(2, "running", "running", 2)}).phase, ServicePhase::kStarting);
  EXPECT_EQ(seen(service(2), {task(1, "running")}).phase, ServicePhase::kStarting);
  EXPECT_EQ(seen(service(1, "updating"), {task(1, "running")}).phase, ServicePhase::kStarting);
  EXPECT_EQ(seen(service(1, "completed"), {task(1, "running")}).phase, ServicePhase::kRunning);
  EXPECT_EQ(seen(service(0), {}).phase, ServicePhase::kRunning);
  Json just_changed = service(1);
  just_changed["UpdatedAt"] = ago(1);
  EXPECT_EQ(seen(just_changed, {task(1, "running")}).phase, ServicePhase::kStarting) << "its update may not have begun";
}

TEST(AppsTasks, ReportsDockersReason) {
  const ServiceView view = seen(service(1), {task(1, "rejected", "shutdown", 9, "No such image: nginx:1.27"),
                                             task(1, "failed", "shutdown", 20), task(1, "preparing", "running", 3)});
  EXPECT_EQ(view.phase, ServicePhase::kStarting);
  EXPECT_EQ(view.why, "No such image: nginx:1.27");
  EXPECT_THAT(view.errors, ElementsAre("web.1 on worker-1, " + ago(9) + ": No such image: nginx:1.27",
                                       "web.1 on worker-1, " + ago(20) + ": exit code 3"));
  for (const char* state : {"paused", "rollback_started", "rollback_completed", "rollback_paused"})
    EXPECT_EQ(seen(service(1, state), {task(1, "running")}).phase, ServicePhase::kFailed) << state;
}

TEST(AppsTasks, IgnoresErrorsOfEarlierVersions) {
  Json before = task(1, "rejected", "shutdown", 9, "No such image: nginx:1.26");
  before["Spec"] = {{"ContainerSpec", {{"Image", "nginx:1.26"}}}};
  Json now = task(1, "preparing", "running", 3);
  now["Spec"] = {{"ContainerSpec", {{"Image", "nginx:1.27@sha256:abc"}, {"Isolation", "default"}}}};
  EXPECT_EQ(seen(service(1), {before, now}).why, "");
  before["Spec"] = now["Spec"];
  EXPECT_EQ(seen(service(1), {before, now}).why, "No such image: nginx:1.26");
}

TEST(AppsTasks, ATaskMayBePendingUntilItsPredecessorStops) {
  EXPECT_EQ(seen(service(1), {task(1, "pending", "running", 5, "no suitable node")}).why, "");
  EXPECT_EQ(seen(service(1), {task(1, "pending", "running", 40, "no suitable node")}).why, "no suitable node");
}

TEST(AppsTasks, ACompletedOneOffServiceIsDone) {
  EXPECT_EQ(seen(service(1, "", "none"), {task(1, "complete", "shutdown")}).phase, ServicePhase::kDone);
  EXPECT_EQ(seen(service(1, "", "on-failure"), {task(1, "complete", "shutdown")}).phase, ServicePhase::kDone);
  EXPECT_EQ(seen(service(1, "", "none"), {task(1, "failed", "shutdown")}).phase, ServicePhase::kFailed);
  EXPECT_EQ(seen(service(1, "", "none"), {task(1, "rejected", "shutdown")}).phase, ServicePhase::kFailed);
  EXPECT_EQ(seen(service(1, "", "any"), {task(1, "complete", "shutdown")}).phase, ServicePhase::kStarting);
}

TEST(AppsTasks, AJobRunsUntilItHasCompleted) {
  Json job = service(0, "", "none");
  job["Spec"]["Mode"] = {{"ReplicatedJob", {{"TotalCompletions", 2}}}};
  const Json done = task(0, "complete", "complete");
  EXPECT_EQ(seen(job, {done, task(1, "running", "complete")}).phase, ServicePhase::kStarting);
  EXPECT_EQ(seen(job, {done, task(1, "complete", "complete")}).phase, ServicePhase::kDone);
  const ServiceView failed = seen(job, {done, task(1, "failed", "shutdown"), task(1, "new", "complete", 1)});
  EXPECT_EQ(std::pair(failed.phase, failed.why), std::pair(ServicePhase::kFailed, std::string("exit code 3")));
  job["JobStatus"]["JobIteration"]["Index"] = 1;
  EXPECT_EQ(seen(job, {done, task(1, "complete", "complete")}).phase, ServicePhase::kStarting) << "an earlier run";
}

TEST(AppsTasks, AServiceWithoutATaskDoesNotRun) {
  for (const char* mode : {"Global", "GlobalJob"}) {
    Json global = service(0);
    global["Spec"]["Mode"] = {{mode, Json::object()}};
    EXPECT_EQ(seen(global, {}).phase, ServicePhase::kStarting);
    EXPECT_EQ(seen(global, {}).why, "no node meets its constraints");
  }
  EXPECT_THAT(seen(service(1, "", "none"), {task(1, "shutdown", "shutdown")}).why, HasSubstr("starts no other"));
}

TEST(AppsTasks, AnInstanceThatIsDrainedOrIdleHasNoTasks) {
  DockerLists docker;
  for (const std::string name : {"busy", "drained", "idle"})
    docker.nodes.push_back({{"ID", name}, {"Spec", {{"Labels", {{"instance", "i-" + name}}}}}});
  for (const auto& [node, desired] : {std::pair{"busy", "running"}, {"busy", "running"}, {"drained", "shutdown"}})
    docker.tasks.push_back({{"NodeID", node}, {"DesiredState", desired}, {"Status", {{"State", "running"}}}});
  EXPECT_EQ(instances_with_tasks(docker.view()), std::vector<std::string>{"i-busy"});
}

TEST(AppsTasks, IgnoresUnmanagedStacks) {
  Json theirs = service(1);
  theirs["Spec"]["Labels"].erase("terrace.deploy");
  EXPECT_THAT(applications_in({.services = {parse_service(theirs)}}, kStepTime), IsEmpty());
}

// ---- Rollout steps ----

ServiceView web(ServicePhase phase, const std::string& deploy = "d1") {
  ServiceView made;
  made.name = "web";
  made.deploy = deploy;
  made.phase = phase;
  made.why = "No such image";
  return made;
}

AppView running() {
  AppView view;
  view.desired = DesiredApp{"r1", "v1", {}, false, "ada@laptop", "", ""};
  AppRecord record;
  record.request = "r1";
  record.phase = AppPhase::kRunning;
  record.target = record.good = {"v1", {}};
  record.deploy = "d1";
  record.services = {"web"};
  view.record = record;
  view.services = {web(ServicePhase::kRunning)};
  view.now = 1000;
  return view;
}

AppView deploying(const std::string& good = "v0") {
  AppView view = running();
  view.record->phase = AppPhase::kDeploying;
  view.record->good.version = good;
  view.record->since = 900;
  return view;
}

TEST(AppsStep, DeploysTheDesiredStateOnce) {
  AppView view = running();
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.desired->request = "r2";
  view.desired->version = "v2";
  view.desired->scales = {{"web", 3}};
  const AppStep step = next_step(view);
  EXPECT_EQ(step.move, AppMove::kDeploy);
  EXPECT_EQ(step.next.target, (AppTarget{"v2", {{"web", 3}}}));
  EXPECT_EQ(step.next.good.version, "v1");
  EXPECT_EQ(step.next.phase, AppPhase::kDeploying);
  view.record.reset();
  view.services.clear();
  EXPECT_EQ(next_step(view).move, AppMove::kDeploy);
}

TEST(AppsStep, ANewVersionThatRunsIsTheGoodOne) {
  AppView view = deploying();
  view.services = {web(ServicePhase::kRunning), web(ServicePhase::kDone)};
  const AppStep step = next_step(view);
  EXPECT_EQ(step.move, AppMove::kPrune);
  EXPECT_EQ(step.next.phase, AppPhase::kRunning);
  EXPECT_EQ(step.next.good.version, "v1");
}

TEST(AppsStep, OldServicesGoWhenTheNewOnesRun) {
  AppView view = deploying();
  view.services = {web(ServicePhase::kFailed, "d0"), web(ServicePhase::kStarting)};
  view.services[0].name = "old";
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.services[1].phase = ServicePhase::kRunning;
  view.record->services.emplace_back("missing");
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.record->services.pop_back();
  view.record = next_step(view).next;
  EXPECT_EQ(next_step(view).move, AppMove::kPrune) << "also after a change of the leader";
}

TEST(AppsStep, OnlyANewDeployLooksTagsUp) {
  AppView view = running();
  view.desired->looks_up = true;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing) << "an older agent has deployed it";
  view.desired->request = "r2";
  EXPECT_EQ(next_step(view).move, AppMove::kLookUp);
}

TEST(AppsStep, AFailedVersionRollsBackAndIsNotRetried) {
  AppView view = deploying();
  view.services = {web(ServicePhase::kRunning), web(ServicePhase::kFailed, "before")};
  AppStep step = next_step(view);
  EXPECT_EQ(step.move, AppMove::kDeploy);
  EXPECT_EQ(step.next.target.version, "v0");
  EXPECT_EQ(step.next.phase, AppPhase::kRollingBack);
  EXPECT_EQ(step.next.failed, "v1");
  EXPECT_EQ(step.next.why, "web: No such image");
  view.record = step.next;
  view.record->deploy = "d0";
  view.services = {web(ServicePhase::kRunning, "d0")};
  step = next_step(view);
  EXPECT_EQ(step.next.phase, AppPhase::kRolledBack);
  view.record = step.next;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
}

TEST(AppsStep, AFirstVersionStaysForItsLogs) {
  AppView view = deploying("");
  view.services = {web(ServicePhase::kFailed)};
  const AppStep step = next_step(view);
  EXPECT_EQ(step.move, AppMove::kWriteRecord);
  EXPECT_EQ(step.next.phase, AppPhase::kFailed);
  view.record = step.next;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
}

TEST(AppsStep, WaitsTenMinutes) {
  AppView view = deploying();
  view.services = {web(ServicePhase::kStarting)};
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.now = 1500;
  EXPECT_EQ(next_step(view).move, AppMove::kDeploy);
  EXPECT_EQ(next_step(view).next.why, "web is not running after 10 minutes: No such image");
}

TEST(AppsStep, AnAlarmFailsANewVersion) {
  AppView view = deploying();
  view.services[0].alarm = "errors";
  view.services[0].watch = std::chrono::minutes(5);
  EXPECT_EQ(next_step(view).move, AppMove::kNothing) << "the alarm is still being watched";
  view.alarm = "errors";
  EXPECT_EQ(next_step(view).next.why, "the alarm errors was triggered");
  EXPECT_EQ(next_step(view).next.target.version, "v0");
  view.alarm.clear();
  view.now = 1200;
  EXPECT_EQ(next_step(view).next.phase, AppPhase::kRunning);
}

TEST(AppsStep, AnAlarmThatWasNotSeenIsNotQuiet) {
  AppView view = deploying();
  view.services[0].alarm = "errors";
  view.services[0].watch = std::chrono::minutes(1);
  view.unread_alarm = "it can't be read";
  view.now = view.record->since + 120;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.now = view.record->since + 3600;
  EXPECT_EQ(next_step(view).next.why, view.unread_alarm);
  EXPECT_EQ(next_step(view).next.target.version, "v0");
}

TEST(AppsStep, ANewSwarmGetsEverythingAgain) {
  AppView view = running();
  view.services.clear();
  EXPECT_EQ(next_step(view).move, AppMove::kDeploy);
  EXPECT_EQ(next_step(view).next.target.version, "v1");
  view.record->phase = AppPhase::kRolledBack;
  view.record->failed = "v2";
  EXPECT_EQ(next_step(view).next.phase, AppPhase::kRollingBack);
  view = deploying();
  view.services.clear();
  EXPECT_EQ(next_step(view).move, AppMove::kDeploy);
  view.record->phase = AppPhase::kFailed;
  EXPECT_EQ(next_step(view).move, AppMove::kNothing) << "it never ran";
}

TEST(AppsStep, ResumesAfterALeaderChange) {
  AppView view = deploying();
  view.record->deploy.clear();  // written before the request to Docker
  const AppStep step = next_step(view);
  EXPECT_EQ(step.move, AppMove::kDeploy);
  EXPECT_EQ(step.next, *view.record);
}

TEST(AppsStep, AChangedSecretIsDeployed) {
  AppView view = running();
  view.record->secrets = view.secrets = {{"key", "1"}};
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  view.secrets = {{"key", "2"}};
  EXPECT_EQ(next_step(view).move, AppMove::kDeploy);
  view.secrets.clear();  // removed: the tasks keep theirs
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
}

TEST(AppsStep, ASlowVersionRecoversAfterTheTimeout) {
  AppView view = running();
  view.record->phase = AppPhase::kFailed;
  EXPECT_EQ(next_step(view).next.phase, AppPhase::kRunning);
  view.services = {web(ServicePhase::kStarting)};
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
}

TEST(AppsStep, RemovesTheServicesThenTheRecord) {
  AppView view = running();
  view.desired->is_removed = true;
  EXPECT_EQ(next_step(view).move, AppMove::kRemove);
  view.services.clear();
  EXPECT_EQ(next_step(view).move, AppMove::kDeleteRecord);
  view.record.reset();
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
}

// ---- Stored documents ----

TEST(AppsDocuments, AreReadBack) {
  AppRecord record = step_after_failure(*deploying().record, "it broke", 7).next;
  record.secrets = {{"key", "1"}};
  record.target.scales = {{"web", 2}};
  EXPECT_EQ(*from_text<AppRecord>(to_text(record)), record);
  const DesiredApp desired{"r", "v", {{"web", 2}}, true, "ada@laptop", "2026-01-01T00:00:00Z", "v"};
  EXPECT_EQ(*from_text<DesiredApp>(to_text(desired)), desired);
  const AppVersion version{{{"compose.yaml", "a\n"}, {"logo.png", std::string("\x89\0\xFF", 3)}}, "ada", "now"};
  EXPECT_EQ(from_text<AppVersion>(to_text(version))->files, version.files);
  for (const char* text : {"", "[]", "{}", R"({"request":1})", R"({"request":"r","phase":"?"})"})
    EXPECT_FALSE(from_text<AppRecord>(text).ok()) << text;
}

TEST(AppsReport, ReportsTheState) {
  const AppView view = running();
  AppReport report = report_of("shop", *view.desired, *view.record, {seen(service(2), {task(1, "running")})});
  EXPECT_EQ(report.state, AppState::kDegraded);
  EXPECT_TRUE(report.is_ended);
  const AppsReport all{"2026-01-01T00:00:00Z", {report}, {{"The manager i-1 is away."}}};
  const AppsReport read = *from_text<AppsReport>(to_text(all));
  EXPECT_EQ(to_text(read), to_text(all));
  EXPECT_EQ(read.applications.at(0).running(), 1U);
  report = report_of("shop", *view.desired, *deploying().record, {});
  EXPECT_EQ(report.state, AppState::kDeploying);
  EXPECT_FALSE(report.is_ended);
  AppRecord next = *deploying().record;
  next.deploy = "another";
  report = report_of("shop", *view.desired, next, {seen(service(1), {task(1, "running")})});
  EXPECT_EQ(report.services.at(0).phase, ServicePhase::kStarting) << "the previous version is still running";
}

// ---- The repository ----

TEST(AppsRepository, IsFollowed) {
  RepositoryView view;
  view.exists = true;
  view.applications = {{"shop", {{"compose.yaml", "1"}}}};
  std::vector<std::string> problems;
  std::vector<RepositoryChange> changes = changes_of(view, {}, false, &problems);
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_EQ(changes[0].change.version.value().name, version_of(view.applications["shop"]));
  AllChanges desired;
  desired["shop"].waiting = {changes[0].change, {.change = {"scale"}, .scales = {{"web", 3}}}};
  EXPECT_THAT(changes_of(view, desired, true, &problems), IsEmpty());

  view.applications["shop"]["compose.yaml"] = "2";
  EXPECT_THAT(changes_of(view, desired, false, &problems), IsEmpty()) << "this checkout may be outdated";
  changes = changes_of(view, desired, true, &problems);
  ASSERT_EQ(changes.size(), 1U);
  desired["shop"].waiting.push_back(changes[0].change);
  EXPECT_EQ(desired["shop"].expected().scales, (Scales{{"web", 3}}));
  drop_change(desired["shop"], {changes[0].change.change.id, "bob"});
  EXPECT_THAT(changes_of(view, desired, true, &problems), IsEmpty()) << "it is cancelled";
  EXPECT_THAT(problems, IsEmpty());
}

TEST(AppsRepository, RemovesDeletedFoldersUnlessAllAreDeleted) {
  RepositoryView view;
  view.exists = true;
  view.applications = {{"shop", {{"compose.yaml", "1"}}}};
  AllChanges desired;
  desired["shop"].accepted = {.repository = version_of(view.applications["shop"])};
  desired["old"].accepted = {.repository = "v1"};
  desired["mine"].accepted = {.version = "v1"};  // deployed by hand
  std::vector<std::string> problems;
  std::vector<RepositoryChange> changes = changes_of(view, desired, true, &problems);
  ASSERT_EQ(changes.size(), 1U);
  EXPECT_EQ(changes[0].name, "old");
  EXPECT_TRUE(changes[0].change.removes);
  view.broken = {"old"};
  EXPECT_THAT(changes_of(view, desired, true, &problems), IsEmpty()) << "an invalid folder does not count as deleted";
  view = {};
  view.exists = true;
  EXPECT_THAT(changes_of(view, desired, true, &problems), IsEmpty());
  EXPECT_THAT(problems, ElementsAre(HasSubstr("no folder under stacks/ any more")));
  view.exists = false;
  problems.clear();
  EXPECT_THAT(changes_of(view, desired, true, &problems), IsEmpty());
  EXPECT_THAT(problems, IsEmpty());
}

// ---- Logs ----

std::string log_frame(char stream, const std::string& text) {
  return std::string({stream, '\0', '\0', '\0', '\0', '\0', static_cast<char>(text.size() >> 8U),
                      static_cast<char>(text.size())}) +
         text;
}

TEST(AppsLogs, AreReadFromDockersFrames) {
  const std::string details = "com.docker.swarm.node.id=n1,com.docker.swarm.task.id=t1";
  const std::string bytes = log_frame(1, "2026-01-01T00:00:00.000000002Z " + details + " hello  world\n") +
                            log_frame(2, "2026-01-01T00:00:00.000000001Z com.docker.swarm.task.id=t9 \xFF\r\n");
  const LogResponse read =
      log_lines(bytes + log_frame(3, "Error grabbing logs: a node is down\n"), "web", {{"t1", "web.1"}});
  EXPECT_EQ(read.error, "Error grabbing logs: a node is down");
  std::vector<LogLine> lines = read.lines;
  sort_and_truncate(&lines);
  EXPECT_THAT(lines, ElementsAre(LogLine{"2026-01-01T00:00:00.000000001Z", "web", "\xEF\xBF\xBD"},
                                 LogLine{"2026-01-01T00:00:00.000000002Z", "web.1", "hello  world"}));
  const LogResponse answer{lines, "one is away"};
  EXPECT_EQ(from_text<LogResponse>(to_text(answer))->lines, lines);
  EXPECT_THAT(log_lines("2026-01-01T00:00:00Z a=b from a terminal\n", "web", {}).lines,
              ElementsAre(LogLine{"2026-01-01T00:00:00Z", "web", "from a terminal"}));
  EXPECT_THAT(log_lines(log_frame(1, "cut").substr(0, 9), "web", {}).lines, testing::SizeIs(1));
  const std::string parts = log_frame(1, "now a=b one li") + log_frame(1, "now a=b ne\n") + log_frame(1, "now a=b 2\n");
  EXPECT_THAT(log_lines(parts, "web", {}).lines,
              ElementsAre(LogLine{"now", "web", "one line"}, LogLine{"now", "web", "2"}));
}

TEST(AppsLogs, DropTheOldestLinesAboveTheLimit) {
  std::vector<LogLine> lines;
  for (int i = 0; i < 3; ++i) lines.push_back({std::to_string(i), "web", std::string(500000, 'x')});
  EXPECT_TRUE(sort_and_truncate(&lines));
  EXPECT_FALSE(sort_and_truncate(&lines));
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[0].time, "1");
}

}  // namespace
}  // namespace terrace::node
