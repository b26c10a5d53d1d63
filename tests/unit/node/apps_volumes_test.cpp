// Tests the ledger of volumes, the constraints that hold tasks, and the changes that a deploy refuses.
#include "node/apps/tasks/volumes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/json_fields.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/versions/changes.h"
#include "node/apps/versions/package.h"
#include "unit/node/docker_lists.h"

namespace terrace::node {
namespace volumes_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class AppsVolumes : public testing::Test {
 protected:
  AppsVolumes() {
    for (const std::string id : {"a", "b", "c"})
      docker_.nodes.push_back({{"ID", id}, {"Spec", {{"Labels", {{"instance", "i-" + id}, {"zone", id}}}}}});
  }
  // Makes `name` the only service, with a task on each of `nodes`.
  void run(const std::vector<std::string>& nodes, const std::string& name = "db") {
    const Json task{{"ContainerSpec", {{"Mounts", {{{"Type", "volume"}, {"Source", "shop_data"}}}}}}};
    const Json labels{{"com.docker.stack.namespace", "shop"}, {"terrace.deploy", "d"}};
    const Json mode{{"Replicated", {{"Replicas", nodes.size()}}}};
    docker_.services = {
        {{"ID", name},
         {"Spec", {{"Name", "shop_" + name}, {"Labels", labels}, {"Mode", mode}, {"TaskTemplate", task}}}}};
    docker_.tasks = Json::array();
    for (const std::string& node : nodes)
      docker_.tasks.push_back({{"ServiceID", name},
                               {"Slot", docker_.tasks.size() + 1},
                               {"NodeID", node},
                               {"Spec", task},
                               {"DesiredState", "running"},
                               {"Status", {{"State", node.empty() ? "pending" : "running"}}}});
    ledger_ = *from_text<VolumeLedger>(to_text(next_ledger(ledger_, docker_.view(), gone_, {{"shop", request_}})));
  }
  std::vector<std::string> holds(uint64_t replicas = 1, const std::vector<std::string>& own = {},
                                 const char* name = "db") {
    return holds_for({"shop", name, {"shop_data"}, replicas, own}, ledger_, parse_nodes(docker_.nodes));
  }

  DockerLists docker_;
  VolumeLedger ledger_;
  std::set<std::string> gone_;
  std::string request_ = "r1";
};

TEST_F(AppsVolumes, ATaskWaitsForItsNodeUntilThatIsTerminated) {
  EXPECT_THAT(holds(), IsEmpty());
  run({"a"});
  run({""});
  EXPECT_THAT(holds(), ElementsAre("node.labels.instance == i-a"));
  gone_ = {"i-a"};
  run({""});
  EXPECT_THAT(holds(), IsEmpty());
  run({"b"});
  run({"b"});
  EXPECT_EQ(
      ledger_.at(0).loss,
      "db of shop runs on i-b without the data that it had in shop_data. That data was on the terminated node i-a.");
  EXPECT_THAT(holds(), ElementsAre("node.labels.instance == i-b"));
  request_ = "r2";
  run({"b"});
  EXPECT_EQ(ledger_.at(0).loss, "");
}

TEST_F(AppsVolumes, ANodeThatIsStillDrainingIsNoLossYet) {
  run({"a"});
  gone_ = {"i-a"};
  run({"a"});
  run({"a"});
  EXPECT_EQ(ledger_.at(0).loss, "");
  EXPECT_THAT(holds(), IsEmpty());
}

TEST_F(AppsVolumes, TheFileMayMoveOrGrowAService) {
  run({"a"});
  EXPECT_THAT(holds(2), IsEmpty());
  EXPECT_THAT(holds(1, {"node.labels.zone == b"}), IsEmpty());
  run({"a", "b"});
  EXPECT_EQ(ledger_.at(0).loss, "");
  EXPECT_THAT(holds(2), ElementsAre("node.labels.instance != i-c"));
  run({"a", "c"});
  EXPECT_THAT(ledger_.at(0).loss, HasSubstr("That data is still on i-b"));
}

TEST_F(AppsVolumes, ARenamedServiceFollowsItsVolume) {
  run({"a"});
  EXPECT_THAT(holds(1, {}, "postgres"), ElementsAre("node.labels.instance == i-a"));
  run({"b"}, "postgres");
  EXPECT_THAT(ledger_.at(1).loss, HasSubstr("postgres of shop runs on i-b without"));
}

TEST_F(AppsVolumes, HoldsAreAddedOnceAndRemovedWithoutTheOwnConstraints) {
  run({"a"});
  Json service = docker_.services[0];
  Json& spec = service["Spec"];
  spec["TaskTemplate"]["Placement"]["Constraints"] = {"node.labels.zone != c"};
  spec = held_spec({}, parse_service(service), ledger_, parse_nodes(docker_.nodes)).value();
  EXPECT_EQ(spec["TaskTemplate"]["Placement"]["Constraints"],
            Json::array({"node.labels.zone != c", "node.labels.instance == i-a"}));
  EXPECT_FALSE(held_spec({}, parse_service(service), ledger_, parse_nodes(docker_.nodes)));
  gone_ = {"i-a"};
  run({""});
  spec = held_spec({}, parse_service(service), ledger_, parse_nodes(docker_.nodes)).value();
  EXPECT_EQ(spec["TaskTemplate"]["Placement"]["Constraints"], Json::array({"node.labels.zone != c"}));
}

TEST_F(AppsVolumes, AMissingLedgerIsRebuiltFromTheHolds) {
  for (const std::vector<std::string>& nodes : {std::vector<std::string>{"a"}, {"a", "b"}}) {
    ledger_.clear();
    run(nodes);
    const VolumeLedger before = ledger_;
    EXPECT_THAT(ledger_from_holds(docker_.view()), IsEmpty());
    docker_.services[0]["Spec"] =
        held_spec({}, parse_service(docker_.services[0]), ledger_, parse_nodes(docker_.nodes)).value();
    docker_.tasks = Json::array();
    EXPECT_EQ(ledger_from_holds(docker_.view()), before);
  }
}

// The same file, as an older command stored it and as today's does.
std::vector<Composition> both_forms(const std::string& text) {
  const AppFiles files{{"compose.yaml", text}};
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(text) : std::nullopt;
  };
  return {read_composition("shop", files, {}).value(), package_application("shop", read, {}).value().composition};
}

TEST(AppsMounts, OnlyDataOnTheNodesDiskCounts) {
  for (const Composition& each : both_forms(R"(
services:
  db:
    image: a
    volumes: ["data:/a", "named:/b", "/srv:/c", "/etc:/d:ro", "/e", "nfs:/f", "cache:/g", "/var/run/docker.sock:/h"]
volumes:
  data:
  named: {name: other}
  nfs: {driver_opts: {type: nfs, device: ":/"}}
  cache: {labels: {terrace.disposable: "true"}}
)"))
    EXPECT_THAT(data_mounts_in("shop", each.document, each.document["services"]["db"]),
                ElementsAre("/e", "/srv", "other", "shop_data"));
}

TEST(AppsChanges, WhatDockerWouldIgnoreIsRefused) {
  const auto file = [](const std::string& network, const std::string& volume, const std::string& mode) {
    return both_forms("services: {web: {image: a, volumes: ['data:/a'], deploy: {mode: " + mode +
                      "}}}\nnetworks: {default: {" + network + "}}\nvolumes: {data: {" + volume + "}}\n");
  };
  const std::vector<Composition> variants[] = {
      file("", "", "replicated"),
      file("internal: true", "", "replicated"),
      file("attachable: true", "", "replicated"),
      file("labels: [a=b, c]", "", "replicated"),
      file("driver_opts: {com.docker.network.driver.mtu: 1400}", "", "replicated"),
      file("ipam: {config: [{subnet: 10.9.0.0/24}]}", "", "replicated"),
      file("", "driver_opts: {type: nfs}", "replicated"),
      file("", "", "global")};
  for (const std::vector<Composition>& before : variants) {
    for (const std::vector<Composition>& after : variants) {
      for (const Composition& running : before)
        EXPECT_EQ(check_change("shop", running, after[1]).ok(), &before == &after) << running.document;
    }
  }
  EXPECT_EQ(check_change("shop", variants[0][1], variants[1][1]).error().summary,
            "The network shop_default can't be changed");
  EXPECT_TRUE(check_change("shop", variants[0][1], file("name: closed, internal: true", "", "replicated")[1]).ok());
}

TEST(AppsPlacement, KnowsEveryAttributeOfDockersScheduler) {
  const Json node{
      {"Status", {{"Addr", "10.10.5.9"}}},
      {"Description",
       {{"Platform", {{"OS", "linux"}, {"Architecture", "x86_64"}}}, {"Engine", {{"Labels", {{"A", "b"}}}}}}}};
  for (const char* each : {"node.platform.os == linux", "Node.Platform.Arch==x86_64", "engine.labels.A == B",
                           "engine.labels.a != b", "node.ip == 10.10.5.9", "node.ip == 10.10.0.0/16"})
    EXPECT_TRUE(satisfies(parse_node(node), {each})) << each;
  for (const char* each : {"node.platform.os != linux", "node.ip == 10.11.0.0/16", "node.ip == x/99", "node.a != b"})
    EXPECT_FALSE(satisfies(parse_node(node), {each})) << each;
}

}  // namespace volumes_test
}  // namespace terrace::node
