#include "node/repair/repair.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "node/repair/node_observer.h"
#include "node/repair/volume_watch.h"

namespace terrace::node {
namespace {

using ::testing::ElementsAre;
using namespace std::chrono_literals;

// Three members and `workers` workers in three zones. The first `failed` workers have been silent for an hour.
RepairView repair_view(int workers, int failed) {
  RepairView view;
  view.me = "etcd0";
  view.now_s = 1'800'000'000;
  view.groups = {{"etcd", {3, {}}}, {"worker", {workers, {}}}};
  view.voters = view.managers = 3;
  view.has_swarm = view.swarm_responds = true;
  for (int i = 0; i < 3 + workers; ++i) {
    RepairNode& node = view.nodes.emplace_back();
    node.role = i < 3 ? "etcd" : "worker";
    node.id = node.role + std::to_string(i < 3 ? i : i - 3);
    node.zone = std::to_string(i % 3);
    node.lifecycle = "InService";
    node.is_voter = node.is_reachable_manager = i < 3;
    node.is_watched = node.was_healthy = true;
    node.works = i < 3 || i >= 3 + failed;
    if (node.works) continue;
    node.agent = AgentProbe::kNoResponse;
    node.failed_for = node.lifeless_for = 1h;
  }
  return view;
}

std::string hold_in(const RepairView& view, RepairRecord record = {}) {
  const RepairStep step = decide(RepairPolicy{}, view, std::move(record));
  return step.replace.empty() ? to_string(step.record.failed.at(0).hold) : "replace " + step.replace;
}

TEST(Repair, TheOnlyWorkerIsReplacedButNotMostOfMany) {
  EXPECT_EQ(hold_in(repair_view(1, 1)), "replace worker0");
  EXPECT_EQ(hold_in(repair_view(2, 2)), "outage");
  EXPECT_EQ(hold_in(repair_view(3, 2)), "replace worker0");
  EXPECT_EQ(hold_in(repair_view(1000, 400)), "replace worker0");
  EXPECT_EQ(hold_in(repair_view(1000, 501)), "outage");
}

TEST(Repair, WithoutASwarmOnlyAWorkerThatNeverRanIsReplaced) {
  RepairView view = repair_view(2, 1);
  view.has_swarm = view.swarm_responds = view.nodes[3].is_watched = false;
  EXPECT_EQ(hold_in(view), "data_unknown");
  view.nodes[3].never_ran = true;
  EXPECT_EQ(hold_in(view), "replace worker0");
}

// The failed worker has a volume and a folder on a kept disk.
RepairView view_with_kept_disk() {
  RepairView view = repair_view(2, 1);
  view.volumes["worker0"] = {"db", "/opt/data/files"};
  KeptDisk& disk = view.disks->disks.emplace_back();
  disk.place = Place("worker0");
  disk.is_protected = true;
  return view;
}

TEST(Repair, AWorkerIsReplacedOnlyIfAllItsDataIsOnAKeptDisk) {
  const auto hold_after = [](void (*change)(RepairView&)) {
    RepairView view = view_with_kept_disk();
    change(view);
    return hold_in(view);
  };
  EXPECT_EQ(hold_in(view_with_kept_disk()), "replace worker0");
  EXPECT_EQ(hold_after([](RepairView& view) { view.volumes["worker0"].insert("/srv"); }), "volumes");
  EXPECT_EQ(hold_after([](RepairView& view) { view.disks->disks[0].outside = {"old"}; }), "volumes");
  EXPECT_EQ(hold_after([](RepairView& view) { view.disks->disks[0].is_protected = false; }), "volumes");
  EXPECT_EQ(hold_after([](RepairView& view) { view.disks->disks[0].state = DiskState::kLost; }), "volumes");
  EXPECT_EQ(hold_after([](RepairView& view) { view.disks.reset(); }), "volumes");
  EXPECT_EQ(hold_after([](RepairView& view) { view.nodes[3].disk_fault = "read-only"; }), "volumes");
  EXPECT_EQ(hold_after([](RepairView& view) { view.nodes[3].is_watched = false; }), "data_unknown");
}

TEST(Repair, ASilentWorkerStaysIfItsDiskWasFull) {
  RepairTimers timers;
  RepairView before = repair_view(2, 0);
  before.nodes[3].has_full_disk = true;
  timers.observe(RepairPolicy{}, {}, 0s, &before);
  RepairView view = view_with_kept_disk();
  for (Duration now = 1min; now < 20min; now += 1min) {
    view = view_with_kept_disk();
    timers.observe(RepairPolicy{}, {}, now, &view);
  }
  EXPECT_EQ(hold_in(view), "volumes");
}

TEST(Repair, BothNodesOfAHandoverStayUntilItHasEnded) {
  RepairView view = view_with_kept_disk();
  KeptDisk& disk = view.disks->disks[0];
  disk.state = DiskState::kMoving;
  disk.move.successor = "worker1";
  EXPECT_EQ(hold_in(view), "handover");
  disk.place = Place("worker1");
  disk.move.successor = "worker0";
  EXPECT_EQ(hold_in(view), "handover");
  disk.state = DiskState::kKept;
  EXPECT_EQ(hold_in(view), "volumes") << "nothing says where its volumes are";
  view.disks->orders["worker0"] = {1};
  EXPECT_EQ(hold_in(view), "replace worker0");
  view.volumes["worker0"].insert("/srv");
  EXPECT_EQ(hold_in(view), "volumes");
}

TEST(Repair, TheGroupIsObeyed) {
  RepairView view = repair_view(2, 1);
  view.nodes[4].lifecycle = "Pending";
  EXPECT_EQ(hold_in(view), "group_changing");
  view.nodes[3].is_protected = true;
  EXPECT_EQ(hold_in(view), "protected");
}

TEST(Repair, AMemberStaysWhileAnotherIsAboutToGo) {
  RepairView view = repair_view(1, 0);
  view.has_swarm = false;
  view.nodes[2].works = false;
  view.nodes[2].agent = AgentProbe::kNoResponse;
  view.nodes[2].failed_for = view.nodes[2].lifeless_for = 1h;
  EXPECT_EQ(hold_in(view), "replace etcd2");
  view.nodes[1].is_rebooting = true;
  EXPECT_EQ(hold_in(view), "etcd_quorum");
}

TEST(Repair, ASuccessorThatFailsSoonStaysUntilTheOperatorResumes) {
  const RepairView view = repair_view(2, 1);
  RepairRecord record;
  record.replacements = {{"old", "worker", "", view.now_s - 3600, NodeReplacement::State::kDone, "worker0"}};
  EXPECT_EQ(hold_in(view, record), "stopped");
  record = decide(RepairPolicy{}, view, record).record;
  resume_repairs(record);
  EXPECT_EQ(hold_in(view, record), "replace worker0");
}

TEST(RepairRecord, IsReadBackWholeOrNotAtAll) {
  RepairView view = repair_view(3, 2);
  view.volumes = {{"worker2", {"db"}}};
  RepairRecord record = decide(RepairPolicy{}, view, {}).record;
  record.pauses["worker2"] = {"ada", "debugging", 5};
  const std::string text = to_text(record);
  EXPECT_TRUE(*from_text<RepairRecord>(text) == record);
  for (const char* part : {"version", "pauses", "replacements", "volumes"}) {
    nlohmann::json damaged = nlohmann::json::parse(text);
    damaged[part] = 2;
    EXPECT_FALSE(from_text<RepairRecord>(damaged.dump()).ok()) << part;
  }
}

TEST(VolumeWatch, FindsTheMountsThatKeepDataOnTheNode) {
  const nlohmann::json spec = nlohmann::json::parse(R"({"ContainerSpec": {"Mounts": [
      {"Type": "volume", "Source": "db", "ReadOnly": true},
      {"Type": "volume", "Target": "/anonymous"},
      {"Type": "volume", "Source": "efs", "VolumeOptions": {"DriverConfig": {"Options": {"type": "nfs"}}}},
      {"Type": "volume", "Source": "plugin", "VolumeOptions": {"DriverConfig": {"Name": "lvm"}}},
      {"Type": "bind", "Source": "/opt/data"},
      {"Type": "bind", "Source": "/", "ReadOnly": true},
      {"Type": "tmpfs", "Target": "/tmp"}]}})");
  EXPECT_THAT(parse_task_spec(spec).volumes, ElementsAre("/anonymous", "/opt/data", "db", "plugin"));
}

TEST(VolumeWatch, AWrongLabelHidesNoVolume) {
  GroupListing listing;
  listing.groups["worker"].instances = {{"i-1", "10.0.0.1", "InService"}, {"i-2", "10.0.0.2", "InService"}};
  const nlohmann::json nodes = nlohmann::json::parse(
      R"([{"ID": "a", "Spec": {"Labels": {"instance": "i-2"}}, "Status": {"Addr": "10.0.0.1", "State": "down"}}])");
  const nlohmann::json tasks = nlohmann::json::parse(
      R"([{"NodeID": "a", "Spec": {"ContainerSpec": {"Mounts": [{"Type": "volume", "Source": "db"}]}}}])");
  const SwarmSurvey survey = survey_of(parse_nodes(nodes), parse_tasks(tasks), listing);
  EXPECT_TRUE(survey.volumes.contains("i-1"));
  EXPECT_THAT(survey.joined, ElementsAre());
}

TEST(NodeObserver, ReadsEtcdsConnectionsFromItsMetrics) {
  const std::string metrics =
      "etcd_network_active_peers{Local=\"a1\",Remote=\"b2\"} 1\netcd_network_active_peers{Local=\"a1\",Remote=\"c3\"} "
      "0\n";
  EXPECT_TRUE(has_active_peer(metrics, 0xb2));
  EXPECT_FALSE(has_active_peer(metrics, 0xc3));
  EXPECT_FALSE(has_active_peer(metrics, 0xa1));
}

}  // namespace
}  // namespace terrace::node
