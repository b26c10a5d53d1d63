// Tests which service is rescheduled for an empty node.
#include "node/apps/balance.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/json_fields.h"

namespace terrace::node {
namespace {

using Json = nlohmann::json;

// Returns workers that run the given numbers of tasks of one service.
DockerView docker_with(const std::vector<int>& tasks) {
  DockerView docker;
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

std::optional<BalanceStep> step(const DockerView& docker, bool is_settled = true, bool was_tried = false) {
  return next_balance_step(
      docker, [&](const std::string&) { return is_settled; },
      [&](const std::string&, const std::string&) { return was_tried; });
}

TEST(AppsBalance, ReschedulesForAnEmptyNodeIfOthersAreCrowded) {
  const std::optional<BalanceStep> found = step(docker_with({2, 0}));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->node, "n1");
  EXPECT_EQ(found->path, "/services/s/update?version=7&registryAuthFrom=spec");
  EXPECT_EQ(found->spec["TaskTemplate"]["ForceUpdate"], 2);
  EXPECT_EQ(found->spec["UpdateConfig"]["Order"], "start-first");
  EXPECT_TRUE(step(docker_with({6, 6, 0})));
}

TEST(AppsBalance, KeepsAStatedOrderAndLeavesVolumesAlone) {
  DockerView docker = docker_with({2, 0});
  Json& spec = docker.services[0]["Spec"];
  spec["UpdateConfig"]["Order"] = "stop-first";
  EXPECT_EQ(step(docker)->spec["UpdateConfig"]["Order"], "stop-first");
  spec["TaskTemplate"]["ContainerSpec"]["Mounts"][0] = {{"Type", "volume"}, {"Source", "shop_data"}};
  EXPECT_FALSE(step(docker));
}

TEST(AppsBalance, IgnoresASmallImbalance) {
  EXPECT_FALSE(step(docker_with({1, 0})));
  EXPECT_FALSE(step(docker_with({1, 1, 0})));
  EXPECT_FALSE(step(docker_with({3, 3, 0})));
  EXPECT_FALSE(step(docker_with({9, 1}))) << "no node is empty";
  EXPECT_FALSE(step(docker_with({2, 0}), false)) << "it has just joined";
  EXPECT_FALSE(step(docker_with({2, 0}), true, true)) << "it did not help before";
}

TEST(AppsBalance, RespectsConstraintsAndHostPorts) {
  DockerView docker = docker_with({2, 0});
  Json& spec = docker.services[0]["Spec"];
  spec["TaskTemplate"]["Placement"]["Constraints"] = {"node.labels.role == worker", "node.role!=manager"};
  EXPECT_TRUE(step(docker));
  for (const char* constraint :
       {"node.labels.role == admiral", "node.labels.role!=worker", "engine.labels.a == b", "?"}) {
    spec["TaskTemplate"]["Placement"]["Constraints"] = {constraint};
    EXPECT_FALSE(step(docker)) << constraint;
  }
  spec["TaskTemplate"].erase("Placement");
  spec["Labels"]["terrace.rebalance"] = "false";
  EXPECT_FALSE(step(docker));
  spec["Labels"].erase("terrace.rebalance");
  spec["EndpointSpec"]["Ports"] = {{{"PublishMode", "host"}, {"PublishedPort", 80}}};
  EXPECT_FALSE(step(docker)->spec.contains("UpdateConfig")) << "a host port cannot be bound twice";
  docker.services[0]["UpdateStatus"]["State"] = "updating";
  EXPECT_FALSE(step(docker));
  docker = docker_with({2, 0});
  docker.nodes[1]["Spec"]["Availability"] = "drain";
  EXPECT_FALSE(step(docker));
}

}  // namespace
}  // namespace terrace::node
