// One node against the imitated updaters: what it refuses and discards, and its limits.
#include "node/boot/system_updates.h"

#include <gtest/gtest.h>

#include "node/runtime/journal.h"
#include "support/imitated_updaters.h"

namespace terrace::node::system_updates_test {

using namespace std::chrono_literals;

// The parameter says whether the system is Flatcar. The node always has its turn.
class SystemUpdatesTest : public testing::TestWithParam<bool> {
 public:
  SystemUpdatesTest() {
    fedora.ask = [this](test::ImitatedFedora::Answer waiting) {
      updates->note_request();
      answer = std::move(waiting);
    };
    boot();
  }
  void boot() {
    machine.boot();
    start_agent();
  }
  void start_agent() { updates.emplace(clock, machine.files, machine, log, "/"); }
  void live(Duration length, Duration step = 30s) {
    for (const Duration end = clock.monotonic() + length; clock.monotonic() < end; clock.advance(step)) {
      if (machine.is_shutting_down) boot();
      machine.tick();
      loop.run(updates->refresh());
      loop.run(updates->review(is_held, failed));
      const bool has_turn = !is_held && updates->wants_reboot() && (answer || !updates->waits_for_zincati());
      const bool is_granted = has_turn && loop.run(updates->reboot()).ok() && updates->waits_for_zincati();
      if (answer) std::exchange(answer, nullptr)(is_granted);
    }
  }

  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  Journal log{clock, "test", LogLevel::kError};
  SeededRandom random{1};
  test::ImitatedFlatcar flatcar{clock, random, "1.0"};
  test::ImitatedFedora fedora{clock, random, "1.0"};
  test::ImitatedSystem& machine = GetParam() ? static_cast<test::ImitatedSystem&>(flatcar) : fedora;
  std::optional<SystemUpdates> updates;
  test::ImitatedFedora::Answer answer;
  bool is_held = false;
  std::set<std::string> failed;
};
INSTANTIATE_TEST_SUITE_P(Both, SystemUpdatesTest, testing::Bool());

TEST_P(SystemUpdatesTest, ReadsTheReleasesAndUpdates) {
  for (const char* release : {"2.0", "3.0"}) {  // from the second on, rpm-ostree has three deployments
    machine.channel = release;
    is_held = true;
    live(1h);
    EXPECT_EQ(updates->versions().update, release);
    is_held = false;
    live(1h);
    EXPECT_EQ(updates->versions(), (NodeVersions{GetParam() ? "flatcar" : "fedora-coreos", release}));
  }
}

TEST_P(SystemUpdatesTest, SkipsAListedOrFailedReleaseAndFetchesItRarely) {
  failed = {"2.0"};
  for (const char* release : {"2.0", GetParam() ? "4757.2.1" : "42.20250410.3.1"}) {
    machine.channel = release;
    machine.downloads = 0;
    live(13h);
    EXPECT_NE(updates->refusal().find(release), std::string::npos);
    EXPECT_LE(machine.downloads, 4);
    machine.files.put("/run/reboot-required", "");
    live(30min);
    EXPECT_EQ(machine.running, "1.0");
  }
  EXPECT_EQ(machine.boots, 3) << "an operator can still reboot";
  machine.channel = "5000.0";
  live(7h);
  EXPECT_EQ(machine.running, "5000.0");
  EXPECT_EQ(updates->refusal() + updates->problem(), "");
}

TEST_P(SystemUpdatesTest, AHeldReleaseStaysOutAndIsFetchedAnew) {
  is_held = true;
  machine.channel = "2.0";
  live(1h);
  boot();
  live(1h);
  machine.channel = "3.0";
  start_agent();
  is_held = false;
  live(20min);
  EXPECT_EQ(machine.running, "3.0");
  EXPECT_EQ(machine.boots, 3);
}

TEST_P(SystemUpdatesTest, APinKeepsAStagedReleaseOutEvenOfAnOperatorsReboot) {
  is_held = true;
  machine.channel = "2.0";
  live(1h);
  machine.pin("1.0");
  is_held = false;
  live(25h, 1min);
  EXPECT_EQ(updates->problem(), "");
  machine.files.put("/run/reboot-required", "");
  live(10min);
  EXPECT_EQ(machine.running, "1.0");
  EXPECT_EQ(machine.boots, 2);
}

TEST_P(SystemUpdatesTest, StopsTryingAReleaseThatDoesNotTakeAndTakesTheNext) {
  machine.channel = machine.unfinalizable = "2.0";
  live(2h);
  for (int look = 0; look < 80; ++look) {
    live(5min);
    ASSERT_NE(updates->problem(), "") << "also between a discard and the next download";
  }
  EXPECT_EQ(GetParam() ? machine.boots - 1 : fedora.finalizations, GetParam() ? 2 : 3);
  machine.channel = "3.0";
  live(7h);
  EXPECT_EQ(machine.running, "3.0");
  EXPECT_EQ(updates->problem(), "");
}

TEST_P(SystemUpdatesTest, ReadsTheAttemptsOfAnOlderAgent) {
  machine.files.put("/var/lib/terrace/update-attempts.json", R"({"release":"1.0","update":"2.0","boots":["a","b"]})");
  machine.channel = "2.0";
  live(1h);
  EXPECT_EQ(machine.boots, 1);
  (void)machine.files.remove("/var/lib/terrace/update-attempts.json");
  live(10min);
  EXPECT_EQ(machine.running, "2.0");
}

TEST_P(SystemUpdatesTest, ALoginIsNoFailedAttempt) {
  fedora.has_session = true;
  machine.channel = "2.0";
  live(1h, 10s);
  EXPECT_EQ(machine.running, "2.0");
}

TEST_P(SystemUpdatesTest, ARebootThatFailsIsGivenUp) {
  machine.failing = "systemctl reboot";
  machine.files.put("/run/reboot-required", "");
  live(1h);
  EXPECT_NE(updates->problem(), "");
  EXPECT_FALSE(updates->wants_reboot());
}

TEST_P(SystemUpdatesTest, ADiscardThatFailsIsAProblem) {
  failed = {machine.channel = "2.0"};
  machine.failing = GetParam() ? "update_engine_client -reset" : "rpm-ostree cleanup";
  live(5h);
  EXPECT_NE(updates->problem(), "");
  EXPECT_EQ(machine.failed_commands, 3);
  EXPECT_EQ(machine.boots, 1);
}

TEST_P(SystemUpdatesTest, DownloadsThatAlwaysFailAreAProblem) {
  machine.channel = "2.0";
  machine.fails_downloads = true;
  live(23h);
  EXPECT_EQ(updates->problem(), "");
  live(3h);
  EXPECT_NE(updates->problem(), "");
  machine.fails_downloads = false;
  live(2h);
  EXPECT_EQ(updates->problem(), "");
}

TEST_P(SystemUpdatesTest, NoCutAnswerLetsItReboot) {
  failed = {machine.channel = "2.10"};
  for (machine.cut_at = 0; machine.cut_at < (GetParam() ? 140U : 60000U); machine.cut_at += GetParam() ? 1 : 999) {
    live(GetParam() ? 30min : 15min, 1min);
    ASSERT_EQ(machine.boots, 1) << machine.cut_at;
    if (machine.cut_at == (GetParam() ? 5U : 4995U)) {
      EXPECT_NE(updates->problem(), "");
    }
  }
}

class UpdateEngineTest : public SystemUpdatesTest {};
INSTANTIATE_TEST_SUITE_P(Flatcar, UpdateEngineTest, testing::Values(true));

TEST_P(UpdateEngineTest, AnEngineThatRestartsAtAnyMomentGetsNoBadReleaseIn) {
  failed = {machine.channel = "2.0"};
  for (Duration moment = 0s; moment < 30s; moment += 1s) {
    boot();
    while (!flatcar.boots_passive) {
      live(flatcar.operation == "FINALIZING" ? 0s : 1s, 1s);
      clock.advance(5s);
      machine.tick();
    }
    live(moment, 1s);
    machine.restart_updater();
    live(5min, 5s);
    ASSERT_EQ(machine.running, "1.0");
  }
}

TEST_P(UpdateEngineTest, UpdatesBothPartitionsOfEachKindOfDisk) {
  int release = 10;
  for (const char* disk : {"/dev/nvme0n1", "/dev/nvme12n10", "/dev/xvda", "/dev/sdp", "/dev/vda"}) {
    flatcar.disk = disk;
    for (int partition = 0; partition < 2; ++partition) {
      machine.channel = std::to_string(++release);
      live(90min);
      ASSERT_EQ(machine.running, machine.channel) << disk;
    }
  }
  EXPECT_EQ(machine.failed_commands, 0);
}

TEST_P(UpdateEngineTest, AServerThatIsOutOfReachIsAProblem) {
  flatcar.reaches_server = false;
  live(25h, 1min);
  EXPECT_NE(updates->problem(), "");
}

}  // namespace terrace::node::system_updates_test
