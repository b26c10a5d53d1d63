// The autoscaling group as AWS's API and instance metadata tell of it.
#include "node/etcd/scaling_group.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/loop.h"
#include "node/runtime/journal.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

using testing::HasSubstr;

class ScalingGroupTest : public testing::Test {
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

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  Journal log_{clock_, "test"};
  aws::Client client_{loop_, network_, random_, models_, keys_, near(), log_};
  InstanceMetadata metadata_{network_, clock_, "http://169.254.169.254"};
  ScalingGroup group_{client_, metadata_, "harbor-etcd", Instance{"i-1", "10.0.0.1", ""}};
};

TEST_F(ScalingGroupTest, LetsTheInstanceGoByTheHookThatHoldsIt) {
  answer_with_hooks();
  answer("CompleteLifecycleAction", "");
  ASSERT_TRUE(loop_.run(group_.release()).ok());
  ASSERT_EQ(network_.requests().size(), 2U);
  for (const char* part : {"Action=CompleteLifecycleAction", "AutoScalingGroupName=harbor-etcd", "InstanceId=i-1",
                           "LifecycleHookName=leave", "LifecycleActionResult=CONTINUE"})
    EXPECT_THAT(network_.requests().back().body, HasSubstr(part));
}

TEST_F(ScalingGroupTest, AHookThatHasRunOutIsNoError) {
  answer_with_hooks();
  network_.answer(
      400,
      "<ErrorResponse><Error><Code>ValidationError</Code><Message>No active Lifecycle Action found</Message>"
      "</Error></ErrorResponse>");
  EXPECT_TRUE(loop_.run(group_.release()).ok());
  answer_with_hooks();
  network_.answer(403, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>no</Message></Error></ErrorResponse>");
  EXPECT_FALSE(loop_.run(group_.release()).ok());
}

TEST_F(ScalingGroupTest, AnInstanceThatIsNotListedAnyMoreLearnsOfItsEndFromMetadata) {
  const std::string groups =
      "<AutoScalingGroups><member><DesiredCapacity>2</DesiredCapacity></member></AutoScalingGroups>";
  for (const char* state : {"InService", "Terminated"}) {
    answer("DescribeAutoScalingGroups", groups);
    if (network_.requests().empty()) network_.answer(200, "token");
    network_.answer(200, state);
    const Result<GroupView, std::string> view = loop_.run(group_.list());
    ASSERT_TRUE(view.ok()) << view.error();
    EXPECT_EQ(view->desired, 2);
    const Instance* me = view->find("i-1");
    EXPECT_EQ(me != nullptr && me->leaving(), std::string(state) == "Terminated");
  }
  answer("DescribeAutoScalingGroups", "<AutoScalingGroups/>");
  EXPECT_FALSE(loop_.run(group_.list()).ok()) << "a group that is not there proves nothing";
}

}  // namespace
}  // namespace terrace::node
