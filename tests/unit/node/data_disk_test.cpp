// A worker obeys orders for its data disk. The program data-disk and Docker are models.
#include "node/worker/data_disk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "docker/labels.h"
#include "node/apps/tasks/worker_report.h"
#include "node/boot/disks.h"
#include "support/memory_file_system.h"

namespace terrace::node {
namespace data_disk_test {

using Json = nlohmann::json;
using Phase = DataDisk::Phase;
using testing::ElementsAre;
using testing::IsEmpty;

struct DiskNode final : Network, Processes {
  DiskNode() { restart(); }
  ~DiskNode() override { loop.drop_tasks(); }

  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    const std::vector<std::string>& words = command.arguments;
    if (words.front() != "data-disk") {
      done.push_back("pull " + words.back());
      co_return ExitStatus{1};
    }
    if (words[1] == "show" && !mounted.empty()) output(mounted + " btrfs yes\n");
    if (words[1] == "show" && !has_serial) co_return ExitStatus{1};
    if (words[1] == "grow") ++growths;
    if (words[1] == "release") {
      done.push_back("release after " + files.text(std::string("/") + kDiskOrderFile));
      has_docker = false;
      if (is_busy) co_return ExitStatus{1};
      mounted.clear();
      output("/dev/nvme2n1\n");
    }
    if (words[1] != "mount") co_return ExitStatus();
    if (!attached.contains(words[2])) co_return ExitStatus{3};
    if (words[2] == "vol-blank") {
      output("It is blank.\n");
      co_return ExitStatus{1};
    }
    if (!has_docker) done.push_back("mount " + words[2]);
    mounted = words[2];
    has_docker = true;
    co_return ExitStatus();
  }
  Task<HttpResult> send(HttpRequest request) override {
    if (!has_docker) co_return Failure{NetworkError{"stopped"}};
    if (request.on_body) request.on_body(containers.dump());
    co_return HttpResponse{200, {}, ""};
  }

  // `place` is a slot, or the node's ID for a global service.
  void add_task(const std::string& place) {
    containers.push_back({{"Labels",
                           {{kTaskIdLabel, "t"},
                            {"com.docker.swarm.node.id", "node"},
                            {"com.docker.swarm.task.name", "shop_db." + place + ".t"}}}});
  }
  void restart() {
    loop.drop_tasks();
    disk.emplace(
        DataDisk::Parts{loop,
                        files,
                        *this,
                        docker,
                        log,
                        "/",
                        {"data-disk"},
                        [this] { return has_proxy; },
                        [] {},
                        [this](const std::string&) { return is_held ? Status<>(Failure{"busy"}) : Status<>(); }});
    loop.spawn(disk->run());
    wait(1);
  }
  Task<void> sleep(int seconds) { co_await loop.sleep(std::chrono::seconds(seconds)); }
  void wait(int seconds) { loop.run(sleep(seconds)); }
  void order(uint64_t number, const std::string& volume, std::set<std::string> images = {}) {
    disk->obey(DiskOrder{number, volume, std::move(images)});
    wait(1);
  }
  DiskAnswer answer() const { return disk->answer().value(); }

  std::set<std::string> attached = {"vol-own"};
  std::string mounted = "vol-own";
  bool has_serial = true;
  bool has_docker = true;
  bool has_proxy = false;
  bool is_busy = false;  // the unmount fails
  bool is_held = false;  // by another mount namespace
  int growths = 0;
  Json containers = Json::array();
  std::vector<std::string> done;

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  NoLog log;
  test::MemoryFileSystem files;
  DockerEngine docker{*this, *this, "socket"};
  std::optional<DataDisk> disk;
};

TEST(DataDisk, WithoutAnOrderItOnlyAnswersAndGrows) {
  DiskNode node;
  node.wait(30);
  EXPECT_EQ(node.answer(), (DiskAnswer{"vol-own", true, true}));
  EXPECT_EQ(node.disk->volumes().id, "vol-own");
  EXPECT_GT(node.growths, 1);
  node.mounted.clear();
  node.wait(30);
  EXPECT_EQ(node.answer(), DiskAnswer());
  EXPECT_FALSE(node.disk->is_changing() || node.disk->holds_docker());
  node.has_serial = false;
  node.wait(30);
  EXPECT_EQ(node.disk->answer(), std::nullopt);
  EXPECT_THAT(node.done, IsEmpty());
}

TEST(DataDisk, ANodeWithOnlyGlobalTasksChangesItsDiskAtOnce) {
  DiskNode node;
  node.add_task("node");
  const VolumesDisk before = node.disk->volumes();
  node.order(1, "vol-new", {"postgres"});
  EXPECT_EQ(node.answer(), (DiskAnswer{"", false, false, 1, true}));
  EXPECT_TRUE(node.disk->holds_docker() && node.disk->is_changing() && node.disk->volumes().is_away);
  node.attached.insert("vol-new");
  node.wait(2);
  EXPECT_EQ(node.answer(), (DiskAnswer{"vol-new", true, true, 1, true}));
  EXPECT_EQ(node.disk->phase(), Phase::kInUse);
  EXPECT_EQ(node.disk->volumes().id, "vol-new");
  EXPECT_THAT(node.done, ElementsAre("pull postgres", "release after 1 vol-new\n", "mount vol-new"));
  node.order(2, "vol-own");
  node.wait(1);
  EXPECT_EQ(node.disk->volumes().id, "vol-own");
  EXPECT_NE(node.disk->volumes(), before);
}

TEST(DataDisk, TheProxyLeavesFirstAndThenTheTasks) {
  for (const bool do_tasks_stop : {true, false}) {
    DiskNode node;
    node.add_task("1");
    node.has_proxy = true;
    node.order(1, "");
    EXPECT_EQ(node.disk->phase(), Phase::kWithdrawing);
    node.has_proxy = false;
    node.wait(60);
    EXPECT_EQ(node.disk->phase(), Phase::kDraining);
    EXPECT_EQ(node.answer(), (DiskAnswer{"vol-own", true, true, 1, false}));
    if (do_tasks_stop) node.containers = Json::array();
    node.wait(2);
    EXPECT_TRUE(node.has_docker) << "it has yet to report the end of the tasks";
    node.wait(do_tasks_stop ? 2 : 185);
    EXPECT_TRUE(node.answer().is_released);
  }
}

TEST(DataDisk, TheProxyOfANodeWithoutTasksLeavesFirst) {
  for (const char* volume : {"vol-new", ""}) {
    for (const bool does_proxy_stop : {true, false}) {
      DiskNode node;
      node.has_proxy = true;
      node.order(1, volume);
      node.wait(15);
      EXPECT_EQ(node.disk->phase(), Phase::kWithdrawing);
      EXPECT_TRUE(node.has_docker);
      node.has_proxy = !does_proxy_stop;
      node.wait(does_proxy_stop ? 1 : 15);
      EXPECT_TRUE(node.answer().is_released);
    }
  }
}

TEST(DataDisk, AnOrderForTheMountedDiskDisturbsNothingAndEndsADrain) {
  DiskNode node;
  node.add_task("1");
  node.order(1, "vol-own", {"postgres"});
  EXPECT_TRUE(node.answer().is_released);
  EXPECT_EQ(node.disk->phase(), Phase::kInUse);
  node.order(2, "");
  EXPECT_EQ(node.disk->phase(), Phase::kDraining);
  node.order(3, "vol-own");
  EXPECT_EQ(node.disk->phase(), Phase::kInUse);
  EXPECT_THAT(node.done, IsEmpty());
}

TEST(DataDisk, OnlyAnUnusedDeviceIsReleasedAlsoAfterARestart) {
  DiskNode node;
  node.is_held = true;
  node.attached.insert("vol-new");
  node.order(1, "vol-new");
  EXPECT_EQ(node.answer(), (DiskAnswer{"", false, false, 1, false}));
  node.restart();
  EXPECT_EQ(node.answer(), (DiskAnswer{"", false, false, 1, false}));
  node.is_held = false;
  node.wait(11);
  EXPECT_EQ(node.answer(), (DiskAnswer{"vol-new", true, true, 1, true}));
}

TEST(DataDisk, DockerStartsAgainIfAFailedReleaseIsCalledOff) {
  DiskNode node;
  node.is_busy = true;
  node.order(1, "");
  node.wait(3);
  EXPECT_FALSE(node.answer().is_released || node.has_docker);
  node.order(2, "vol-own");
  EXPECT_TRUE(node.answer().is_released && node.has_docker);
  EXPECT_EQ(node.disk->phase(), Phase::kInUse);
}

TEST(DataDisk, ObeysOnlyAStoredAndNewerOrder) {
  DiskNode node;
  node.files.fill_disk("disk-order");
  node.order(5, "");
  EXPECT_EQ(node.answer(), (DiskAnswer{"vol-own", true, true}));
  node.files.free_disk();
  node.order(5, "");
  node.wait(3);
  node.restart();
  node.order(4, "vol-own");
  EXPECT_EQ(node.answer(), (DiskAnswer{"", false, false, 5, true}));
}

TEST(DataDisk, AVolumeThatCannotBeMountedIsAnErrorUntilTheNextOrder) {
  DiskNode node;
  node.attached.insert("vol-blank");
  node.order(1, "vol-blank");
  node.wait(2);
  EXPECT_EQ(node.answer().error, "It is blank.");
  node.order(2, "vol-own");
  EXPECT_EQ(node.answer(), (DiskAnswer{"vol-own", true, true, 2, true}));
}

TEST(DataDisk, AMissingDiskIsAProblemAgainAfterFifteenMinutes) {
  DiskNode node;
  node.files.put("/node/etc/systemd/system/opt-data.mount", "[Mount]");
  NodeDisks disks(node.files, "/node");
  node.order(1, "");
  node.wait(890);
  disks.refresh(node.disk->is_changing());
  EXPECT_THAT(disks.problems(), IsEmpty());
  node.wait(10);
  disks.refresh(node.disk->is_changing());
  EXPECT_THAT(disks.problems(), ElementsAre(testing::Field(&NodeProblem::code, problem_code::kDiskUnusable)));
  EXPECT_TRUE(node.disk->holds_docker());
}

TEST(DataDisk, TheReportNamesIt) {
  WorkerReport report;
  report.disk = "vol-0abc";
  EXPECT_EQ(parse_worker_report(to_text(report)), report);
}

}  // namespace data_disk_test
}  // namespace terrace::node
