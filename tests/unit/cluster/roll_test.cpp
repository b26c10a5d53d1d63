#include "cluster/nodes/roll_step.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

using Kind = RollStep::Kind;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Node node(std::string id, std::string version, std::string lifecycle = "InService") {
  Node made;
  made.id = std::move(id);
  made.template_version = std::move(version);
  made.lifecycle = std::move(lifecycle);
  made.healthy = true;
  made.launched_s = 1000;
  return made;
}

RollView view(std::vector<Node> nodes) {
  RollView made;
  made.group.name = "harbor-worker";
  made.group.role = "worker";
  made.group.desired = static_cast<int64_t>(nodes.size());
  made.group.template_version = "2";
  made.group.nodes = std::move(nodes);
  made.expects_reports = false;  // roll_readiness_test.cpp has the reports
  return made;
}

TEST(Roll, ReplacesTheOldestFirstAndOneAtATime) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1"), node("i-3", "2")});
  const RollStep step = next_roll_step(seen);
  EXPECT_EQ(step.kind, Kind::kReplace);
  EXPECT_THAT(step.instances, ElementsAre("i-1"));
}

TEST(Roll, TakesAsManyAsMayBeMissing) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1"), node("i-3", "1"), node("i-4", "1")});
  seen.max_unavailable = 3;
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1", "i-2", "i-3"));
}

TEST(Roll, TakesANodeWithARunLastAndWaitsForIt) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1"), node("i-3", "2")});
  seen.with_runs = {{"i-1", "shop/report"}};
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-2"));
  seen.group.nodes[1] = node("i-4", "2");
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  EXPECT_EQ(next_roll_step(seen).why, "i-1 runs shop/report");
}

TEST(Roll, WaitsWithoutATimeoutForATaskThatStopsOnAnOldNode) {
  RollView seen = view({node("i-1", "1"), node("i-2", "2")});
  seen.stopping = {{"i-1", "worker.1"}, {"i-2", "worker.2"}};
  EXPECT_FALSE(wait_for_stopping_task(seen)) << "a deploy stops these";
  seen.asked = {"i-1"};
  EXPECT_EQ(wait_for_stopping_task(seen).value().why, "for worker.1");
  EXPECT_TRUE(wait_for_stopping_task(seen).value().awaits_run);
}

TEST(Roll, TakesNoTasksAwayUntilGlobalServicesHaveStartedOnTheNewNodes) {
  RollView seen = view({node("i-1", "1"), node("i-2", "2")});
  seen.prepared = std::set<std::string>();
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1"));
  seen.with_tasks = {"i-1"};
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  seen.prepared->insert("i-2");
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1"));
}

TEST(Roll, WaitsForTheSuccessorOfWhatItEnded) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1"), node("i-3", "2")});
  seen.asked = {"i-1"};  // still listed as in service
  RollStep step = next_roll_step(seen);
  EXPECT_EQ(step.kind, Kind::kWait);
  EXPECT_THAT(step.why, HasSubstr("2 of 3 nodes are ready"));
  seen.group.nodes[0] = node("i-4", "2", "Pending");
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  seen.group.nodes[0] = node("i-4", "2");
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-2"));
}

TEST(Roll, IsDoneWhenAllAreNewAndReady) {
  RollView seen = view({node("i-1", "2"), node("i-2", "2", "Pending")});
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  seen.group.nodes[1].lifecycle = "InService";
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kDone);
}

TEST(Roll, ANodeThatWasThereBeforeItsConfigurationChangedIsOutOfDate) {
  RollView seen = view({node("i-1", "2"), node("i-2", "2")});
  seen.config_changed_s = 1000;
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kDone);  // launched when it changed, not before
  seen.config_changed_s = 1001;
  for (const Node& node : seen.group.nodes) seen.configured.insert(node.id);
  EXPECT_THAT(outdated_nodes(seen), IsEmpty()) << "they have applied it since";
  seen.configured.clear();
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1"));
}

TEST(Roll, NodesThatAreToGoAreOutOfDateWhateverTheyWereMadeFrom) {
  RollView seen = view({node("i-1", "2"), node("i-2", "2")});
  seen.to_go = {"i-2"};
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-2"));
}

TEST(Roll, AnUnhealthyNodeIsNotReady) {
  RollView seen = view({node("i-1", "1"), node("i-2", "2")});
  seen.group.nodes[1].healthy = false;
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
}

TEST(Roll, OfEtcdOnlyVotersAreReadyWhateverMayBeMissing) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1"), node("i-3", "1")});
  seen.max_unavailable = 3;
  seen.voters = {"i-1", "i-2", "i-3"};
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1"));
  seen.members = *seen.voters;
  seen.voters = {"i-1", "i-3"};
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-2"));
  seen.voters = {"i-3"};
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  seen.voters = std::vector<std::string>();
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
}

TEST(Roll, WaitsWhileEtcdCountsAMemberThatIsGone) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1"), node("i-3", "1")});
  seen.voters = {"i-1", "i-2", "i-3"};
  seen.members = {"i-0", "i-1", "i-2", "i-3"};  // of four members three are a quorum: none can be spared
  const RollStep step = next_roll_step(seen);
  EXPECT_EQ(step.kind, Kind::kWait);
  EXPECT_THAT(step.why, HasSubstr("etcd still lists i-0"));
  seen.members = {"i-1", "i-2", "i-3"};
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1"));
}

TEST(Roll, RefusesAGroupThatWouldNotReplaceANode) {
  RollView seen = view({node("i-1", "1"), node("i-2", "1")});
  seen.group.suspended = {"AZRebalance"};
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kReplace);
  seen.group.suspended = {"AZRebalance", "Launch"};
  EXPECT_THAT(next_roll_step(seen).why, HasSubstr("the process Launch of the group harbor-worker is suspended"));
}

RollView growing(std::vector<Node> nodes, int64_t surge) {
  RollView made = view(std::move(nodes));
  made.size = made.group.desired;
  made.max_surge = surge;
  made.max_unavailable = 0;
  return made;
}

TEST(Roll, StartsTheNewNodeBeforeTheOldOneGoes) {
  RollView seen = growing({node("i-1", "1")}, 1);
  RollStep step = next_roll_step(seen);
  EXPECT_EQ(step.kind, Kind::kResize);
  EXPECT_EQ(step.desired, 2);
  seen.group.desired = 2;
  seen.group.nodes.push_back(node("i-2", "2", "Pending"));
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  seen.group.nodes[1].lifecycle = "InService";
  step = next_roll_step(seen);
  EXPECT_THAT(step.instances, ElementsAre("i-1"));
  EXPECT_EQ(step.desired, 1) << "nobody takes the last one's place";
}

TEST(Roll, NoNodeGoesUntilTheTasksOfTheOneBeforeRunAgain) {
  for (const char* version : {"1", "2"}) {
    RollView seen = view({node("i-1", version), node("i-2", "2")});
    seen.short_of_tasks = {"shop"};
    EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
    EXPECT_THAT(next_roll_step(seen).why, HasSubstr("shop"));
  }
}

TEST(Roll, NoNodeGoesWhileTheOneBeforeStillRunsTasks) {
  RollView seen = view({node("i-1", "1"), node("i-2", "2")});
  seen.with_tasks = {"i-0", "i-1"};
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kReplace);
  seen.asked = {"i-0"};  // by this roll
  EXPECT_THAT(next_roll_step(seen).why, HasSubstr("i-0 still runs tasks"));
  seen.asked.clear();  // by one that was interrupted
  seen.group.nodes.push_back(node("i-0", "1"));
  seen.group.nodes.back().lifecycle = "Terminating:Wait";
  EXPECT_THAT(next_roll_step(seen).why, HasSubstr("i-0 still runs tasks"));
}

TEST(Roll, WaitsForTheAgentOfANewNodeAlone) {
  RollView seen = growing({node("i-1", "1"), node("i-2", "2")}, 1);
  seen.size = 1;
  seen.expects_reports = true;
  seen.stages = {{"i-1", NodeStage::kReady}, {"i-2", NodeStage::kUnregistered}};
  EXPECT_EQ(next_roll_step(seen).kind, Kind::kWait);
  EXPECT_THAT(new_nodes(seen, false), ElementsAre("i-2"));
  EXPECT_THAT(new_nodes(seen, true), IsEmpty());
  seen.stages["i-2"] = NodeStage::kReady;
  EXPECT_THAT(next_roll_step(seen).instances, ElementsAre("i-1"));
}

TEST(Roll, AGroupThatStayedLargerAfterAnInterruptionGetsItsSizeAgain) {
  RollView seen = growing({node("i-1", "2"), node("i-2", "2")}, 1);
  seen.size = 1;
  const RollStep step = next_roll_step(seen);
  EXPECT_EQ(step.kind, Kind::kResize);
  EXPECT_EQ(step.desired, 1);
}

TEST(Roll, EtcdWithThreeMembersNeverGrows) {
  RollView seen = growing({node("i-1", "1"), node("i-2", "1"), node("i-3", "1")}, 2);
  seen.voters = {"i-1", "i-2", "i-3"};
  const RollStep step = next_roll_step(seen);
  EXPECT_THAT(step.instances, ElementsAre("i-1"));
  EXPECT_EQ(step.desired, 3);
}

// The group launches what its capacity asks for; whatever the surge, none is missing at any time, and its size is its
// own again in the end.
TEST(Roll, WithMoreNodesForATimeNoneIsMissing) {
  for (int64_t surge : {1, 2, 3, 7}) {
    RollView seen = growing({node("a", "1"), node("b", "1"), node("c", "1"), node("d", "1")}, surge);
    int launched = 0, rounds = 0;
    for (RollStep step = next_roll_step(seen); step.kind != Kind::kDone; step = next_roll_step(seen)) {
      ASSERT_LT(++rounds, 30);
      ASSERT_TRUE(step.kind == Kind::kReplace || step.kind == Kind::kResize);
      for (const std::string& id : step.instances)
        std::erase_if(seen.group.nodes, [&](const Node& each) { return each.id == id; });
      EXPECT_GE(seen.group.nodes.size(), 4U);
      seen.group.desired = step.desired;
      EXPECT_LE(seen.group.desired, 4 + surge);
      while (static_cast<int64_t>(seen.group.nodes.size()) < seen.group.desired)
        seen.group.nodes.push_back(node("new" + std::to_string(++launched), "2"));
      EXPECT_EQ(static_cast<int64_t>(seen.group.nodes.size()), seen.group.desired);
    }
    EXPECT_EQ(seen.group.desired, 4);
    EXPECT_EQ(launched, 4);
  }
}

// Whatever the group does in between, the nodes that are ready never fall below what must stay.
TEST(Roll, FromStartToEndItNeverEndsMoreThanMayBeMissing) {
  for (int64_t missing : {1, 2, 3}) {
    RollView seen = view({node("a", "1"), node("b", "1"), node("c", "1"), node("d", "1"), node("e", "1")});
    seen.max_unavailable = missing;
    int rounds = 0;
    for (RollStep step = next_roll_step(seen); step.kind != Kind::kDone; step = next_roll_step(seen)) {
      ASSERT_LT(++rounds, 30);
      ASSERT_EQ(step.kind, Kind::kReplace);
      EXPECT_LE(static_cast<int64_t>(step.instances.size()), missing);
      for (const std::string& id : step.instances) {
        for (Node& each : seen.group.nodes) {
          if (each.id == id) each = node(id + "'", "2");
        }
      }
    }
    EXPECT_THAT(outdated_nodes(seen), IsEmpty());
  }
}

}  // namespace
}  // namespace terrace::cluster
