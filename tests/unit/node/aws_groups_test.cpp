// Tests the listing of the groups and the lifecycle hook against scripted responses of AWS.
#include "node/etcd/aws_groups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/loop.h"
#include "node/etcd/lifecycle_hook.h"
#include "node/runtime/journal.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

using testing::HasSubstr;

class AwsGroupsTest : public testing::Test {
 protected:
  static aws::ClientConfig near() {
    aws::ClientConfig config;
    config.region = "eu-west-1";
    return config;
  }
  // What an operation of autoscaling's answers.
  void answer(const std::string& operation, const std::string& result) {
    network_.answer(200, "<" + operation + "Response><" + operation + "Result>" + result + "</" + operation +
                             "Result></" + operation + "Response>");
  }
  void answer_with_hooks() {
    const auto hook = [](const std::string& name, const std::string& transition) {
      return "<member><LifecycleHookName>" + name +
             "</LifecycleHookName><LifecycleTransition>autoscaling:EC2_INSTANCE_" + transition +
             "</LifecycleTransition></member>";
    };
    answer("DescribeLifecycleHooks",
           "<LifecycleHooks>" + hook("begin", "LAUNCHING") + hook("leave", "TERMINATING") + "</LifecycleHooks>");
  }
  void answer_with_workers(int count) {
    std::string instances;
    for (int i = 0; i < count; ++i)
      instances += "<member><InstanceId>i-" + std::to_string(i) + "</InstanceId></member>";
    answer("DescribeAutoScalingGroups",
           "<AutoScalingGroups><member><AutoScalingGroupName>harbor-worker</AutoScalingGroupName><Instances>" +
               instances + "</Instances></member></AutoScalingGroups>");
  }
  void answer_with_instances(int first, int count, const std::string& state) {
    std::string instances;
    for (int i = first; i < first + count; ++i) {
      instances += "<item><instanceId>i-" + std::to_string(i) +
                   "</instanceId><privateIpAddress>10.0.0.1</privateIpAddress><instanceState><name>" + state +
                   "</name></instanceState></item>";
    }
    network_.answer(200, "<DescribeInstancesResponse><reservationSet><item><instancesSet>" + instances +
                             "</instancesSet></item></reservationSet></DescribeInstancesResponse>");
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  Journal log_{clock_, "test"};
  aws::Client client_{loop_, network_, random_, models_, keys_, near(), log_};
  LifecycleHook hook_{client_, "harbor-etcd", "i-1"};
  AwsGroups groups_{loop_, client_, "harbor", "harbor-etcd"};
};

TEST_F(AwsGroupsTest, LetsTheInstanceGoByTheHookThatHoldsIt) {
  answer_with_hooks();
  answer("CompleteLifecycleAction", "");
  ASSERT_TRUE(loop_.run(hook_.release()).ok());
  ASSERT_EQ(network_.requests().size(), 2U);
  for (const char* part : {"Action=CompleteLifecycleAction", "AutoScalingGroupName=harbor-etcd", "InstanceId=i-1",
                           "LifecycleHookName=leave", "LifecycleActionResult=CONTINUE"})
    EXPECT_THAT(network_.requests().back().body, HasSubstr(part));
}

TEST_F(AwsGroupsTest, AReleaseCountsOnlyIfNoHookIsStillToCome) {
  answer_with_hooks();
  network_.answer(400, "<ErrorResponse><Error><Code>ValidationError</Code></Error></ErrorResponse>");
  EXPECT_FALSE(*loop_.run(hook_.try_release()));
  answer_with_hooks();
  answer("CompleteLifecycleAction", "");
  EXPECT_TRUE(*loop_.run(hook_.try_release()));
  answer("DescribeLifecycleHooks", "<LifecycleHooks/>");
  EXPECT_TRUE(*loop_.run(hook_.try_release()));
}

TEST_F(AwsGroupsTest, AHookThatHasRunOutIsNoError) {
  answer_with_hooks();
  network_.answer(
      400,
      "<ErrorResponse><Error><Code>ValidationError</Code><Message>No active Lifecycle Action found</Message>"
      "</Error></ErrorResponse>");
  EXPECT_TRUE(loop_.run(hook_.release()).ok());
  answer_with_hooks();
  network_.answer(403, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>no</Message></Error></ErrorResponse>");
  EXPECT_FALSE(loop_.run(hook_.release()).ok());
}

TEST_F(AwsGroupsTest, OnlyAHookThatHoldsTheInstanceIsExtended) {
  answer_with_hooks();
  answer("RecordLifecycleActionHeartbeat", "");
  ASSERT_TRUE(loop_.run(hook_.extend()).ok());
  for (const char* part : {"Action=RecordLifecycleActionHeartbeat", "InstanceId=i-1", "LifecycleHookName=leave"})
    EXPECT_THAT(network_.requests().back().body, HasSubstr(part));
  answer_with_hooks();
  network_.answer(400, "<ErrorResponse><Error><Code>ValidationError</Code></Error></ErrorResponse>");
  EXPECT_FALSE(loop_.run(hook_.extend()).ok());
}

TEST_F(AwsGroupsTest, AThousandWorkersAreLookedUpOnceAndWithinTheLimitOfFilters) {
  answer_with_workers(1000);
  for (int first = 0; first < 1000; first += 200) answer_with_instances(first, 200, "running");
  const ClusterGroups::Listed first = loop_.run(groups_.list(kIdleListingAge));
  ASSERT_TRUE(first.ok()) << first.error().message;
  EXPECT_EQ((*first)->find("etcd"), nullptr);
  EXPECT_EQ((*first)->find("worker")->find("i-999")->address, "10.0.0.1");
  for (const HttpRequest& each : network_.requests()) EXPECT_THAT(each.body, testing::Not(HasSubstr("Value.201=")));
  clock_.advance(kIdleListingAge / 2);
  EXPECT_EQ(*loop_.run(groups_.list(kIdleListingAge)), *first);
  answer_with_workers(1000);
  EXPECT_NE(*loop_.run(groups_.list(kBusyListingAge)), *first);
  EXPECT_EQ(network_.requests().size(), 7U);
}

TEST_F(AwsGroupsTest, AnErrorDoesNotBringBackAnOlderListing) {
  answer_with_workers(0);
  ASSERT_TRUE(loop_.run(groups_.list(kIdleListingAge)).ok());
  clock_.advance(kIdleListingAge);
  network_.answer(403, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>");
  EXPECT_FALSE(loop_.run(groups_.list(kIdleListingAge)).ok());
  EXPECT_FALSE(loop_.run(groups_.list(kIdleListingAge)).ok());
  EXPECT_EQ(network_.requests().size(), 2U);
  clock_.advance(kBusyListingAge);
  answer_with_workers(0);
  EXPECT_TRUE(loop_.run(groups_.list(kIdleListingAge)).ok());
}

TEST_F(AwsGroupsTest, OnlyTheFinalStateCountsAsTerminated) {
  const std::set<std::string> silent = {"i-1", "i-unknown"};
  for (const char* state : {"running", "stopped", "shutting-down"}) {
    answer_with_instances(1, 1, state);
    EXPECT_THAT(loop_.run(groups_.terminated(silent)), testing::IsEmpty()) << state;
    EXPECT_THAT(loop_.run(groups_.terminated(silent)), testing::IsEmpty()) << state;
    clock_.advance(kBusyListingAge);
  }
  answer_with_instances(1, 1, "terminated");
  EXPECT_THAT(loop_.run(groups_.terminated(silent)), testing::ElementsAre("i-1"));
  clock_.advance(kIdleListingAge);
  EXPECT_THAT(loop_.run(groups_.terminated({"i-1"})), testing::ElementsAre("i-1"));
  EXPECT_EQ(network_.requests().size(), 4U);
}

}  // namespace
}  // namespace terrace::node
