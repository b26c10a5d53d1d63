#include "node/etcd/reboot_lock.h"

#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "node/runtime/journal.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

using ::testing::HasSubstr;

std::tm at(int day, int hour, int minute) {
  std::tm local{};
  local.tm_wday = day;
  local.tm_hour = hour;
  local.tm_min = minute;
  return local;
}

bool contains(const std::string& window, const std::tm& local) {
  return parse_reboot_window(window)->contains(local);
}

TEST(RebootWindow, HasItsLengthFromItsStart) {
  EXPECT_FALSE(contains("05:30 3h", at(2, 5, 29)));
  EXPECT_TRUE(contains("05:30 3h", at(2, 5, 30)));
  EXPECT_TRUE(contains("05:30 3h", at(6, 8, 29)));
  EXPECT_FALSE(contains("05:30 3h", at(6, 8, 30)));
  EXPECT_TRUE(contains("23:00 1h30m", at(3, 0, 29)));  // across midnight
  EXPECT_FALSE(contains("23:00 1h30m", at(3, 0, 30)));
  EXPECT_TRUE(contains("00:00 24h", at(0, 12, 0)));
}

TEST(RebootWindow, MayBeOfOneDayOfTheWeek) {
  EXPECT_TRUE(contains("Sat 23:00 2h", at(6, 23, 0)));
  EXPECT_TRUE(contains("Sat 23:00 2h", at(0, 0, 59)));  // across the end of the week
  EXPECT_FALSE(contains("Sat 23:00 2h", at(1, 0, 59)));
  EXPECT_FALSE(contains("Sat 23:00 2h", at(5, 23, 0)));
}

TEST(RebootWindow, SaysWhatIsWrong) {
  EXPECT_THAT(parse_reboot_window("05:30").error().message, HasSubstr("it needs a start and a length"));
  EXPECT_THAT(parse_reboot_window("Sunday 05:30 3h").error().message, HasSubstr("\"Sunday\" is not one of Sun"));
  EXPECT_THAT(parse_reboot_window("25:00 3h").error().message, HasSubstr("not a valid time"));
  EXPECT_THAT(parse_reboot_window("05:30 3d").error().message, HasSubstr("\"3d\" is not a valid duration"));
  EXPECT_THAT(parse_reboot_window("05:30 25h").error().message, HasSubstr("is not a valid duration"));
  EXPECT_THAT(parse_reboot_window("05:30 0h").error().message, HasSubstr("is not a valid duration"));
}

TEST(RebootHolders, AreReadBack) {
  const std::vector<RebootHolder> holders = {{"i-1", "boot", "2026-01-01T00:00:00Z"}};
  const Result<std::vector<RebootHolder>> read = parse_reboot_holders(to_text(holders));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->at(0).instance, "i-1");
  EXPECT_FALSE(parse_reboot_holders("{}").ok());
}

RebootView view() {
  RebootView seen;
  seen.me = "i-1";
  seen.boot = "first";
  seen.wanted = true;
  return seen;
}

TEST(RebootStep, IsTakenInTurn) {
  RebootView seen = view();
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kTake);
  seen.holders = {{"i-2", "first", ""}};
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.places = 2;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kTake);
  seen.in_window = false;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.in_window = true;
  seen.group_well = false;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.wanted = false;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kNothing);
}

TEST(RebootStep, IsGivenBackAfterTheRebootWhenTheNodeIsWell) {
  RebootView seen = view();
  seen.holders = {{"i-1", "first", ""}};
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kReboot);
  seen.in_window = false;  // its turn has come, and lasts
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kReboot);
  seen.took_place = false;  // somebody else wrote the entry
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kGiveBack);
  seen.took_place = true;
  seen.group_well = false;  // another has failed since
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.boot = "second";
  seen.well = false;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.well = true;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kGiveBack);
  seen.boot = "first";
  seen.wanted = false;  // nothing waits for a reboot any more
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kGiveBack);
}

// A member of etcd on a disk of its own, which something wants to reboot.
class RebootLockTest : public testing::Test {
 protected:
  RebootLockTest() {
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
    EXPECT_TRUE(files_.make_directories(root_ + "/run", 0755).ok());
  }
  ~RebootLockTest() override { std::filesystem::remove_all(root_); }

  // etcd's next answer: the places of a group, with one holder.
  void answer_with_holder(const std::string& group, const RebootHolder& holder) {
    network_.answer(
        200, fmt::format(R"({{"kvs":[{{"key":"{}","value":"{}","mod_revision":"7"}}]}})",
                         base64_encode(reboot_key(group)), base64_encode(to_text(std::vector<RebootHolder>{holder}))));
  }
  RebootLock lock(size_t places) {
    const RebootLock::Parts parts{loop_,
                                  files_,
                                  random_,
                                  etcd_,
                                  log_,
                                  [] { return std::vector{kEndpoint}; },
                                  [] { return true; },
                                  [this] { return is_group_well(); },
                                  [this] { return is_empty(); }};
    return RebootLock(parts, root_, "etcd", "i-1", places, std::nullopt);
  }
  Task<bool> is_group_well() { co_return group_well_; }
  Task<bool> is_empty() { co_return empty_; }

  inline static const std::string kEndpoint = "10.0.0.1:2379";
  std::string root_ = testing::TempDir() + "reboot-XXXXXX";
  SystemFileSystem files_;
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SystemRandom random_;
  Journal log_{clock_, "test"};
  test::ScriptedNetwork network_;
  EtcdClient etcd_{network_, {"ca.pem", "node.pem", "node.key"}};
  bool group_well_ = true;
  bool empty_ = true;  // of tasks
};

// With one of two places taken, etcd has a member less already: the second takes its place only if all still serve.
TEST_F(RebootLockTest, AsksWhetherTheGroupCanSpareAnotherNode) {
  ASSERT_TRUE(files_.write_atomic(root_ + "/run/reboot-required", "", 0644).ok());
  answer_with_holder("etcd", {"i-2", "first", "2026-01-01T00:00:00Z"});
  group_well_ = false;
  RebootLock lock = this->lock(2);
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kWait);
  EXPECT_EQ(lock.problem(), "");
  EXPECT_EQ(network_.requests().size(), 1U);
}

TEST_F(RebootLockTest, AnUpdaterMayRebootOnlyWhileTheOthersServe) {
  const RebootHolder me{"i-1", boot_identity(files_), "2026-01-01T00:00:00Z"};
  RebootLock lock = this->lock(1);
  EXPECT_FALSE(lock.may_reboot()) << "nobody has looked yet";
  answer_with_holder("etcd", me);
  loop_.run(lock.step());
  EXPECT_TRUE(lock.may_reboot());
  answer_with_holder("etcd", me);
  group_well_ = false;
  loop_.run(lock.step());
  EXPECT_FALSE(lock.may_reboot()) << "another member has failed since the place was taken";
  group_well_ = true;
  answer_with_holder("etcd", me);
  loop_.run(lock.step());
  EXPECT_TRUE(lock.may_reboot());
  loop_.run(lock.step());
  EXPECT_FALSE(lock.may_reboot()) << "etcd does not answer any more";
}

TEST_F(RebootLockTest, TasksGoElsewhereBeforeAReboot) {
  RebootLock lock = this->lock(1);
  (void)lock.may_reboot();
  const RebootHolder me{"i-1", boot_identity(files_), "2026-01-01T00:00:00Z"};
  answer_with_holder("etcd", me);
  empty_ = false;
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kWait);
  EXPECT_FALSE(lock.may_reboot());
  answer_with_holder("etcd", me);
  empty_ = true;
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kReboot);
  EXPECT_TRUE(lock.may_reboot());
}

Task<Result<bool>> is_second_gone(std::string instance) {
  co_return instance == "i-2";
}

TEST_F(RebootLockTest, PlacesOfTheGoneAreFreedInEveryGroup) {
  const auto free_places = [this] {
    return loop_.run(free_places_of_the_gone(etcd_, kEndpoint, is_second_gone, log_)).ok();
  };
  const auto answer_for_all_roles = [this](const std::string& admiral) {
    network_.answer(200, "{}");
    network_.answer(200, "{}");
    answer_with_holder("admiral", {admiral, "first", "2026-01-01T00:00:00Z"});
  };
  answer_for_all_roles("i-2");
  network_.answer(200, R"({"succeeded":true})");
  EXPECT_TRUE(free_places());
  EXPECT_THAT(network_.requests().at(1).body, HasSubstr(base64_encode(reboot_key("worker"))));
  const std::string& change = network_.requests().at(3).body;
  EXPECT_THAT(change, HasSubstr(base64_encode(reboot_key("admiral"))));
  EXPECT_THAT(change, HasSubstr(base64_encode(to_text(std::vector<RebootHolder>{}))));
  EXPECT_THAT(change, HasSubstr(R"("mod_revision":"7")"));
  answer_for_all_roles("i-3");
  EXPECT_TRUE(free_places());
  EXPECT_EQ(network_.requests().size(), 7U) << "who is there keeps its place";
}

TEST_F(RebootLockTest, OverwritesADamagedValue) {
  ASSERT_TRUE(files_.write_atomic(root_ + "/run/reboot-required", "", 0644).ok());
  network_.answer(200, fmt::format(R"({{"kvs":[{{"value":"{}","mod_revision":"7"}}]}})", base64_encode("damaged")));
  network_.answer(200, R"({"succeeded":true})");
  RebootLock lock = this->lock(1);
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kTake);
  EXPECT_THAT(network_.requests().at(1).body, HasSubstr(R"("mod_revision":"7")"));
}

}  // namespace
}  // namespace terrace::node
