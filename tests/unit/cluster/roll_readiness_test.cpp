// Sweeps the decisions of a roll over every combination of the nodes' stages.
#include <algorithm>
#include <array>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/nodes/roll_step.h"

namespace terrace::cluster {
namespace {

constexpr std::array kSweptStages = {NodeStage::kReady,      NodeStage::kUnregistered, NodeStage::kJoiningSwarm,
                                     NodeStage::kUnreported, NodeStage::kFailed,       NodeStage::kLaunching};

void add_swept_node(RollView& view, NodeStage stage, bool is_outdated) {
  Node made;
  made.id = "i-" + std::to_string(view.stages.size());
  made.template_version = is_outdated ? "1" : "2";
  made.lifecycle = stage == NodeStage::kLaunching ? "Pending" : "InService";
  made.healthy = stage != NodeStage::kFailed;
  view.stages[made.id] = stage;
  if (view.voters && (is_outdated || stage != NodeStage::kUnregistered) && stage != NodeStage::kLaunching)
    view.members.push_back(made.id);
  if (view.voters && (stage == NodeStage::kReady || stage == NodeStage::kJoiningSwarm)) view.voters->push_back(made.id);
  view.group.nodes.push_back(std::move(made));
}

// Returns every group of `count` nodes, each in any stage, and outdated or not.
std::vector<RollView> swept_groups(int64_t count, bool is_etcd) {
  RollView empty;
  empty.group.desired = count;
  empty.group.template_version = "2";
  if (is_etcd) empty.voters.emplace();
  std::vector<RollView> views = {empty};
  for (int64_t i = 0; i < count; ++i) {
    std::vector<RollView> larger;
    for (const RollView& view : views) {
      for (const NodeStage stage : kSweptStages) {
        for (const bool is_outdated : {false, true}) add_swept_node(larger.emplace_back(view), stage, is_outdated);
      }
    }
    views = std::move(larger);
  }
  return views;
}

int64_t count_in_stage(const RollView& view, const std::vector<std::string>& ids, NodeStage stage) {
  return std::ranges::count_if(ids, [&](const std::string& id) { return view.stages.at(id) == stage; });
}

std::vector<std::string> swept_ids(const std::vector<Node>& nodes) {
  std::vector<std::string> ids(nodes.size());
  std::ranges::transform(nodes, ids.begin(), &Node::id);
  return ids;
}

// Carries the steps out, with new nodes that become ready at once. Returns whether the roll ends.
bool finishes(RollView view) {
  for (int steps = 0; steps < 20; ++steps) {
    const RollStep step = next_roll_step(view);
    if (step.kind == RollStep::Kind::kDone) return view.group.desired == view.size;
    if (step.kind != RollStep::Kind::kReplace && step.kind != RollStep::Kind::kResize) return false;
    for (const std::string& id : step.instances) {
      std::erase_if(view.group.nodes, [&](const Node& each) { return each.id == id; });
      std::erase(view.members, id);
      if (view.voters) std::erase(*view.voters, id);
    }
    view.group.desired = step.desired;
    while (std::ssize(view.group.nodes) < step.desired) add_swept_node(view, NodeStage::kReady, false);
  }
  return false;
}

void expect_safe_worker_step(const RollView& view) {
  const RollStep step = next_roll_step(view);
  const int64_t ready = count_in_stage(view, swept_ids(view.group.nodes), NodeStage::kReady);
  if (step.kind == RollStep::Kind::kDone) {
    EXPECT_EQ(ready, view.group.desired);
  }
  EXPECT_EQ(count_in_stage(view, step.instances, NodeStage::kUnreported), 0);
  const int64_t lost = count_in_stage(view, step.instances, NodeStage::kReady);
  if (lost == 0) return;
  EXPECT_GE(ready - lost, *view.size - view.max_unavailable);
  for (const NodeStage broken : {NodeStage::kUnregistered, NodeStage::kJoiningSwarm, NodeStage::kFailed})
    EXPECT_EQ(count_in_stage(view, step.instances, broken),
              count_in_stage(view, swept_ids(outdated_nodes(view)), broken));
}

TEST(RollReadiness, AWorkingNodeGoesOnlyAfterTheBrokenOnesAndIfEnoughOthersWork) {
  for (const int64_t count : {1, 2, 3}) {
    for (RollView& view : swept_groups(count, false)) {
      for (const auto& [surge, unavailable] : {std::pair(1, 0), {0, 1}, {0, 2}, {2, 1}}) {
        view.max_surge = surge;
        view.max_unavailable = unavailable;
        // The group of an interrupted roll is larger than its size.
        for (view.size = count; *view.size >= std::max<int64_t>(1, count - surge); --*view.size)
          expect_safe_worker_step(view);
      }
    }
  }
}

TEST(RollReadiness, EtcdKeepsItsQuorumAndLosesOneNodeAtATime) {
  for (const auto& [count, size] : {std::pair(1, 1), {2, 1}, {3, 3}}) {
    for (RollView& view : swept_groups(count, true)) {
      view.size = size;
      const RollStep step = next_roll_step(view);
      if (step.kind == RollStep::Kind::kDone) {
        EXPECT_EQ(count_in_stage(view, swept_ids(view.group.nodes), NodeStage::kReady), count);
      }
      if (step.instances.empty()) continue;
      ASSERT_EQ(step.instances.size(), 1U);
      EXPECT_GT(view.voters->size(), view.members.size() / 2);
      if (std::ranges::count(*view.voters, step.instances[0]) == 0) continue;
      EXPECT_EQ(std::ssize(*view.voters), count);
      EXPECT_GT(count, 1);
    }
  }
}

TEST(RollReadiness, NothingChangesWhileTheReportsAreOld) {
  for (const bool is_etcd : {false, true}) {
    for (RollView& view : swept_groups(2, is_etcd)) {
      view.max_surge = 1;
      view.unknown = "no recent report";
      EXPECT_EQ(next_roll_step(view).kind, RollStep::Kind::kWait);
    }
  }
}

TEST(RollReadiness, ARollEndsIfNewNodesWork) {
  for (const bool is_etcd : {false, true}) {
    for (const int64_t count : {1, 3}) {
      for (RollView& view : swept_groups(count, is_etcd)) {
        const std::vector<std::string> ids = swept_ids(view.group.nodes);
        const bool has_quorum = !is_etcd || std::ssize(*view.voters) > count / 2;
        if (!has_quorum || std::ssize(outdated_nodes(view)) < count ||
            count_in_stage(view, ids, NodeStage::kLaunching) + count_in_stage(view, ids, NodeStage::kUnreported) > 0)
          continue;
        view.size = count;
        for (const int64_t surge : {0, 1}) {
          view.max_surge = surge;
          view.max_unavailable = 1 - surge;
          EXPECT_TRUE(finishes(view));
        }
      }
    }
  }
}

TEST(RollReadiness, UnregisteredNodesThatRunTasksGetASuccessorFirst) {
  RollView view = swept_groups(0, false)[0];
  for (int i = 0; i < 3; ++i) add_swept_node(view, NodeStage::kUnregistered, true);
  view.group.desired = 3;
  view.max_surge = 1;
  view.max_unavailable = 0;
  EXPECT_THAT(next_roll_step(view).instances, ::testing::ElementsAre("i-0"));
  view.with_tasks = swept_ids(view.group.nodes);
  EXPECT_EQ(next_roll_step(view).kind, RollStep::Kind::kResize);
}

}  // namespace
}  // namespace terrace::cluster
