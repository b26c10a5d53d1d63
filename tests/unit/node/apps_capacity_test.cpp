// Tests how many workers the services need.
#include "node/apps/tasks/capacity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/loop.h"
#include "node/apps/placement/workers.h"
#include "node/etcd/aws_groups.h"
#include "node/runtime/journal.h"
#include "support/scripted_network.h"
#include "unit/node/docker_lists.h"

namespace terrace::node {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;

constexpr Duration kCapacityNow = std::chrono::seconds(1'700'000'000);
constexpr int64_t kGiB = 1LL << 30;

// A cluster of workers of 4 GiB.
struct CapacityWorld {
  DockerLists docker;

  void worker(const std::string& id, const std::string& role = "worker") {
    docker.nodes.push_back(
        {{"ID", id},
         {"Spec",
          {{"Availability", "active"}, {"Role", "worker"}, {"Labels", {{"role", role}, {"instance", "i-" + id}}}}},
         {"Description", {{"Resources", {{"NanoCPUs", 2'000'000'000}, {"MemoryBytes", 4 * kGiB}}}}},
         {"Status", {{"State", "ready"}}}});
  }
  Json& service(const std::string& id, int64_t memory) {
    docker.services.push_back({{"ID", id},
                               {"Spec",
                                {{"Name", "shop_" + id},
                                 {"Mode", {{"Replicated", {{"Replicas", 1}}}}},
                                 {"TaskTemplate", {{"Resources", {{"Reservations", {{"MemoryBytes", memory}}}}}}}}}});
    return docker.services.back();
  }
  void runs(const std::string& service, const std::string& node) {
    docker.tasks.push_back(
        {{"ServiceID", service}, {"NodeID", node}, {"DesiredState", "running"}, {"Status", {{"State", "running"}}}});
  }
  void waits(const std::string& service, int seconds = 90) {
    docker.tasks.push_back(
        {{"ServiceID", service},
         {"DesiredState", "running"},
         {"CreatedAt", rfc3339(kCapacityNow - std::chrono::seconds(seconds))},
         {"Status", {{"State", "pending"}, {"Err", "no suitable node"}, {"Timestamp", rfc3339(kCapacityNow)}}}});
  }
};

TEST(AppsCapacity, GrowsByTheReservationsOfPendingTasks) {
  CapacityWorld world;
  world.worker("a");
  world.service("web", 2 * kGiB);
  for (int i = 0; i < 3; ++i) world.waits("web");
  EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).workers, 2U);
  EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).why, "shop_web cannot be scheduled: no suitable node");
  world.docker.nodes = Json::array();
  EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).workers, 1U) << "nothing is known of their size";
  world.docker.services[0]["Spec"]["TaskTemplate"]["Placement"]["Constraints"] = {"node.platform.os == linux"};
  EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).workers, 1U);
}

TEST(AppsCapacity, GrowsFromNoWorkersForEitherArchitecture) {
  for (const char* constraint : {"node.platform.arch != x86_64", "node.platform.arch != aarch64",
                                 "node.platform.arch == x86_64", "node.platform.arch == aarch64"}) {
    CapacityWorld world;
    world.service("web", kGiB)["Spec"]["TaskTemplate"]["Placement"]["Constraints"] = {constraint};
    world.waits("web");
    EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).workers, 1U) << constraint;
  }
}

TEST(AppsCapacity, DoesNotGrowWhereThatWouldNotHelp) {
  CapacityWorld world;
  world.worker("a");
  world.service("web", kGiB);
  world.waits("web", 30);
  EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).workers, 0U) << "for a minute it may find one";
  world.docker.tasks = Json::array();
  world.service("huge", 5 * kGiB);
  world.waits("huge");
  world.service("ci", kGiB)["Spec"]["TaskTemplate"]["Placement"]["Constraints"] = {"node.labels.role == admiral"};
  world.waits("ci");
  EXPECT_EQ(missing_workers(world.docker.view(), kCapacityNow).workers, 0U);
}

TEST(AppsCapacity, AWorkerIsSpareIfTheOthersHaveCapacity) {
  CapacityWorld world;
  for (const char* id : {"a", "b", "c"}) world.worker(id);
  world.worker("admiral", "admiral");
  world.service("one", 2 * kGiB);
  world.service("two", 3 * kGiB);
  world.service("three", 2 * kGiB);
  world.runs("one", "a");
  world.runs("two", "b");
  world.runs("three", "c");
  EXPECT_EQ(spare_worker(world.docker.view(), {}), "i-a");
  world.service("more", kGiB);
  world.runs("more", "c");
  EXPECT_EQ(spare_worker(world.docker.view(), {}), std::nullopt) << "2 GiB fit nowhere";
}

TEST(AppsCapacity, KeepsAWorkerWhoseTasksCannotSafelyMove) {
  CapacityWorld world;
  world.worker("a");
  world.worker("b");
  EXPECT_EQ(spare_worker(world.docker.view(), {}), "i-a");
  world.service("web", kGiB);
  world.runs("web", "a");
  world.runs("web", "b");
  EXPECT_EQ(spare_worker(world.docker.view(), {}), std::nullopt) << "both copies would be on one node";
  world.worker("c");
  world.service("free", 0);
  world.runs("free", "c");
  world.service("ports", kGiB)["Spec"]["EndpointSpec"]["Ports"] = {{{"PublishMode", "host"}, {"PublishedPort", 80}}};
  for (const char* id : {"a", "b", "c"}) world.runs("ports", id);
  EXPECT_EQ(spare_worker(world.docker.view(), {}), std::nullopt);
}

aws::ClientConfig in_region(const char* region) {
  aws::ClientConfig config;
  config.region = region;
  return config;
}

class WorkerGroupTest : public testing::Test {
 protected:
  WorkerGroupTest() {
    world_.worker("a");
    world_.worker("b");
    network_.otherwise([this](const HttpRequest& request) {
      if (request.body.find("Action=DescribeAutoScalingGroups") != std::string::npos)
        return HttpResult(HttpResponse{200, {}, group_});
      requests_.push_back(request.body);
      return HttpResult(HttpResponse{200, {}, "<R><ResponseMetadata/></R>"});
    });
  }
  void reconcile_after(Duration later) {
    clock_.advance(later);
    const Status<> done = loop_.run(workers_.reconcile(world_.docker.view(), {}));
    EXPECT_TRUE(done.ok()) << done.error().message;
  }

  VirtualClock clock_{kCapacityNow};
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::ClientConfig config_ = in_region("eu-west-1");
  Journal log_{clock_, "test"};
  aws::Client client_{loop_, network_, random_, models_, keys_, config_, log_};
  AwsGroups groups_{loop_, client_, "harbor", "harbor-etcd"};
  Task<Result<NodeVolumes>> read_volumes() { co_return remembered_; }
  NodeVolumes remembered_;
  WorkerGroup workers_{client_, groups_, clock_, "harbor-worker", [this] { return read_volumes(); }, log_};
  CapacityWorld world_;
  std::string group_ =
      "<R><DescribeAutoScalingGroupsResult><AutoScalingGroups><member><MinSize>1</MinSize><MaxSize>3</MaxSize>"
      "<AutoScalingGroupName>harbor-worker</AutoScalingGroupName>"
      "<DesiredCapacity>2</DesiredCapacity><Tags><member><Key>Automatic</Key><Value>true</Value></member></Tags></"
      "member>"
      "</AutoScalingGroups></DescribeAutoScalingGroupsResult></R>";
  std::vector<std::string> requests_;
};

TEST_F(WorkerGroupTest, TerminatesASpareWorkerAfterTenMinutes) {
  reconcile_after(std::chrono::minutes(1));
  reconcile_after(std::chrono::minutes(9));
  EXPECT_TRUE(requests_.empty());
  reconcile_after(std::chrono::minutes(1));
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_THAT(requests_[0], HasSubstr("TerminateInstanceInAutoScalingGroup"));
  EXPECT_THAT(requests_[0], HasSubstr("InstanceId=i-a"));
  EXPECT_EQ(workers_.last_change(),
            "Scaling the workers from 2 to 1: the other workers have room for the tasks of i-a.");
}

TEST_F(WorkerGroupTest, KeepsTheVolumesOfARemovedApplication) {
  remembered_["i-a"] = {"shop_data"};
  for (int i = 0; i < 4; ++i) reconcile_after(std::chrono::minutes(10));
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_THAT(requests_[0], HasSubstr("InstanceId=i-b"));
}

TEST_F(WorkerGroupTest, KeepsWorkersWhoseTasksHaveVolumes) {
  world_.service("db", kGiB);
  world_.service("logs", kGiB);
  world_.runs("db", "a");
  world_.runs("logs", "b");
  world_.docker.tasks[0]["Spec"]["ContainerSpec"]["Mounts"][0] = {{"Type", "volume"}, {"Source", "shop_data"}};
  world_.docker.tasks[1]["Spec"]["ContainerSpec"]["Mounts"][0] = {{"Type", "bind"}, {"Source", "/opt/data"}};
  for (int i = 0; i < 4; ++i) reconcile_after(std::chrono::minutes(10));
  EXPECT_TRUE(requests_.empty());
}

TEST_F(WorkerGroupTest, GrowsUpToItsMaximumWithACooldown) {
  world_.service("web", 4 * kGiB);
  for (int i = 0; i < 5; ++i) world_.waits("web");
  reconcile_after(std::chrono::minutes(1));
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_THAT(requests_[0], HasSubstr("DesiredCapacity=3"));
  reconcile_after(std::chrono::minutes(4));
  EXPECT_EQ(requests_.size(), 1U);
  reconcile_after(std::chrono::minutes(1));
  EXPECT_EQ(requests_.size(), 2U);
}

TEST_F(WorkerGroupTest, LeavesAGroupAloneThatIsNotAutomatic) {
  group_.replace(group_.find("true"), 4, "no");
  world_.service("web", kGiB);
  world_.waits("web");
  reconcile_after(std::chrono::minutes(1));
  EXPECT_TRUE(requests_.empty());
}

}  // namespace
}  // namespace terrace::node
