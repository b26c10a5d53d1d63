// Tests which service is rebalanced, and how one of its tasks moves.
#include "node/apps/tasks/balance.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/json_fields.h"
#include "unit/node/docker_lists.h"

namespace terrace::node {
namespace {

using Json = nlohmann::json;

// Returns workers that run the given numbers of tasks of one service.
DockerLists docker_with(const std::vector<int>& tasks) {
  DockerLists docker;
  docker.services.push_back({{"ID", "s"},
                             {"Version", {{"Index", 7}}},
                             {"Spec",
                              {{"Name", "shop_web"},
                               {"Labels", {{"terrace.deploy", "d"}}},
                               {"Mode", {{"Replicated", {{"Replicas", 2}}}}},
                               {"TaskTemplate", {{"ForceUpdate", 1}}}}}});
  for (size_t i = 0; i < tasks.size(); ++i) {
    const std::string id = "n" + std::to_string(i);
    docker.nodes.push_back(
        {{"ID", id},
         {"Spec", {{"Availability", "active"}, {"Role", "worker"}, {"Labels", {{"role", "worker"}}}}},
         {"Status", {{"State", "ready"}}}});
    for (int task = 0; task < tasks[i]; ++task)
      docker.tasks.push_back({{"ServiceID", "s"}, {"NodeID", id}, {"DesiredState", "running"}});
  }
  return docker;
}

bool is_unbalanced(const DockerLists& docker) {
  return !imbalances(docker.view()).empty();
}

TEST(AppsBalance, FindsAnEmptyNodeIfOthersAreCrowded) {
  const DockerLists docker = docker_with({2, 0});
  const std::vector<Imbalance> found = imbalances(docker.view());
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(std::pair(found[0].node, found[0].is_on_one_node), std::pair(std::string("n1"), true));
  EXPECT_FALSE(imbalances(docker_with({6, 6, 0}).view()).at(0).is_on_one_node);
}

TEST(AppsBalance, IgnoresASmallImbalance) {
  for (const std::vector<int>& tasks : {std::vector{1, 0}, {1, 1, 0}, {3, 3, 0}, {9, 1}, {2}})
    EXPECT_FALSE(is_unbalanced(docker_with(tasks))) << testing::PrintToString(tasks);
}

TEST(AppsBalance, RespectsConstraintsVolumesAndUpdates) {
  DockerLists docker = docker_with({2, 0});
  Json& spec = docker.services[0]["Spec"];
  spec["TaskTemplate"]["Placement"]["Constraints"] = {"node.labels.role == worker", "node.role!=manager"};
  EXPECT_TRUE(is_unbalanced(docker));
  for (const char* constraint :
       {"node.labels.role == admiral", "node.labels.role!=worker", "engine.labels.a == b", "?"}) {
    spec["TaskTemplate"]["Placement"]["Constraints"] = {constraint};
    EXPECT_FALSE(is_unbalanced(docker)) << constraint;
  }
  const std::map<std::string, Json> changes = {
      {"/Spec/Labels/terrace.rebalance", "false"},
      {"/Spec/TaskTemplate/ContainerSpec/Mounts/0", {{"Type", "volume"}, {"Source", "shop_data"}}},
      {"/UpdateStatus/State", "updating"}};
  for (const auto& [path, value] : changes) {
    docker = docker_with({2, 0});
    docker.services[0][Json::json_pointer(path)] = value;
    EXPECT_FALSE(is_unbalanced(docker)) << path;
  }
  docker = docker_with({2, 0});
  docker.nodes[1]["Spec"]["Availability"] = "drain";
  EXPECT_FALSE(is_unbalanced(docker));
}

TEST(AppsBalance, AMoveAddsAReplicaAndRemovesOneOnceItRunsOrCannot) {
  constexpr Duration kBegin = std::chrono::seconds(1'700'000'000);
  DockerLists docker = docker_with({2, 1});
  Json& service = docker.services[0];
  const Json before = service["Spec"];
  EXPECT_FALSE(end_move(parse_service(service), parse_tasks(docker.tasks), kBegin));
  service["Spec"] = begin_move(parse_service(service));
  service["UpdatedAt"] = rfc3339(kBegin);
  EXPECT_EQ(service["Spec"]["Mode"]["Replicated"]["Replicas"], 3);
  EXPECT_EQ(service["Spec"]["TaskTemplate"], before["TaskTemplate"]) << "no task restarts";
  EXPECT_EQ(chosen_replicas(parse_service(service)), 2U);
  const auto end = [&](const char* state, int seconds) {
    for (Json& task : docker.tasks) task["Status"] = {{"State", "running"}, {"Timestamp", rfc3339(kBegin)}};
    docker.tasks[2]["Status"]["State"] = state;
    return end_move(parse_service(service), parse_tasks(docker.tasks), kBegin + std::chrono::seconds(seconds));
  };
  EXPECT_FALSE(end("running", 4));
  EXPECT_EQ(end("running", 5), before);
  EXPECT_EQ(end("pending", 5), before);
  EXPECT_FALSE(end("starting", 299));
  EXPECT_EQ(end("starting", 300), before);
}

TEST(AppsBalance, ATaskThatKnowsItsSlotStopsFirst) {
  Json service = docker_with({2, 0}).services[0];
  service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] = {"ID={{.Task.Slot}}"};
  EXPECT_EQ(begin_move(parse_service(service))["Mode"]["Replicated"]["Replicas"], 1);
}

}  // namespace
}  // namespace terrace::node
