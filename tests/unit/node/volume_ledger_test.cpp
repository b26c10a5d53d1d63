// Tests what the generated lives of simulate-volumes lack: ledgers of version 0.2, room on nodes, bind mounts, and
// volumes that vanish from their nodes.
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/backups/restored_copies.h"
#include "app/volumes/copies.h"
#include "docker/placement.h"
#include "node/apps/data/data_jobs.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/data_report.h"
#include "node/apps/data/ledger_changes.h"
#include "node/apps/runs/outdated_migrations.h"
#include "node/apps/volumes/holds.h"
#include "node/apps/volumes/homes.h"
#include "node/apps/volumes/ledger.h"
#include "node/apps/volumes/rollout.h"
#include "node/apps/volumes/volume_warnings.h"
#include "node/worker/inventory.h"

namespace terrace::node::volume_ledger_test {

using Json = nlohmann::json;
using Words = std::vector<std::string>;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

constexpr uint64_t kGiB = 1U << 30U;

class Ledger : public testing::Test {
 protected:
  Ledger() {
    for (const char* id : {"a", "b", "c"}) add_node(id);
    records_["shop"].phase = AppPhase::kRunning;
    records_["shop"].request = "r1";
  }
  void add_node(const std::string& id) {
    docker_.nodes.push_back({id, id, "worker", {{"instance", id}}, {1, 4 * kGiB}, SwarmNode::State::kReady});
  }
  // Adds a service with a task on each of `nodes`, as version 0.2 records and holds it.
  void add_old_service(const std::string& name, const std::set<std::string>& nodes,
                       const std::string& volume = "data") {
    Json spec{{"Name", "shop_" + name}, {"Labels", {{kStackLabel, "shop"}, {kDeployLabel, "d"}, {kHeldLabel, "1"}}}};
    spec["Mode"]["Replicated"]["Replicas"] = nodes.size();
    spec["TaskTemplate"]["ContainerSpec"]["Mounts"][0] = {
        {"Type", volume[0] == '/' ? "bind" : "volume"}, {"Source", volume}, {"Target", "/data"}};
    spec["TaskTemplate"]["Placement"]["Constraints"][0] =
        "node.labels.instance " + (nodes.size() == 1 ? "== " + *nodes.begin() : "!= c");
    Service& service = docker_.services.emplace_back(parse_service_spec(spec));
    service.id = name;
    for (const std::string& node : nodes)
      docker_.tasks.push_back({.service_id = name,
                               .node_id = node,
                               .state = TaskState::kRunning,
                               .desired = TaskState::kRunning,
                               .spec = service.task});
    ledger_.homes.push_back({"shop", name, {volume}, nodes.size(), nodes});
  }
  const AppBackup& add_old_backup(const Words& nodes) {
    AppBackup& backup = backups_["shop"].emplace_back();
    backup.app = "shop";
    backup.time = now_;
    for (const std::string& node : nodes) backup.parts.push_back({"of " + node, 0, node, {"data"}});
    return backup;
  }
  DataView view() const { return {{now_, docker_, records_, reports_, gone_, &backups_}, ledger_, stacks_}; }
  // Returns the report of the first service.
  ServiceView pass() {
    now_ += 100;
    ledger_ = take_over_homes(from_text<VolumeLedger>(to_text(ledger_)).value());
    Obstacles obstacles = update_ledger(view(), &book_, ledger_);
    ledger_.homes = homes_of(ledger_);
    AppReport app;
    app.name = "shop";
    app.services.emplace_back().name = docker_.services.empty() ? "" : docker_.services[0].name;
    explain_volumes(app, view(), ledger_, obstacles["shop"]);
    return app.services[0];
  }
  VolumeUsers users() const { return users_in(docker_.services, "shop"); }
  // Returns the nodes on which a task of the service could start after the leader's changes.
  Words allowed_nodes(size_t index = 0) const {
    const Service& service = docker_.services.at(index);
    const Service held = parse_service_spec(held_spec(docker_, ledger_, service).value_or(service.spec));
    const auto labels = hold_labels(docker_, ledger_, users(), true);
    Words found;
    for (const SwarmNode& node : docker_.nodes) {
      if (allows(held, {.labels = labels.contains(&node) ? labels.at(&node) : node.labels})) found.push_back(node.id);
    }
    return found;
  }
  Result<VolumeLedger, RolloutRefusal> deploy(const char* services, NodeSupply supply = {}) const {
    const Json document{{"services", Json::parse(services)}};
    return place_rollout(view(), ledger_, {"shop", users_in(Composition{document}, "shop", {}), {}, true}, supply);
  }

  int64_t now_ = 1000;
  DockerView docker_;
  AppRecords records_;
  WorkerReports reports_;
  std::set<std::string> gone_;
  AppBackups backups_;
  VolumeLedger ledger_;
  StackSettings stacks_;
  DataBook book_;
};

TEST_F(Ledger, NoServiceOfAnOlderAgentIsChanged) {
  const std::vector<std::set<std::string>> places = {{"a"}, {"b"}, {"a", "b"}};
  for (size_t i = 0; i < 54; ++i) {
    SCOPED_TRACE(i);
    docker_ = {.nodes = docker_.nodes};
    ledger_ = {};
    const std::set<size_t> chosen = {i % 3, i / 3 % 3, i / 9 % 3};
    add_old_service("cron", places[i % 3]);
    add_old_service("web", places[i / 3 % 3]);
    add_old_service("worker", places[i / 9 % 3]);
    const std::vector<VolumeHome> homes = ledger_.homes;
    if (i >= 27) ledger_ = ledger_from_holds(docker_);
    EXPECT_EQ(pass().warnings.contains(warning_code::kVolumeSplit), chosen.contains(0) && chosen.contains(1));
    for (const Service& service : docker_.services) EXPECT_FALSE(held_spec(docker_, ledger_, service)) << service.name;
    EXPECT_EQ(ledger_.homes, homes) << "an older agent can lead again";
  }
}

TEST_F(Ledger, AMoveByAnOlderLeaderIsTakenOver) {
  add_old_service("db", {"a"});
  pass();
  ledger_.homes.at(0).instances = {docker_.tasks.at(0).node_id = "b"};
  book_.obsolete["a"] = {"data"};
  pass();
  EXPECT_THAT(allowed_nodes(), ElementsAre("b"));
  EXPECT_THAT(ledger_.guarded(), ElementsAre(Key("b")));
}

TEST_F(Ledger, ASplitLastsUntilTheOperatorDeletesACopy) {
  add_old_service("cron", {"a"});
  add_old_service("web", {"b"});
  pass();
  DataJob job{"1", {.kind = DataJobKind::kDelete, .app = "shop", .volume = "data"}};
  EXPECT_FALSE(plan_deletion(view(), job.request).ok());
  job.request.kind = DataJobKind::kErase;
  job.request.instances = {"a"};
  job.steps = plan_deletion(view(), job.request).value();
  job.next = job.steps.size() - 1;
  docker_.tasks.clear();
  ledger_ = ledger_after_step(view(), job);
  ledger_.homes = homes_of(ledger_);
  EXPECT_THAT(pass().warnings, IsEmpty());
  EXPECT_THAT(allowed_nodes(), ElementsAre("b"));
}

TEST_F(Ledger, AnOldBackupReturnsToItsCopiesOrTheOperatorChooses) {
  add_old_service("cron", {"b"});
  add_old_service("web", {"a"});
  pass();
  RestoreTarget target{"shop", users(), volume_reports(view())};
  const AppBackup backup = add_old_backup({"a", "b"});
  const std::vector<RestoredCopy> copies = match_copies(backup, target).value();
  ASSERT_EQ(copies.size(), 2);
  for (const RestoredCopy& each : copies)
    EXPECT_EQ(each.snapshot, "of " + std::ranges::find(ledger_.copies, each.id, &VolumeCopy::id)->place.name);
  EXPECT_FALSE(match_copies(add_old_backup({"x", "y"}), target).ok());
  target.volumes.clear();
  EXPECT_FALSE(match_copies(backup, target).ok());
  target.node = "b";
  EXPECT_THAT(match_copies(backup, target).value(), ElementsAre(testing::Field(&RestoredCopy::snapshot, "of b")));
}

TEST_F(Ledger, ANewNodeGetsNoReplicaWhoseCopyIsElsewhere) {
  add_old_service("db", {"a", "b"});
  pass();
  add_node("d");
  EXPECT_THAT(allowed_nodes(), ElementsAre("a", "b"));
}

// web has two replicas, and a copy of shop_v and of shop_w on each of the nodes a and b.
class FirstCopiesApart : public Ledger {
 protected:
  FirstCopiesApart() {
    for (const auto& [volume, first] : std::map<std::string, std::string>{{"shop_v", "a"}, {"shop_w", "b"}}) {
      for (const std::string node : {"a", "b"}) {
        VolumeCopy& copy = adopt_copy(ledger_, "shop", volume, Place(node));
        copy.number = node == first ? 1 : 2;
        copy.services["web"] = 2;
      }
    }
    Json spec{{"Name", "shop_web"}, {"Labels", {{kStackLabel, "shop"}, {kDeployLabel, "d"}}}};
    spec["Mode"]["Replicated"]["Replicas"] = 2;
    for (const std::string volume : {"shop_v", "shop_w"})
      spec["TaskTemplate"]["ContainerSpec"]["Mounts"].push_back(
          {{"Type", "volume"}, {"Source", volume}, {"Target", "/" + volume}});
    web_ = parse_service_spec(spec);
  }
  Service web_;
};

TEST_F(FirstCopiesApart, ADeployThatNeedsBothIsRefused) {
  for (const char* services : {R"({"web": {"volumes": ["v:/v", "w:/w"]}})",
                               R"({"web": {"volumes": ["v:/v", "w:/w"], "deploy": {"replicas": 2}}})"}) {
    const Result<VolumeLedger, RolloutRefusal> placed = deploy(services);
    ASSERT_FALSE(placed.ok()) << services;
    EXPECT_THAT(placed.error().why, testing::HasSubstr("shop_v on a and shop_w on b must be on one node"));
  }
  EXPECT_TRUE(deploy(R"({"web": {"volumes": ["v:/v"]}})").ok());
}

TEST_F(FirstCopiesApart, NeitherARunNorTheOnlyReplicaGetsAFurtherCopy) {
  docker_.services = {web_};
  EXPECT_THAT(allowed_nodes(), ElementsAre("a", "b")) << "together, the replicas have both first copies";
  EXPECT_FALSE(run_constraints(docker_, ledger_, web_).ok());
  docker_.services[0].replicas = 1;
  EXPECT_THAT(allowed_nodes(), IsEmpty());
}

TEST_F(FirstCopiesApart, ARunWaitsForTheRestoreOfAFirstCopy) {
  docker_.services = {web_};
  std::erase_if(ledger_.copies, [](const VolumeCopy& copy) { return copy.name == "shop_w" && copy.number == 2; });
  ledger_.copies.at(0).state = CopyState::kLost;
  EXPECT_FALSE(run_constraints(docker_, ledger_, web_).ok());
  EXPECT_THAT(allowed_nodes(), ElementsAre("b")) << "the further replica goes on";
}

TEST_F(Ledger, APlaceIsOutOfReachForGoodOnlyOnceItsInstanceIsGone) {
  static_assert(!std::is_convertible_v<Place, std::string> && !std::is_convertible_v<std::string, Place>);
  docker_.nodes[1].state = SwarmNode::State::kDown;
  gone_ = {"c"};
  EXPECT_EQ(view().reach(Place("a")).kind, Reach::kOneNode);
  EXPECT_EQ(view().reach(Place("b")).kind, Reach::kNoneForNow);
  EXPECT_EQ(view().reach(Place("c")).kind, Reach::kNoneForGood) << "although Docker still lists its node";
  EXPECT_EQ(view().reach(Place("d")).kind, Reach::kNoneForNow) << "it may have yet to join a new swarm";
  add_node("b");
  EXPECT_EQ(view().reach(Place("b")).node, &docker_.nodes.back()) << "it has joined again";
}

TEST_F(Ledger, ATaskWaitsForAFolderOutsideTheDataDiskUntilItsNodeIsTerminated) {
  add_old_service("db", {"a"}, "/srv");
  docker_.nodes[0].state = SwarmNode::State::kDown;
  pass();
  EXPECT_THAT(allowed_nodes(), ElementsAre("a"));
  gone_ = {"a"};
  EXPECT_NE(pass().volume_loss, "");
  EXPECT_THAT(allowed_nodes(), ElementsAre("b"));
  records_["shop"].request = "r2";
  EXPECT_EQ(pass().volume_loss, "");
}

class LostWithoutBackup : public Ledger, public testing::WithParamInterface<std::string> {
 protected:
  LostWithoutBackup() {
    add_old_service("db", {"a"}, name_);
    pass();
    docker_.nodes[0].state = SwarmNode::State::kDown;
    gone_ = {"a"};
  }
  std::string name_ = GetParam();
};
INSTANTIATE_TEST_SUITE_P(Ledger, LostWithoutBackup, testing::Values("data", "/opt/data/db"));

TEST_P(LostWithoutBackup, ItsTasksWaitUntilTheOperatorCreatesIt) {
  EXPECT_EQ(pass().commands[warning_code::kVolumeLost], "terrace apps volumes create shop " + name_);
  records_["shop"].request = "r2";
  EXPECT_THAT(pass().warnings[warning_code::kVolumeLost], testing::HasSubstr("node a, and has no backup"));
  EXPECT_THAT(allowed_nodes(), ElementsAre("a"));
  EXPECT_FALSE(run_constraints(docker_, ledger_, docker_.services[0]).ok());
  ledger_ = place_rollout(view(), ledger_, {"shop", users(), {name_}, true}, {}).value();
  EXPECT_THAT(allowed_nodes(), ElementsAre("b"));
}

TEST_P(LostWithoutBackup, NeitherARemovalNorANewNameEndsTheWait) {
  PlacementRequest request{"shop", users(), {}, true};
  docker_.services.clear();
  records_.clear();
  pass();
  EXPECT_THAT(place_rollout(view(), ledger_, request, {}).error().missing_volumes, ElementsAre(name_));
  request.users[0].volumes = {request.users[0].mounts["/data"] = "other"};
  EXPECT_THAT(place_rollout(view(), ledger_, request, {}).error().missing_volumes, ElementsAre("other"));
}

TEST_P(LostWithoutBackup, ACopyThatNoTaskHasHadIsReplaced) {
  ledger_.copies.at(0).is_empty = true;
  docker_.tasks.clear();
  EXPECT_THAT(pass().warnings, IsEmpty());
  EXPECT_THAT(allowed_nodes(), ElementsAre("b"));
}

TEST_P(LostWithoutBackup, ATaskCountsAfterItsNodeHasLeftTheSwarm) {
  ledger_.copies.at(0).is_empty = true;
  docker_.nodes.erase(docker_.nodes.begin());
  EXPECT_THAT(pass().warnings[warning_code::kVolumeLost], testing::HasSubstr("node a, and has no backup"));
}

TEST_P(LostWithoutBackup, AnotherVolumeOfItsServiceIsRestoredFirst) {
  Json spec = docker_.services[0].spec;
  spec["TaskTemplate"]["ContainerSpec"]["Mounts"][1] = {{"Type", "volume"}, {"Source", "saved"}, {"Target", "/s"}};
  docker_.services = {parse_service_spec(spec)};
  ledger_.copies.push_back({"shop", "saved", Place("a"), CopyState::kInUse, copy_id("saved", "a"), 1, "", {{"db", 1}}});
  ledger_.homes = homes_of(ledger_);
  add_old_backup({"a"});
  backups_["shop"][0].parts[0].volumes = {"saved"};
  pass();
  DataJob job{"1", {.kind = DataJobKind::kRestore, .app = "shop", .source = backups_["shop"][0], .skips_backup = true}};
  job.steps = plan_restore(view(), job.request).value();
  job.next = std::ranges::find(job.steps, DataStep::kSwitch, &DataStep::kind) - job.steps.begin();
  ledger_ = ledger_after_step(view(), job);
  ledger_.homes = homes_of(ledger_);
  EXPECT_EQ(pass().commands[warning_code::kVolumeLost], "terrace apps volumes create shop " + name_);
  EXPECT_THAT(allowed_nodes(), IsEmpty());
  ledger_ = place_rollout(view(), ledger_, {"shop", users(), {name_}, true}, {}).value();
  EXPECT_THAT(allowed_nodes(), ElementsAre(copies_of(ledger_, "shop", "saved").at(0)->place.name));
}

TEST_F(Ledger, AnotherApplicationDoesNotCreateALostVolume) {
  add_old_service("db", {"a"});
  pass();
  gone_ = {"a"};
  pass();
  PlacementRequest request{"blog", users(), {}, true};
  request.users[0].app = "blog";
  EXPECT_THAT(place_rollout(view(), ledger_, request, {}).error().missing_volumes, ElementsAre("data"));
}

TEST_F(Ledger, AFurtherCopyDoesNotBecomeTheFirstUnasked) {
  add_old_service("db", {"a", "b"});
  pass();
  gone_ = {"a"};
  docker_.services[0].replicas = 1;
  docker_.tasks.clear();
  EXPECT_THAT(pass().warnings, ElementsAre(Key(warning_code::kVolumeLost)));
  EXPECT_THAT(allowed_nodes(), ElementsAre("a"));
}

TEST_F(Ledger, AVolumeThatVanishesFromItsNodeIsNoticed) {
  add_old_service("db", {"a"});
  reports_["a"].inventory = VolumeInventory{{"data", {"first"}}};
  EXPECT_EQ(pass().volume_loss, "");
  const std::vector<SwarmTask> tasks = std::exchange(docker_.tasks, {});
  reports_["a"].inventory.reset();
  EXPECT_THAT(pass().warnings, IsEmpty()) << "the node can't tell";
  reports_["a"].inventory.emplace();
  EXPECT_THAT(pass().warnings, ElementsAre(Key(warning_code::kVolumeLost)));
  EXPECT_THAT(allowed_nodes(), IsEmpty());
  EXPECT_THAT(ledger_.guarded(), ElementsAre(Key("a"))) << "the report may be forged";
  reports_["a"].inventory = VolumeInventory{{"data", {"first"}}};
  EXPECT_THAT(pass().warnings, IsEmpty());
  docker_.tasks = tasks;
  reports_["a"].inventory = VolumeInventory{{"data", {"second"}}};
  EXPECT_NE(pass().volume_loss, "");
}

TEST_F(Ledger, EveryVolumeWithFilesGuardsItsNode) {
  VolumeInventory inventory;
  for (int i = 0; i < 300; ++i) inventory["v" + std::to_string(i)] = {"identity", "", i % 3 == 0};
  reports_["b"] = parse_worker_report(to_text(WorkerReport{.exits = {}, .unserved = {}, .inventory = inventory}));
  pass();
  EXPECT_EQ(ledger_.guarded()["b"].size(), 200);
}

TEST_F(Ledger, AGroupNeedsRoomForAllItsServices) {
  const char* group = R"({
    "web": {"volumes": ["v:/v"], "deploy": {"resources": {"reservations": {"memory": "2g"}}}},
    "cron": {"volumes": ["v:/v:ro"], "deploy": {"resources": {"reservations": {"memory": "1g"}}}}})";
  docker_.services.push_back({.id = "other", .task = {.reserved = {0, 2 * kGiB}}});
  docker_.tasks.push_back({.service_id = "other", .node_id = "a", .desired = TaskState::kRunning});
  reports_["b"].node = NodeLoad{{}, {{"docker", {kGiB, kGiB}}}};
  EXPECT_THAT(deploy(group).value().copies, ElementsAre(testing::Field(&VolumeCopy::place, Place("c"))));
  docker_.nodes[2].state = SwarmNode::State::kDown;
  EXPECT_TRUE(deploy(group).error().is_retryable);
  docker_.nodes.pop_back();
  EXPECT_FALSE(deploy(group).error().is_retryable);
  EXPECT_TRUE(deploy(group, {.is_joining = true}).error().is_retryable);
  EXPECT_TRUE(deploy(group, {.can_grow = true}).error().needs_worker);
  docker_.nodes[0].size.memory = 2 * kGiB;
  EXPECT_FALSE(deploy(group, {.can_grow = true}).error().is_retryable) << "no new worker would be large enough";
}

TEST_F(Ledger, AnExternalVolumeIsCreatedOnlyOnRequest) {
  const Json document = Json::parse(
      R"({"services": {"db": {"volumes": ["v:/v"]}}, "volumes": {"v": {"external": true, "name": "old"}}})");
  AppRecord record;
  record.phase = AppPhase::kDeploying;
  record.is_requested = true;
  record.request = "r2";
  PlacementRequest request = placement_request("shop", {document}, {}, record);
  EXPECT_THAT(place_rollout(view(), ledger_, request, {}).error().missing_volumes, ElementsAre("old"));
  request.empty_volumes = {"old"};
  EXPECT_TRUE(place_rollout(view(), ledger_, request, {}).ok());
  request.empty_volumes.clear();
  reports_["b"].inventory = VolumeInventory{{"old", {"identity"}}};
  pass();
  EXPECT_THAT(place_rollout(view(), ledger_, request, {}).value().copies,
              ElementsAre(testing::Field(&VolumeCopy::place, Place("b"))));
}

TEST_F(Ledger, ANewVolumeIsNoticedHoweverItsPathIsWritten) {
  add_old_service("db", {"a"});
  pass();
  const auto deploys = [&](const std::string& path) {
    return deploy((R"({"db": {"volumes": ["new:)" + path + R"("]}})").c_str()).ok();
  };
  for (const char* path : {"/data", "/data/", "//data/.", "/a/../data", "/data/db"})
    EXPECT_FALSE(deploys(path)) << path;
  EXPECT_TRUE(deploys("/database"));
}

TEST_F(Ledger, AVolumeThatStopsBeingDisposableKeepsACopy) {
  add_old_service("db", {"b"}, "shop_v");
  docker_.services[0].task.mounts[0].holds_data = false;
  ledger_ = {};
  const auto place = [&] { return deploy(R"({"db": {"volumes": ["v:/data"]}})").value().copies.at(0).place.name; };
  EXPECT_EQ(place(), "b");
  reports_["c"].inventory = VolumeInventory{{"shop_v", {"identity"}}};
  EXPECT_EQ(place(), "c");
}

TEST_F(Ledger, AVolumeThatStartsAnewNeedsItsMigrations) {
  ledger_ = deploy(R"({"db": {"volumes": ["v:/data"]}})").value();
  records_["shop"].target.version = "v2";
  const auto is_undone = [&](const char* version, int64_t started) {
    RunBook book;
    book.runs.push_back({.app = "shop",
                         .id = "m1",
                         .service = "m",
                         .kind = RunKind::kMigration,
                         .version = version,
                         .started = started});
    return without_outdated_migrations(book, ledger_, records_).runs[0].is_undone;
  };
  EXPECT_TRUE(is_undone("v2", now_ - 1));
  EXPECT_FALSE(is_undone("v2", now_));
  EXPECT_FALSE(is_undone("v1", now_ - 1)) << "the volume came with a later version";
}

TEST_F(Ledger, TheDataThatARestoreReplacedIsTheLastChoice) {
  add_old_service("db", {"a"});
  add_old_backup({"a"});
  pass();
  add_old_backup({"a"});
  std::vector<AppBackup>& backups = backups_["shop"];
  backups[1].kind = BackupKind::kBeforeRestore;
  backups[1].id = "damaged";
  gone_ = {"a"};
  docker_.nodes[0].state = SwarmNode::State::kDown;
  EXPECT_EQ(pass().commands[warning_code::kVolumeLost], "terrace apps restore shop -lost");
  backups.erase(backups.begin());
  EXPECT_EQ(pass().commands[warning_code::kVolumeLost], "terrace apps restore shop damaged -lost");
  backups[0].replaced = {{"shop_other"}};
  EXPECT_EQ(pass().commands[warning_code::kVolumeLost], "terrace apps restore shop damaged -lost");
}

TEST_F(Ledger, AReaderFollowsAFolderAndNoServiceLeavesOneUnasked) {
  add_old_service("db", {"b"}, "/srv");
  pass();
  const VolumeLedger ledger =
      deploy(R"({"db": {"volumes": ["/srv:/data"]}, "a": {"volumes": ["/srv:/a:ro"]}})").value();
  EXPECT_THAT(ledger.copies.at(0).services, ElementsAre(Key("a"), Key("db")));
  const char* elsewhere =
      R"({"db": {"volumes": ["/srv:/data"], "deploy": {"placement": {"constraints": ["node.id == c"]}}}})";
  EXPECT_THAT(deploy(elsewhere).error().missing_volumes, ElementsAre("/srv"));
}

TEST_F(Ledger, FilesInAnImagesVolumeAreAWarningAndAreNotReplacedUnasked) {
  add_old_service("db", {"a"});
  reports_["a"].image_volumes["shop_db"] = {"/data/db"};
  EXPECT_THAT(pass().warnings, ElementsAre(Key(warning_code::kImageVolume)));
  EXPECT_THAT(deploy(R"({"db": {"volumes": ["new:/data/db"]}})").error().missing_volumes, ElementsAre("shop_new"));
}

TEST(Inventory, AnIdentityLastsAsLongAsItsVolume) {
  std::string root = testing::TempDir() + "volumes-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  SystemFileSystem files;
  SeededRandom random(1);
  Volume volume{.name = "data", .folder = root + "/data/_data"};
  const auto take = [&] {
    std::filesystem::create_directories(volume.folder);
    return take_inventory(files, random, {volume}).at("data");
  };
  const NodeVolume first = take();
  EXPECT_TRUE(first.is_empty);
  std::ofstream(volume.folder + "/a") << "a";
  EXPECT_EQ(take(), (NodeVolume{first.identity, "", false}));
  std::filesystem::remove_all(root + "/data");
  EXPECT_NE(take().identity, first.identity);

  volume.is_anonymous = true;
  const Json containers = Json::parse(R"([{"Mounts": [{"Name": "data", "Destination": "/data"}]}])");
  std::filesystem::create_directory(volume.folder + "/mounted");
  EXPECT_THAT(filled_image_volumes(files, {volume}, containers), IsEmpty());
  std::ofstream(volume.folder + "/mounted/a") << "a";
  EXPECT_THAT(filled_image_volumes(files, {volume}, containers)[""], ElementsAre("/data"));
  std::filesystem::remove_all(root);
}

}  // namespace terrace::node::volume_ledger_test
