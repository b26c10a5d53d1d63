// A node that leaves gives its tasks their grace periods.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "docker/labels.h"
#include "node/swarm/departures.h"
#include "node/worker/task_finisher.h"

namespace terrace::node {
namespace leaving_test {

using Json = nlohmann::json;
using std::chrono::seconds;
using testing::ElementsAre;

// Stands for etcd, Docker and Auto Scaling. A queue's worker has a grace period of 20 minutes.
struct LeavingNode final : Network, Processes {
  ~LeavingNode() override { loop.drop_tasks(); }

  Task<Result<ExitStatus, std::string>> execute(Command command, std::function<void(std::string_view)>) override {
    commands.push_back(command.arguments);
    co_return ExitStatus();
  }
  Task<HttpResult> send(HttpRequest request) override {
    if (!unreachable.empty() && request.url.find(unreachable) != std::string::npos)
      co_return HttpResult(Failure{NetworkError{}});
    const std::string body = respond(request);
    if (request.on_body) request.on_body(body);
    co_return HttpResponse{200, {}, body};
  }

  std::string respond(const HttpRequest& request) {
    const auto has = [&](const char* part) { return (request.url + request.body).find(part) != std::string::npos; };
    const auto container = [](const char* name) { return Json{{"Id", name}, {"Labels", {{kServiceNameLabel, name}}}}; };
    if (has("kv/range")) return Json{{"kvs", {{{"value", base64_encode(R"({"shop_worker": 1200})")}}}}}.dump();
    Json list = Json::array();
    if (has("/containers/json")) list.push_back(container("shop_web"));
    if (has("/containers/json") && is_working) list.push_back(container("shop_worker"));
    if (has("/tasks") && is_working)
      list.push_back(Json::parse(R"({"Status": {"State": "running"},
                                     "Spec": {"ContainerSpec": {"StopGracePeriod": 1200000000000}}})"));
    if (has("RecordLifecycleActionHeartbeat")) ++heartbeats;
    if (has("CompleteLifecycleAction")) ++releases;
    if (has("DescribeLifecycleHooks"))
      return "<DescribeLifecycleHooksResponse><DescribeLifecycleHooksResult><LifecycleHooks><member>"
             "<LifecycleHookName>leave</LifecycleHookName><LifecycleTransition>autoscaling:EC2_INSTANCE_TERMINATING"
             "</LifecycleTransition></member></LifecycleHooks></DescribeLifecycleHooksResult>"
             "</DescribeLifecycleHooksResponse>";
    return has("Lifecycle") ? "<Response/>" : list.dump();
  }

  Task<void> sleep() { co_await loop.sleep(seconds(5)); }
  // Returns whether the drain may begin within that time.
  bool finishes_within(int time) {
    for (int spent = 0; spent < time; spent += 5) {
      if (loop.run(finisher.finish())) return true;
      loop.run(sleep());
    }
    return false;
  }
  void depart_for(int time) {
    for (int spent = 0; spent < time; spent += 5) {
      EXPECT_TRUE(loop.run(departures.reconcile({{"i-1", "worker", {"node"}}})).ok());
      loop.run(sleep());
    }
  }
  static aws::ClientConfig config() {
    aws::ClientConfig made;
    made.region = "eu-west-1";
    return made;
  }

  std::string unreachable;  // a part of the URLs that get no response
  bool is_working = true;
  std::vector<std::vector<std::string>> commands;
  int heartbeats = 0;
  int releases = 0;

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  NoLog log;
  DockerEngine docker{*this, *this, "socket"};
  EtcdClient etcd{*this, {}};
  TaskFinisher finisher{{loop, docker, etcd, [] { return std::vector<std::string>{"http://etcd"}; }, log, [] {}}};
  SeededRandom random{1};
  aws::Models models;
  aws::StaticCredentials keys{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::Client client{loop, *this, random, models, keys, config(), log};
  Departures departures{client, clock, docker, "harbor", log};
};

TEST(TaskFinisher, StopsOnlyTheQueuesWorkerAndWaitsForIt) {
  LeavingNode node;
  EXPECT_FALSE(node.finishes_within(600));
  EXPECT_TRUE(node.finisher.needs_pause());
  EXPECT_THAT(node.commands, ElementsAre(ElementsAre("docker", "stop", "-t", "1200", "--", "shop_worker")));
  node.is_working = false;
  EXPECT_TRUE(node.finishes_within(5));
}

TEST(TaskFinisher, AFailedFirstCallIsNotAnEmptyNode) {
  for (const char* unreachable : {"etcd", "docker"}) {
    LeavingNode node;
    node.unreachable = unreachable;
    EXPECT_FALSE(node.finishes_within(30)) << unreachable;
    node.unreachable.clear();
    EXPECT_FALSE(node.finishes_within(120)) << unreachable;
    EXPECT_EQ(node.commands.size(), 1U) << unreachable;
    node.unreachable = unreachable;
    EXPECT_TRUE(node.finishes_within(90)) << unreachable;
  }
}

TEST(Departures, TheHookIsExtendedUntilTheTaskHasEnded) {
  LeavingNode node;
  node.depart_for(605);
  EXPECT_EQ(node.heartbeats, 10);
  EXPECT_EQ(node.releases, 0);
  node.is_working = false;
  node.depart_for(30);
  EXPECT_EQ(node.releases, 1);
}

TEST(Departures, ATaskThatOutlastsItsGracePeriodKeepsNoNode) {
  LeavingNode node;
  node.depart_for(1200);
  EXPECT_EQ(node.releases, 0);
  node.depart_for(600);
  EXPECT_EQ(node.releases, 1);
}

}  // namespace leaving_test
}  // namespace terrace::node
