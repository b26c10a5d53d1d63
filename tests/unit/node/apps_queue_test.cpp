// Tests the order of an application's requests: deploys, runs and jobs.
#include "node/apps/deploy/step.h"
#include "node/apps/inbox/queue.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "docker/labels.h"
#include "node/apps/runs/runs.h"

namespace terrace::node {
namespace queue_test {

using testing::ElementsAre;
using testing::IsEmpty;

struct QueueWorld {
  QueueWorld() {
    records["shop"].request = "first";
    records["shop"].phase = AppPhase::kRunning;
    desired["shop"].accepted = {.request = "first"};
    docker.services.emplace_back().app = "shop";
    docker.nodes.push_back({.id = "n", .state = SwarmNode::State::kReady});
  }

  // The ID of a request is its kind. All are sent within one second.
  void send(const std::string& kind) {
    ++sent;
    if (kind == "deploy" || kind == "scale" || kind == "remove") {
      desired["shop"].waiting.push_back(
          {.change = {kind, kind, "", sent / 1000}, .sent = sent, .removes = kind == "remove"});
    } else if (kind == "run") {
      requested_runs.push_back(
          RunRequest{.service = "web", .command = {}, .started = sent / 1000, .sent = sent}.run("shop", kind));
    } else {
      jobs[kind] = {.kind = kind == "backup" ? DataJobKind::kBackup : DataJobKind::kRestore,
                    .app = "shop",
                    .time = sent / 1000,
                    .sent = sent};
    }
  }

  // Begins the request, and ends it.
  void finish(const std::string& kind) {
    if (kind == "deploy") accept_changes(desired["shop"], 1);
    if (kind == "deploy") records["shop"].request = kind;
    if (kind == "run") requested_runs.clear();
    jobs.erase(kind);
  }

  RequestQueue queue() const { return queue_of({desired, records, docker, runs, book, requested_runs, jobs}); }

  std::set<std::string> awaited_by(const std::string& id) const {
    const RequestQueue all = queue();
    return std::ranges::find(all.requests, id, &PendingRequest::id)->awaited;
  }

  int64_t sent = 1'000'000;
  AllChanges desired;
  AppRecords records;
  DockerView docker;
  RunBook runs;
  DataBook book;
  std::vector<Run> requested_runs;
  DataRequests jobs;
};

RunView run_view(std::vector<Run> requests) {
  RunView view{1000, "swarm", {}, {}, std::move(requests)};
  view.apps["shop"].is_settled = true;
  view.apps["shop"].services["web"] = {"", 3600};
  return view;
}

TEST(AppsQueue, OnlyTheEarliestRequestMayBeginInEachOrder) {
  std::vector<std::string> kinds = {"backup", "deploy", "restore", "run"};
  for (bool has_more = true; has_more; has_more = std::ranges::next_permutation(kinds).found) {
    QueueWorld world;
    for (const std::string& kind : kinds) world.send(kind);
    for (const std::string& kind : kinds) {
      const RequestQueue queue = world.queue();
      std::vector<std::string> free;
      for (const PendingRequest& each : queue.requests) {
        if (each.awaited.empty()) free.push_back(each.id);
      }
      EXPECT_THAT(free, ElementsAre(kind));
      EXPECT_EQ(queue.deferred_apps.empty(), kind == "deploy" || world.records["shop"].request == "deploy");
      EXPECT_EQ(queue.due_changes.empty(), kind != "deploy");
      EXPECT_EQ(queue.deferred_runs.empty(), kind == "run" || world.requested_runs.empty());
      EXPECT_FALSE(queue.deferred_jobs.contains(kind));
      world.finish(kind);
    }
    EXPECT_THAT(world.queue().requests, IsEmpty());
  }
}

TEST(AppsQueue, ADeployTakesThePlaceOfOneThatHasNotEnded) {
  QueueWorld world;
  world.records["shop"].phase = AppPhase::kDeploying;
  world.send("restore");
  world.book.jobs.push_back({.id = "restore", .request = world.jobs["restore"], .steps = {{DataStep::kHold}}});
  EXPECT_THAT(world.awaited_by("restore"), ElementsAre("first"));
  world.send("deploy");
  EXPECT_THAT(world.queue().deferred_apps, IsEmpty());
}

TEST(AppsQueue, JoinedChangesShareThePlaceOfTheLastUnlessARunLiesBetween) {
  QueueWorld world;
  for (const char* kind : {"deploy", "backup", "scale"}) world.send(kind);
  EXPECT_THAT(world.awaited_by("deploy"), ElementsAre("backup"));
  world.finish("backup");
  EXPECT_EQ(world.queue().due_changes.at("shop"), 2U);

  world = QueueWorld();
  for (const char* kind : {"deploy", "run", "scale"}) world.send(kind);
  EXPECT_THAT(world.awaited_by("run"), ElementsAre("deploy"));
  EXPECT_EQ(world.queue().due_changes.at("shop"), 1U);
  EXPECT_THAT(world.queue().deferred_apps, IsEmpty());
}

TEST(AppsQueue, OnlyARemovalHasItsTurnDuringAMigration) {
  QueueWorld world;
  world.records["shop"].phase = AppPhase::kDeploying;
  world.records["shop"].stage = AppStage::kMigrations;
  world.send("deploy");
  EXPECT_THAT(world.queue().due_changes, IsEmpty());
  EXPECT_THAT(world.queue().deferred_apps, IsEmpty());
  world.send("remove");
  EXPECT_EQ(world.queue().due_changes.at("shop"), 2U);
}

TEST(AppsQueue, ARestoreWaitsUntilTheTaskOfACancelledRunHasEnded) {
  QueueWorld world;
  world.send("run");
  world.send("restore");
  RunView view = run_view(world.requested_runs);
  world.runs = next_run_step({}, view, {}).book;
  world.book.jobs.push_back(
      {.id = "restore", .request = world.jobs["restore"], .steps = {{DataStep::kHold}}, .holds = true});
  world.docker.services.push_back(
      parse_service({{"ID", "s"}, {"Spec", {{"Name", "shop_run_run"}, {"Labels", {{kRunLabel, "run"}}}}}}));
  SwarmTask& task = world.docker.tasks.emplace_back();
  task.service_id = "s";
  task.error = "no suitable node";
  EXPECT_EQ(world.queue().requests.at(0).obstacle, task.error);
  task.node_id = "n";
  task.state = TaskState::kRunning;

  view.tasks["shop_run_run"].state = RunTask::State::kRunning;
  view.cancelled["shop_run_run"] = "ada";
  const RunStep step = next_run_step({}, view, world.runs);
  world.runs = step.book;
  EXPECT_THAT(step.stop, ElementsAre("shop_run_run"));
  EXPECT_EQ(world.runs.runs.at(0).cancelled_by, "ada");
  EXPECT_THAT(world.awaited_by("restore"), ElementsAre("run"));
  task.state = TaskState::kShutdown;
  EXPECT_THAT(world.awaited_by("restore"), IsEmpty());
}

TEST(AppsQueue, ARemovalWaitsUntilTheTaskOfARunHasEnded) {
  QueueWorld world;
  world.send("run");
  RunView view = run_view(world.requested_runs);
  const RunBook runs = next_run_step({}, view, {}).book;
  view.apps.clear();
  AppView app;
  app.desired.emplace().is_removed = true;
  app.record.emplace();
  for (const bool is_live : {true, false}) {
    view.tasks["shop_run_run"] = {.state = RunTask::State::kRunning, .is_live = is_live};
    const RunStep step = next_run_step({}, view, runs);
    EXPECT_THAT(is_live ? step.stop : step.remove, ElementsAre("shop_run_run"));
    app.has_live_runs = is_live;
    EXPECT_EQ(next_step(app).move, is_live ? AppMove::kWriteRecord : AppMove::kDeleteRecord);
  }
}

TEST(AppsQueue, EachStepOnANodeNamesItWhileItTakesNoTasks) {
  for (int kind = DataStep::kPull; kind < DataStep::kOther; ++kind) {
    QueueWorld world;
    world.send("backup");
    world.book.jobs.push_back({.id = "backup",
                               .request = world.jobs["backup"],
                               .steps = {{static_cast<DataStep::Kind>(kind), Place("i-1")}},
                               .is_cancelling = kind % 2 == 0});
    const auto obstacle = [&] {
      return from_text<PendingRequest>(to_text(world.queue().requests.at(0))).value().obstacle;
    };
    EXPECT_EQ(obstacle(), "the node i-1 is not in the swarm");
    world.docker.nodes.push_back({.id = "old", .instance = "i-1", .state = SwarmNode::State::kDown});
    EXPECT_EQ(obstacle(), "the node i-1 is down");
    world.docker.nodes.push_back({.id = "new", .instance = "i-1", .state = SwarmNode::State::kReady});
    EXPECT_EQ(obstacle(), "");
    world.docker.nodes.back().availability = SwarmNode::Availability::kDrain;
    EXPECT_EQ(obstacle(), "the node i-1 is drained");
  }
}

TEST(AppsQueue, ARunNamesTheNodeThatItNeeds) {
  QueueWorld world;
  world.send("run");
  world.runs = next_run_step({}, run_view(world.requested_runs), {}).book;
  Service& service = world.docker.services.emplace_back(
      parse_service({{"ID", "s"}, {"Spec", {{"Name", "shop_run_run"}, {"Labels", {{kRunLabel, "run"}}}}}}));
  SwarmTask& task = world.docker.tasks.emplace_back();
  task.service_id = "s";
  task.error = "no suitable node";
  world.docker.nodes.push_back({.id = "own", .instance = "i-1", .state = SwarmNode::State::kDown});
  world.docker.nodes.push_back({.id = "other", .instance = "i-2", .state = SwarmNode::State::kDown});
  EXPECT_EQ(world.queue().requests.at(0).obstacle, task.error) << "a ready node would do";
  service.task.constraints = {"node.id==own"};
  EXPECT_EQ(world.queue().requests.at(0).obstacle, "the node i-1 is down");
}

TEST(AppsQueue, AFirstDeployHasNoRollback) {
  QueueWorld world;
  world.records["shop"].phase = AppPhase::kDeploying;
  EXPECT_THAT(world.queue().requests.at(0).why_final, testing::HasSubstr("terrace apps remove shop"));
  world.records["shop"].good.version = "v1";
  EXPECT_THAT(world.queue().requests.at(0).why_final, testing::HasSubstr("terrace apps rollback shop"));
}

TEST(AppsQueue, AnAcceptedRunIsNeverDropped) {
  const auto request = RunRequest{"web", {}, 1000}.run("shop", "1");
  RunView view = run_view({request});
  view.deferred = {request.name()};
  const RunBook waiting = from_text<RunBook>(to_text(next_run_step({}, view, {}).book)).value();
  EXPECT_THAT(waiting.runs, IsEmpty());
  view.now += 100'000;
  view.deferred.clear();
  EXPECT_EQ(next_run_step({}, view, waiting).create.size(), 1);
  EXPECT_THAT(next_run_step({}, view, {}).create, IsEmpty());
}

}  // namespace queue_test
}  // namespace terrace::node
