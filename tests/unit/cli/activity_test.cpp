#include "cli/activity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cli {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Screen final : public Terminal {
 public:
  explicit Screen(bool live) { live_ = live; }
  void print(std::string_view text) override {
    ++outputs_;
    lines.emplace_back(text);
  }
  void print_error(std::string_view text) override { print(text); }
  std::optional<std::string> read_line() override { return std::nullopt; }
  std::optional<std::string> read_secret(std::string_view) override { return std::nullopt; }
  std::string read_all() override { return ""; }
  bool input_is_terminal() const override { return false; }
  void set_footer(const std::string& line) override { footer = line; }

  std::vector<std::string> lines;
  std::string footer;
};

class ActivityTest : public ::testing::Test {
 protected:
  void pass(Duration length) {
    loop_.run([](Loop& loop, Duration time) -> Task<void> { co_await loop.sleep(time); }(loop_, length));
  }
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
};

TEST_F(ActivityTest, ShowsTheWaitAfterTwoSecondsWithoutOutput) {
  Screen screen(true);
  Activity activity(screen, loop_);
  activity.begin("Running terrace nodes");
  pass(std::chrono::milliseconds(1900));
  EXPECT_EQ(screen.footer, "");
  pass(std::chrono::milliseconds(1200));
  EXPECT_EQ(screen.footer, "[3s elapsed] Running terrace nodes");
  NoLog log;
  ShownLog shown(log, activity);
  shown.waiting("waiting for AWS (STS), attempt 5");
  EXPECT_EQ(screen.footer, "[3s elapsed] Running terrace nodes, waiting for AWS (STS), attempt 5");
  shown.done_waiting("done waiting for AWS (STS)");
  EXPECT_EQ(screen.footer, "[3s elapsed] Running terrace nodes");
  EXPECT_THAT(screen.lines, IsEmpty());
  activity.end();
  EXPECT_EQ(screen.footer, "");
}

TEST_F(ActivityTest, HidesTheFooterAfterOutput) {
  Screen screen(true);
  Activity activity(screen, loop_);
  activity.begin("Running terrace nodes");
  pass(seconds(3));
  screen.print("a node\n");
  pass(seconds(1));
  EXPECT_EQ(screen.footer, "");
  pass(seconds(3));
  EXPECT_NE(screen.footer, "");
}

TEST_F(ActivityTest, PrintsOccasionalLinesWithoutATerminal) {
  Screen screen(false);
  Activity activity(screen, loop_);
  activity.begin("Running terrace nodes");
  pass(seconds(9));
  EXPECT_THAT(screen.lines, IsEmpty());
  pass(seconds(36));
  EXPECT_THAT(screen.lines,
              ElementsAre("[10s elapsed] Running terrace nodes\n", "[20s elapsed] Running terrace nodes\n",
                          "[40s elapsed] Running terrace nodes\n"));
}

TEST(ElapsedText, HasMinutes) {
  EXPECT_EQ(elapsed_text(seconds(59)), "59s");
  EXPECT_EQ(elapsed_text(seconds(187)), "3m07s");
}

}  // namespace
}  // namespace terrace::cli
