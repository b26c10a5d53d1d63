// Units, by a systemctl of the test's that keeps what it is asked.
#include "node/runtime/supervisor.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

namespace terrace::node {
namespace {

class SystemdUnitTest : public testing::Test {
 protected:
  SystemdUnitTest() {
    std::string pattern = testing::TempDir() + "unit-XXXXXX";
    folder_ = mkdtemp(pattern.data());
    setenv("PATH", (folder_ + ":" + path_).c_str(), 1);
  }
  ~SystemdUnitTest() override {
    setenv("PATH", path_.c_str(), 1);
    std::filesystem::remove_all(folder_);
  }

  // `cases` are those of a shell's `case` over the command.
  void systemctl(const std::string& cases) {
    const std::string file = folder_ + "/systemctl";
    std::ofstream(file) << "#!/bin/sh\ncd " << folder_ << "\necho \"$@\" >> asked\ncase $1 in\n" << cases << "\nesac\n";
    std::filesystem::permissions(file, std::filesystem::perms::owner_all);
  }

  std::string asked() const {
    std::ostringstream text;
    text << std::ifstream(folder_ + "/asked").rdbuf();
    return text.str();
  }

  const std::string path_ = std::getenv("PATH");
  std::string folder_;
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SystemdUnit unit_{loop_, "a.service"};
};

TEST_F(SystemdUnitTest, IsStartedAskedAndStopped) {
  systemctl("start) touch on ;;\nstop) rm on ;;\nis-active) [ -e on ] || exit 3 ;;");
  EXPECT_FALSE(loop_.run(unit_.running()));
  EXPECT_TRUE(loop_.run(unit_.start()).ok());
  EXPECT_TRUE(loop_.run(unit_.running()));
  loop_.run(unit_.stop());
  EXPECT_FALSE(loop_.run(unit_.running()));
  EXPECT_EQ(asked(),
            "is-active --quiet a.service\nstart a.service\nis-active --quiet a.service\nstop a.service\n"
            "is-active --quiet a.service\n");
}

Task<void> make_after(Loop& loop, std::string file) {
  const Duration pause = std::chrono::milliseconds(1);
  co_await loop.sleep(pause);
  std::ofstream(file).close();
}

TEST_F(SystemdUnitTest, LetsTheRestOfTheProcessGoOnMeanwhile) {
  // systemctl answers when another task has done its part; one that is kept waiting never does.
  systemctl("*) for turn in $(seq 500); do [ -e go ] && rm go && exit 0; sleep 0.01; done; exit 1 ;;");
  loop_.spawn(make_after(loop_, folder_ + "/go"));
  EXPECT_TRUE(loop_.run(unit_.start()).ok());
  loop_.spawn(make_after(loop_, folder_ + "/go"));
  EXPECT_TRUE(loop_.run(unit_.running()));
}

TEST_F(SystemdUnitTest, IsForgivenThatItFailedTooOften) {
  systemctl("start) [ -e forgiven ] ;;\nreset-failed) touch forgiven ;;");
  EXPECT_TRUE(loop_.run(unit_.start()).ok());
  EXPECT_EQ(asked(), "start a.service\nreset-failed a.service\nstart a.service\n");
}

TEST_F(SystemdUnitTest, SaysThatItCannotBeStarted) {
  systemctl("start) exit 5 ;;\n*) exit 1 ;;");
  const Status<> started = loop_.run(unit_.start());
  ASSERT_FALSE(started.ok());
  EXPECT_EQ(started.error().message, "systemctl start a.service failed with status 5; see systemctl status a.service");
}

TEST_F(SystemdUnitTest, KnowsWhenItStartedAndHowItEnded) {
  const UnitState state = parse_unit_state(
      "ExecMainPID=41\nExecMainCode=2\nExecMainStatus=9\nActiveState=activating\n"
      "InactiveExitTimestamp=Thu 1970-01-01 00:01:00.000025 UTC\n");
  EXPECT_EQ(state.active, "activating");
  EXPECT_EQ(state.started, std::chrono::microseconds(60'000'025));
  EXPECT_EQ(state.exit, "signal 9");
  const UnitState never = parse_unit_state("ExecMainPID=0\nExecMainCode=0\nExecMainStatus=0\nInactiveExitTimestamp=\n");
  EXPECT_FALSE(never.started);
  EXPECT_EQ(never.exit + never.main_pid, "");
}

TEST(ExitReason, IsTheFatalMessageOrTheLastLines) {
  EXPECT_EQ(exit_reason("a\nb\n\nc\nd\n"), "b c d");
  EXPECT_EQ(exit_reason("a\npanic: no page\ngoroutine 1\nmain.go:1\nmain.go:2\n"), "panic: no page");
  EXPECT_EQ(exit_reason(R"({"level":"fatal","ts":"now","msg":"discovery failed","error":"address in use"})"),
            "discovery failed: address in use");
}

TEST_F(SystemdUnitTest, NeedsSystemctl) {
  setenv("PATH", folder_.c_str(), 1);
  const Status<> started = loop_.run(unit_.start());
  ASSERT_FALSE(started.ok());
  EXPECT_EQ(started.error().message, "systemctl cannot be run: No such file or directory");
  EXPECT_FALSE(loop_.run(unit_.running()));
  loop_.run(unit_.stop());
}

TEST(OutputOfProgram, IsWholeOrAnError) {
  VirtualClock clock;
  VirtualWaiter waiter(clock);
  Loop loop(clock, &waiter);
  for (const size_t size : {0U, 80'000U, 16U << 20U, (16U << 20U) + 1}) {
    const Result<std::string> output =
        loop.run(output_of_program(loop, {"head", "-c", std::to_string(size), "/dev/zero"}, std::chrono::years(100)));
    ASSERT_EQ(output.ok(), size <= 16U << 20U);
    EXPECT_TRUE(!output.ok() || output->size() == size);
  }
}

TEST(RunToEnd, EndsWhatTakesTooLong) {
  VirtualClock clock;
  VirtualWaiter waiter(clock);
  Loop loop(clock, &waiter);
  const Result<int> code = loop.run(run_to_end(loop, {"sleep", "1000"}, std::chrono::minutes(5)));
  ASSERT_FALSE(code.ok());
  EXPECT_EQ(code.error().message, "sleep 1000 did not finish within 300 s and was stopped");
}

}  // namespace
}  // namespace terrace::node
