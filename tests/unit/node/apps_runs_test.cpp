// Tests cron lines, what a Compose file says about runs, and the decisions about them.
#include "node/apps/runs/runs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/versions/migrations.h"
#include "app/versions/package.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "compose/cron.h"
#include "node/apps/deploy/step.h"
#include "node/apps/runs/run_services.h"
#include "records/apps/runs.h"

namespace terrace::node {
namespace runs_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

int64_t at(const std::string& time) {
  return whole_seconds(aws::parse_timestamp(time + ":00Z").value());
}

TEST(AppsCron, FindsTheLastTimeThatWasDue) {
  const std::pair<const char*, const char*> cases[] = {
      {"* * * * *", "2026-03-04T10:17"},      {"*/15 * * * *", "2026-03-04T10:15"},
      {" 0  3\t* * * ", "2026-03-04T03:00"},  {"30 9-17/4 * * MON-fri", "2026-03-04T09:30"},
      {"18,20 10 * * *", "2026-03-03T10:20"}, {"0 0 * * 7", "2026-03-01T00:00"},
      {"0 0 3 * sun", "2026-03-03T00:00"},    {"0 0 */2 * mon", "2026-02-23T00:00"},
      {"0 0 29 feb *", "2024-02-29T00:00"},   {"@Monthly", "2026-03-01T00:00"},
      {"5/20 * * * *", "2026-03-04T10:05"}};
  for (const auto& [line, due] : cases)
    EXPECT_EQ(compose::CronLine::parse(line).value().last_due(at("2026-03-04T10:17") + 59), at(due)) << line;
  for (const char* line : {"", "* * * *", "0 * * * * *", "60 * * * *", "* 24 * * *", "* * 0 * *", "* * * 13 *",
                           "* * * * 8", "5-1 * * * *", "*/0 * * * *", "1, * * * *", ",1 * * * *", "*-5 * * * *",
                           "-1 * * * *", "? * * * *", "*/4294967295 * * * *", "0 0 30 2 *", "@reboot"})
    EXPECT_FALSE(compose::CronLine::parse(line).ok()) << line;
}

Result<AppPackage, AppProblem> package_with(const std::string& services) {
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional("services:\n" + services) : std::nullopt;
  };
  return package_application("shop", read, {});
}

TEST(AppsRuns, MigrationsAndSchedulesHaveNoReplica) {
  const AppPackage package = package_with(R"(
  web: {image: a, depends_on: {a-seed: {condition: service_completed_successfully}}}
  a-seed: {image: a, depends_on: {schema: {condition: service_completed_successfully}}}
  schema: {image: a, depends_on: [db]}
  db: {image: b}
  report: {image: a, profiles: [jobs], deploy: {labels: ["terrace.schedule=0 3 * * *"]}}
)")
                                 .value();
  EXPECT_THAT(package.warnings, IsEmpty());
  EXPECT_THAT(migrations_of(package.composition), ElementsAre("schema", "a-seed"));
  EXPECT_THAT(with_dependencies(package.composition).at("schema").dependencies, ElementsAre(testing::Key("db")));
  const Json services =
      Json::parse(render("shop", "v1", package.composition, {{"report", 2}}, {})->compose)["services"];
  for (const char* name : {"a-seed", "schema", "report"}) EXPECT_EQ(services[name]["deploy"]["replicas"], 0) << name;
  EXPECT_FALSE(services["web"]["deploy"].contains("replicas"));
  EXPECT_TRUE(Json::parse(package.files.at("compose.yaml"))["services"]["report"].contains("profiles"))
      << "an older agent must skip it";
}

TEST(AppsRuns, AWrongLabelIsRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {"deploy: {labels: {terrace.schedule: '0 25 * * *'}}", "invalid schedule"},
      {"deploy: {labels: {terrace.timeout: '60'}}", "invalid terrace.timeout"},
      {"deploy: {mode: global, labels: {terrace.schedule: '@daily'}}", "both a schedule and a mode"},
      {"deploy: {labels: {terrace.migration: '0'}}", "can't have the label"},
      {"labels: {terrace.schedule: '@daily'}", "labels of its containers"}};
  for (const auto& [keys, message] : cases)
    EXPECT_THAT(package_with(std::string("  job: {image: a, ") + keys + "}").error().summary, HasSubstr(message));
}

class AppsSchedule : public testing::Test {
 protected:
  RunStep step_at(const std::string& time) {
    view_.now = at("2026-03-04T" + time);
    RunStep step = next_run_step({}, view_, book_);
    book_ = from_text<RunBook>(to_text(step.book)).value();
    EXPECT_EQ(book_, step.book);
    for (const records::Run& run : step.create) view_.tasks[run.name()] = {RunTask::State::kRunning};
    return step;
  }

  RunView view_{0, "swarm", {{"shop", {"v1", "r1", true, true, {}, {{"report", {"0 3,4,5 * * *", 5400}}}}}}, {}, {}};
  RunBook book_;
};

TEST_F(AppsSchedule, SkipsATimeWhileTheLastRunRunsAndStopsThatAtItsTimeout) {
  EXPECT_THAT(step_at("02:59").create, IsEmpty()) << "earlier times do not count";
  EXPECT_THAT(step_at("03:00").create, SizeIs(1));
  EXPECT_THAT(step_at("04:00").create, IsEmpty());
  EXPECT_EQ(book_.runs.back().state, RunState::kSkipped);
  EXPECT_THAT(step_at("04:30").stop, ElementsAre(book_.runs[0].name()));
  EXPECT_THAT(book_.runs[0].why, HasSubstr("timeout"));
  EXPECT_THAT(step_at("05:30").remove, ElementsAre(book_.runs[0].name()));
}

TEST_F(AppsSchedule, StartsOnlyTheNewestMissedTimeWithinAnHour) {
  step_at("02:00");
  const RunBook before = book_;
  EXPECT_THAT(step_at("04:59").create, SizeIs(1));
  EXPECT_THAT(book_.runs.back().why, HasSubstr("earlier scheduled runs were missed"));
  book_ = before;
  EXPECT_THAT(step_at("06:00").create, IsEmpty());
  EXPECT_EQ(book_.runs.back().state, RunState::kFailed);
}

TEST(AppsRuns, ARunIsItsServiceWithoutPortsAliasesAndRestarts) {
  const Json service = Json::parse(R"({"ID": "s", "Spec": {"Name": "shop_web", "Labels": {"terrace.deploy": "d"},
      "Mode": {"Global": {}}, "EndpointSpec": {"Ports": [{"PublishedPort": 80}]}, "TaskTemplate": {
      "ContainerSpec": {"Image": "a@1", "Args": ["serve"], "Hosts": ["0.0.0.0 web", "0.0.0.0 ads"]},
      "Networks": [{"Target": "n", "Aliases": ["web"]}]}}})");
  EXPECT_EQ(run_spec({"shop", "1", "web", RunKind::kManual, "v1", {"echo", "$HOME; a"}}, parse_service(service)),
            Json::parse(R"({
      "Name": "shop_run_1", "Labels": {"terrace.run": "1"}, "Mode": {"Replicated": {"Replicas": 1}},
      "EndpointSpec": {"Mode": "dnsrr"}, "TaskTemplate": {"RestartPolicy": {"Condition": "none"},
      "Networks": [{"Target": "n"}], "ContainerSpec": {"Image": "a@1", "Args": ["echo", "$HOME; a"],
      "Hosts": ["0.0.0.0 ads"], "Labels": {"terrace.run": "1"}, "Healthcheck": {"Test": ["NONE"]}}}})"));
}

TEST(AppsRuns, ADeployWaitsForItsMigrationAndALaterOneWaitsToo) {
  RunView runs{100, "swarm", {{"shop", {"v2", "r2", false, false, {"migrate"}, {{"migrate", {"", 60}}}}}}, {}, {}};
  RunBook book = next_run_step({}, runs, {}).book;
  AppView view;
  view.name = "shop";
  view.runs = &book;
  view.desired = DesiredApp{"r3", "v3", {}, false, "", "", ""};
  view.record = {"r2", AppPhase::kDeploying, {"v2", {}}, "d", {"migrate"},           {},
                 0,    {"v1", {}},           "",         "",  AppStage::kMigrations, {"migrate"}};
  EXPECT_EQ(from_text<AppRecord>(to_text(*view.record)).value(), *view.record);
  EXPECT_EQ(Json::parse(to_text(*view.record))["deploy"], "") << "an older agent would call the part running";
  EXPECT_EQ(next_step(view).move, AppMove::kNothing);
  book.runs[0].state = RunState::kSucceeded;
  EXPECT_EQ(std::pair(next_step(view).next.target.version, next_step(view).next.stage),
            std::pair(std::string("v2"), AppStage::kWhole));
  book.runs[0].state = RunState::kFailed;
  EXPECT_EQ(next_step(view).next.target.version, "v1");
}

}  // namespace runs_test
}  // namespace terrace::node
