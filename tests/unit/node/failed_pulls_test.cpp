// Tests what follows a failed pull. The tasks' states are those of moby/moby 29.7.2: Prepare in
// daemon/cluster/executor/container/controller.go, and Do in
// vendor/github.com/moby/swarmkit/v2/agent/exec/controller.go.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/curl_network.h"
#include "docker/labels.h"
#include "node/apps/deploy/image_pulls.h"
#include "node/apps/deploy/stuck_pulls.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/tasks/preparation.h"
#include "node/apps/tasks/task_causes.h"
#include "node/proxy/proxy_image.h"
#include "unit/node/docker_lists.h"

namespace terrace::node::failed_pulls_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

constexpr const char* kTimedOut = "dial tcp: lookup example.com: i/o timeout";
constexpr const char* kLimited = "toomanyrequests: Rate exceeded";
constexpr const char* kImage = "example.com/web:1";

// Its services were created at the time 0.
struct Swarm : DockerLists {
  Swarm() {
    for (const std::string id : {"old", "new"}) {
      const Json spec{{"Availability", "active"}, {"Labels", {{"instance", "i-" + id}}}};
      nodes.push_back({{"ID", id}, {"Spec", spec}, {"Status", {{"State", "ready"}}}});
    }
  }
  void add_service(const std::string& name, const Json& labels) {
    const Json mode{{"Replicated", {{"Replicas", 1}}}};
    services.push_back({{"ID", name}, {"Spec", {{"Name", name}, {"Labels", labels}, {"Mode", mode}}}});
    services.back()["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"] = kImage;
  }
  void add_task(const std::string& node, const std::string& state, const std::string& error = "") {
    const bool is_live = state == "running" || state == "preparing";
    tasks.push_back({{"ID", std::to_string(tasks.size())},
                     {"ServiceID", services.back()["ID"]},
                     {"Slot", tasks.size() + 1},
                     {"NodeID", node},
                     {"Spec", services.back()["Spec"]["TaskTemplate"]},
                     {"DesiredState", is_live ? "running" : "shutdown"},
                     {"Status", {{"State", state}, {"Err", error}}}});
  }
  void add_web() {
    add_service("shop_web", {{kStackLabel, "shop"}, {kDeployLabel, "d"}});
    add_task("old", "running");
    add_task("new", "preparing", kTimedOut);
  }
  // Creates the pull that the stuck tasks need.
  void add_pull(const std::string& state, const std::string& error) {
    const Json spec = step().create.at(0).spec;
    services.push_back({{"ID", "pull"}, {"Spec", spec}});
    add_task("new", state, error);
  }
  StuckPullStep step(Duration now = {}) const { return next_stuck_pull_step(view(), now); }
};

TEST(FailedPulls, TheStateDecidesAndNotTheWords) {
  const auto of = [](TaskState state, const std::string& error, const std::string& container = "") {
    return preparation_of({.state = state, .desired = TaskState::kRunning, .container_id = container, .error = error});
  };
  EXPECT_EQ(of(TaskState::kPreparing, ""), Preparation::kUnknown);
  EXPECT_EQ(of(TaskState::kPreparing, "any"), Preparation::kStuck);
  EXPECT_EQ(of(TaskState::kPending, "any"), Preparation::kUnknown);
  EXPECT_EQ(of(TaskState::kRejected, "any"), Preparation::kRejected);
  EXPECT_EQ(of(TaskState::kRejected, "any", "container"), Preparation::kUnknown);
  EXPECT_EQ(of(TaskState::kFailed, "any", "container"), Preparation::kDone);
}

TEST(FailedPulls, AStuckTaskIsShownWithTheAdviceForItsRegistry) {
  Swarm swarm;
  swarm.add_web();
  swarm.services[0]["Spec"]["Mode"]["Replicated"]["Replicas"] = 2;
  swarm.services[0]["Spec"]["Labels"][kRegistryErrorLabel] = "unauthorized";
  DockerView docker = swarm.view();
  explain_tasks(docker, {}, {});
  EXPECT_THAT(applications_in(docker, {}).at("shop").at(0).why,
              testing::AllOf(HasSubstr(kTimedOut), HasSubstr("apps login")));
}

TEST(FailedPulls, StuckTasksShareOnePullOnTheirNodeUntilTheyStart) {
  Swarm swarm;
  swarm.add_web();
  swarm.add_task("new", "preparing", kTimedOut);
  swarm.add_task("old", "preparing");
  ASSERT_THAT(swarm.step().create, SizeIs(1));
  const Service pull = parse_service_spec(swarm.step().create[0].spec);
  EXPECT_EQ(pull.task.image, kImage);
  EXPECT_THAT(pull.task.constraints, ElementsAre("node.id == new"));
  swarm.add_pull("preparing", "");
  EXPECT_THAT(swarm.step(std::chrono::hours(1)).create, IsEmpty());
  EXPECT_THAT(swarm.step(std::chrono::hours(1)).remove, IsEmpty());
  EXPECT_THAT(unwanted_pulls({}, swarm.view()), IsEmpty());
  swarm.tasks[1]["Status"] = swarm.tasks[2]["Status"] = {{"State", "running"}};
  EXPECT_THAT(swarm.step().remove, ElementsAre("pull"));
  EXPECT_THAT(swarm.step().create, IsEmpty());
}

TEST(FailedPulls, OnlyAPullThatHasFailedIsRepeatedAfterAPause) {
  for (const std::string state : {"preparing", "rejected", "shutdown", "failed"}) {
    Swarm swarm;
    swarm.add_web();
    swarm.add_pull(state, "any");
    EXPECT_THAT(swarm.step().remove, IsEmpty()) << state;
    const size_t repeats = state == "failed" ? 0 : 1;
    EXPECT_THAT(swarm.step(kPullRetryInterval).remove, SizeIs(repeats)) << state;
    EXPECT_THAT(swarm.step(kPullRetryInterval).create, SizeIs(repeats)) << state;
  }
}

TEST(FailedPulls, AStackThatWasDeployedByHandGetsNoPull) {
  Swarm swarm;
  swarm.add_service("own_web", {{kStackLabel, "own"}});
  swarm.add_task("new", "preparing", kTimedOut);
  EXPECT_THAT(swarm.step().create, IsEmpty());
}

RunStep step_of(const records::Run& run, const Swarm& swarm) {
  RunView view;
  view.apps["shop"];
  view.tasks = run_tasks(swarm.view());
  RunBook book;
  book.runs.emplace_back(run).timeout = 3600;
  return next_run_step({}, view, book);
}

TEST(FailedPulls, AStuckRunShowsItsErrorAndWaitsForItsImage) {
  const records::Run run{"shop", "1", "web"};
  Swarm swarm;
  swarm.add_service(run.name(), {{kRunLabel, run.id}});
  swarm.add_task("new", "preparing", kTimedOut);
  EXPECT_TRUE(step_of(run, swarm).book.runs.at(0).is_active());
  EXPECT_EQ(swarm.step().create.at(0).app, "shop");
  AppsReport report;
  report.applications.emplace_back().name = "shop";
  report.applications[0].runs.emplace().push_back(run);
  explain_stuck_runs(swarm.view(), report);
  EXPECT_THAT(report.applications[0].runs.value().at(0).why, HasSubstr(kTimedOut));
}

TEST(FailedPulls, TheRunOfAJobEndsAtOnceAndItsImageIsStored) {
  for (const bool is_stuck : {false, true}) {
    const records::Run run{"shop", "1", "backup", RunKind::kData};
    Swarm swarm;
    swarm.add_service(run.name(), {{kRunLabel, run.id}, {kDataRunLabel, "job"}});
    swarm.add_task("new", is_stuck ? "preparing" : "rejected", is_stuck ? kTimedOut : kLimited);
    EXPECT_THAT(swarm.step().create, IsEmpty());
    const RunStep step = step_of(run, swarm);
    EXPECT_THAT(step.stop, SizeIs(is_stuck ? 1 : 0));
    const records::Run ended = from_text<RunBook>(to_text(step.book)).value().runs.at(0);
    EXPECT_EQ(ended.state, RunState::kFailed);
    EXPECT_EQ(ended.why, is_stuck ? kTimedOut : kLimited);
    EXPECT_EQ(ended.preparation, is_stuck ? Preparation::kStuck : Preparation::kRejected);
    EXPECT_EQ(ended.image, kImage);
  }
}

// Plays the docker command of a node that can't reach the first registry.
struct ProxyNode final : Processes {
  Task<Result<ExitStatus, std::string>> execute(Command command, std::function<void(std::string_view)>) override {
    const std::string& verb = verbs.emplace_back(command.arguments.at(1));
    has_image = has_image || verb == "tag";
    ExitStatus status;
    status.code = (verb == "run" && is_broken) || (verb != "pull" && !has_image) ? 1 : 0;
    co_return status;
  }
  bool run() {
    SystemClock clock;
    Loop loop(clock, nullptr);
    CurlNetwork network(loop, {});
    DockerEngine docker(network, *this, "socket");
    return loop.run(run_from_either_source(docker, "haproxy:3", {"run"}, std::chrono::minutes(1))).ok();
  }
  bool has_image = false;
  bool is_broken = false;
  std::vector<std::string> verbs;
};

TEST(FailedPulls, TheProxyTakesTheSecondRegistryOnlyIfItsNodeLacksTheImage) {
  ProxyNode node;
  EXPECT_TRUE(node.run());
  EXPECT_THAT(std::exchange(node.verbs, {}), ElementsAre("run", "image", "pull", "tag", "run"));
  node.is_broken = true;
  EXPECT_FALSE(node.run());
  EXPECT_THAT(node.verbs, ElementsAre("run", "image"));
}

}  // namespace terrace::node::failed_pulls_test
