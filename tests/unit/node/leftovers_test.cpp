// A node repairs what Docker leaves behind. The answers are those of iproute2 6.1 and Docker 29.7.2.
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text.h"
#include "docker/labels.h"
#include "node/apps/placement/gossip_watch.h"
#include "node/apps/placement/nameless_tasks.h"
#include "node/swarm/stopped_containers.h"
#include "node/worker/overlay_keeper.h"
#include "support/memory_file_system.h"

namespace terrace::node {
namespace leftovers_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct Peer {
  std::string node;      // as Docker knows it
  std::string in_table;  // empty if the kernel has no entry
  bool is_permanent = true;
  bool has_neighbour = true;
};

struct OverlayNode final : Network, Processes {
  OverlayNode() {
    files.put("/run/docker/netns/1-s6cdpabcde", "");
    files.put("/run/docker/netns/lb_s6cdpabcd", "");
    loop.spawn(keeper.run());
  }
  ~OverlayNode() override { loop.drop_tasks(); }

  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    const std::vector<std::string>& words = command.arguments;
    const std::string line = joined(words, " ");
    if (!broken.empty() && line.find(broken) != std::string::npos) co_return ExitStatus{1};
    if (line == "ip -json link show type vxlan") {
      output(links.dump());
    } else if (line.starts_with("ip link delete")) {
      std::erase_if(links.get_ref<Json::array_t&>(), [&](const Json& each) { return each["ifname"] == words.back(); });
    } else if (words[4] == "replace") {
      peers.at(words[5].substr(4)).in_table = words[9];
      peers.at(words[5].substr(4)).is_permanent = words.back() == "permanent";
      ++repairs;
    } else {
      output(table(words[2] == "bridge").dump());
    }
    co_return ExitStatus();
  }

  Json table(bool of_bridge) const {
    Json list = Json::array();
    for (const auto& [address, peer] : peers) {
      const std::string mac = "mac-" + address;
      if (!of_bridge && peer.has_neighbour) list.push_back({{"dst", address}, {"dev", "vxlan0"}, {"lladdr", mac}});
      if (of_bridge && !peer.in_table.empty())
        list.push_back({{"mac", mac}, {"dst", peer.in_table}, {"state", peer.is_permanent ? "permanent" : ""}});
      if (of_bridge) list.push_back({{"mac", mac}, {"master", "br0"}, {"state", "permanent"}});
    }
    return list;
  }

  Task<HttpResult> send(HttpRequest request) override {
    if (is_stalled) co_return HttpResult(Failure{NetworkError{}});
    Json network{{"Name", "shop_default"}};
    for (const auto& [address, peer] : peers)
      network["Services"]["shop_db"]["Tasks"].push_back({{"EndpointIP", address}, {"Info", {{"Host IP", peer.node}}}});
    for (const auto& [name, node] : without_service)
      network["Services"][""]["Tasks"].push_back({{"Name", name}, {"Info", {{"Host IP", node}}}});
    if (request.on_body) request.on_body(network.dump());
    co_return HttpResponse{200, {}, ""};
  }

  void add_link(const std::string& name, const char* state = "DOWN") {
    links.push_back({{"ifname", name}, {"ifindex", ++index}, {"operstate", state}});
  }
  Task<void> sleep(int seconds) { co_await loop.sleep(std::chrono::seconds(seconds)); }
  void pass(int seconds) { loop.run(sleep(seconds)); }

  Json links = Json::array();
  std::map<std::string, Peer> peers;                   // by address
  std::string broken;                                  // a part of the commands that fail
  std::map<std::string, std::string> without_service;  // their nodes, by the names of containers
  bool is_stalled = false;
  unsigned index = 0;
  int repairs = 0;

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  NoLog log;
  test::MemoryFileSystem files;
  DockerEngine docker{*this, *this, "socket"};
  OverlayKeeper keeper{{loop, docker, *this, files, log, "/", "here"}};
};

TEST(OverlayKeeper, RemovesOnlyInterfacesThatDockerHasLeft) {
  OverlayNode node;
  for (const char* name : {"vx-001001-s6cdp", "flannel.1", "vx-mine"}) node.add_link(name);
  node.add_link("vx-001002-abcde", "UNKNOWN");
  node.is_stalled = true;
  node.pass(60);
  EXPECT_EQ(node.links.size(), 4U);
  node.is_stalled = false;
  node.pass(21);
  ASSERT_EQ(node.links.size(), 3U);
  EXPECT_EQ(node.links[0]["ifname"], "flannel.1");
}

TEST(OverlayKeeper, KeepsAnInterfaceThatDockerCreatesAgainAndAgain) {
  OverlayNode node;
  for (int round = 0; round < 20; ++round) {
    node.links.clear();
    node.add_link("vx-001001-s6cdp");
    node.pass(5);
    EXPECT_EQ(node.links.size(), 1U);
  }
}

TEST(OverlayKeeper, ATaskWithoutANameIsFoundWhileItRuns) {
  const std::string own(25, 'a'), other(25, 'b');
  OverlayNode node;
  node.without_service = {{"shop_db.1." + own, "here"}, {"shop_web.1." + other, "there"}, {"terrace-proxy", "here"}};
  node.pass(31);
  EXPECT_THAT(node.keeper.faults().nameless, ElementsAre(own));

  WorkerReport report;
  report.overlay = node.keeper.faults();
  const WorkerReports reports = {{"i-1", parse_worker_report(to_text(report))}};
  DockerView docker;
  docker.services = {parse_service({{"ID", "s"}, {"Spec", {{"Name", "shop_db"}}}})};
  docker.tasks = {{.id = own, .service_id = "s", .state = TaskState::kRunning, .desired = TaskState::kRunning}};
  EXPECT_THAT(services_without_names(docker, reports), ElementsAre("shop_db"));
  docker.tasks[0].desired = TaskState::kShutdown;
  EXPECT_THAT(services_without_names(docker, reports), IsEmpty()) << "the report is older than its replacement";
}

TEST(OverlayKeeper, CountsTheEndpointsOfEachNodeInTheNetworksThatItHasJoined) {
  OverlayNode node;
  node.peers = {{"1", {"a", "a"}}, {"2", {"a", "a"}}};
  node.pass(6);
  EXPECT_THAT(node.keeper.endpoints(), IsEmpty());
  node.without_service = {{"terrace-proxy", "here"}};
  node.pass(5);
  const KnownEndpoints all = {{"shop_default", {{"a", 2}, {"here", 1}}}};
  EXPECT_EQ(node.keeper.endpoints(), all);
  node.peers.clear();
  node.is_stalled = true;
  node.pass(5);
  EXPECT_EQ(node.keeper.endpoints(), all);
  node.is_stalled = false;
  node.pass(5);
  EXPECT_EQ(node.keeper.endpoints(), (KnownEndpoints{{"shop_default", {{"here", 1}}}}));
}

TEST(OverlayKeeper, EachPathIsRestoredOrReported) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    OverlayNode node;
    node.pass(static_cast<int>(random() % 60));
    const std::vector<std::string> nodes = {"a", "b", "here"};
    int wrong = 0;
    bool is_beyond_repair = false;
    for (int number = 0; number < 4; ++number) {
      const Peer peer{nodes[random() % 3], random() % 3 == 0 ? "" : nodes[random() % 2], random() % 2 == 0,
                      random() % 8 != 0};
      node.peers[std::to_string(number)] = peer;
      if (peer.node == "here") continue;
      is_beyond_repair |= !peer.has_neighbour;
      wrong += peer.has_neighbour && (!peer.is_permanent || peer.in_table != peer.node) ? 1 : 0;
    }
    node.pass(70);
    EXPECT_EQ(node.repairs, wrong) << seed;
    for (const auto& [address, peer] : node.peers) {
      const bool is_whole = peer.is_permanent && peer.in_table == peer.node;
      EXPECT_TRUE(is_whole || peer.node == "here" || !peer.has_neighbour) << seed;
    }
    EXPECT_EQ(node.keeper.faults().unreachable.contains("shop_db"), is_beyond_repair) << seed;
    node.peers.clear();
    node.pass(10);
    EXPECT_EQ(node.keeper.faults(), OverlayFaults()) << seed;
  }
}

TEST(OverlayKeeper, NoFailureOfItsOwnLooksHealthy) {
  for (const char* broken : {"link show", "neighbour", "fdb show", "fdb replace"}) {
    OverlayNode node;
    node.peers["1"] = {"a", ""};
    node.broken = broken;
    node.pass(70);
    EXPECT_NE(node.keeper.faults(), OverlayFaults()) << broken;
    node.broken.clear();
    node.pass(15);
    EXPECT_EQ(node.keeper.faults(), OverlayFaults()) << broken;
  }
}

TEST(OverlayFaults, TheLeaderWarnsOfThemWhileTheirNodeIsUp) {
  WorkerReport sent;
  sent.overlay = {{"shop_db"}, "bridge is missing"};
  const WorkerReports reports = {{"i-1", parse_worker_report(to_text(sent))}};
  for (const char* state : {"ready", "down"}) {
    AppsReport report;
    AppReport& app = report.applications.emplace_back();
    app.name = "shop";
    app.services.emplace_back().name = "db";
    const Json node{{"Spec", {{"Labels", {{"instance", "i-1"}}}}}, {"Status", {{"State", state}}}};
    add_overlay_faults(parse_docker_view(Json::array(), Json::array(), Json::array({node})).nodes, reports, report);
    if (std::string_view(state) == "down") {
      EXPECT_THAT(app.services[0].warnings, IsEmpty());
      EXPECT_THAT(report.problems, IsEmpty());
      continue;
    }
    EXPECT_EQ(app.services[0].commands.at(warning_code::kUnreachable), "terrace apps restart shop db");
    EXPECT_THAT(report.problems.at(0).message, HasSubstr("bridge is missing"));
  }
}

Json exited(const std::string& task, int second, unsigned code) {
  return {{"Id", task},
          {"State",
           {{"Status", "exited"}, {"ExitCode", code}, {"FinishedAt", fmt::format("2026-01-01T00:00:{:02}Z", second)}}},
          {"Config", {{"Labels", {{kTaskIdLabel, task}, {"com.docker.swarm.task.name", task}}}}},
          {"GraphDriver", {{"Data", {{"UpperDir", "/var/lib/docker/overlay2/" + std::string(64, 'a') + "/diff"}}}}}};
}

std::vector<std::string> removed_of(const std::vector<Json>& containers) {
  std::vector<std::string> ids;
  for (const StoppedContainer& each : stopped_containers(containers)) {
    if (!each.stays) ids.push_back(each.id);
  }
  return ids;
}

TEST(StoppedContainers, TheLastEndAndTheLastCrashOfEachReplicaStay) {
  std::vector<Json> containers = {exited("web.1.a", 1, 1), exited("web.1.b", 2, 137), exited("web.1.c", 3, 143),
                                  exited("web.1.d", 4, 0), exited("web.1.e", 5, 0),   exited("web.2.f", 0, 0)};
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::ranges::shuffle(containers, std::mt19937(seed));
    EXPECT_THAT(removed_of(containers), ElementsAre("web.1.a", "web.1.c", "web.1.d")) << seed;
  }
}

TEST(StoppedContainers, NoVolumeRunOrStrangerIsTouched) {
  std::vector<Json> containers;
  for (int second = 0; second < 6; ++second) containers.push_back(exited(fmt::format("web.1.{}", second), second, 0));
  containers[0]["Mounts"] = {{{"Name", std::string(64, 'f')}}};
  containers[1]["Config"]["Labels"][kRunLabel] = "1";
  containers[2]["Config"]["Labels"].erase(kTaskIdLabel);
  containers[3]["State"]["Status"] = "running";
  containers[4]["Mounts"] = {{{"Name", "shop_data"}}};
  containers[5]["GraphDriver"]["Data"]["UpperDir"] = "/var/lib/docker/volumes/shop_data/_data";
  EXPECT_THAT(removed_of(containers), ElementsAre("web.1.4"));
  const std::vector<StoppedContainer> stopped = stopped_containers(containers);
  ASSERT_EQ(stopped.size(), 4U);
  EXPECT_THAT(stopped.front().layer, testing::EndsWith("/diff"));
  EXPECT_EQ(stopped.back().layer, "");
}

}  // namespace leftovers_test
}  // namespace terrace::node
