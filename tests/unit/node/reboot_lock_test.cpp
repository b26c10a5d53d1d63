#include "node/etcd/reboot_lock.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "node/runtime/journal.h"
#include "support/imitated_updaters.h"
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

TEST(RebootStep, AHoldStopsAllThatHaveNotBegun) {
  RebootView seen = view();
  seen.places = 5;
  seen.holders = {{kHoldEntry, "", ""}};
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.holders.push_back({"i-1", "first", ""});
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kGiveBack);
  seen.is_rebooting = true;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kReboot);
}

TEST(RebootStep, ThePlaceStaysTakenWhileARebootMayBeUnderWay) {
  RebootView seen = view();
  seen.holders = {{"i-1", "first", "", "2"}};
  seen.update = "3";
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kGiveBack) << "a failure would be blamed on the wrong release";
  seen.is_rebooting = true;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
  seen.wanted = false;
  EXPECT_EQ(next_reboot_step(seen), RebootStep::kWait);
}

// A member of etcd on a disk of its own, which something wants to reboot.
class RebootLockTest : public testing::Test {
 protected:
  RebootLockTest() {
    flatcar_.boot();
    fedora_.boot();
    fedora_.staged = "2";
  }
  void use(test::ImitatedSystem& machine) {
    files_ = &machine.files;
    system_.emplace(clock_, machine.files, machine, log_, "/");
  }
  void request_reboot() {
    use(flatcar_);
    flatcar_.files.put("/run/reboot-required", "");
  }

  // etcd's next answer: the places of a group, with one holder.
  void answer_with_holder(const std::string& group, const RebootHolder& holder) {
    network_.answer(
        200, fmt::format(R"({{"kvs":[{{"key":"{}","value":"{}","mod_revision":"7"}}]}})",
                         base64_encode(reboot_key(group)), base64_encode(to_text(std::vector<RebootHolder>{holder}))));
  }
  RebootLock lock(size_t places, std::optional<RebootWindow> window = std::nullopt) {
    if (!system_) use(fedora_);
    const RebootLock::Parts parts{loop_,
                                  *files_,
                                  random_,
                                  etcd_,
                                  log_,
                                  [] { return std::vector{kEndpoint}; },
                                  *system_,
                                  [this] { return trouble_; },
                                  [this] { return is_group_well(); },
                                  [this] { return is_empty(); },
                                  [] {},
                                  [this] { is_draining_ = false; }};
    return RebootLock(parts, "etcd", "i-1", places, window);
  }
  Task<bool> is_group_well() { co_return group_well_; }
  Task<bool> is_empty() {
    ++drains_;
    is_draining_ = true;
    co_return empty_;
  }
  // etcd has this node's entry from now on.
  void hold_place(const std::string& boot, const std::string& update = "") {
    const std::string text = to_text(std::vector<RebootHolder>{{"i-1", boot, "2026-01-01T00:00:00Z", update}});
    network_.otherwise([text](const HttpRequest&) {
      return HttpResponse{
          200, {}, fmt::format(R"({{"succeeded":true,"kvs":[{{"value":"{}"}}]}})", base64_encode(text))};
    });
  }
  Task<void> wait(Duration length) { co_await loop_.sleep(length); }
  Task<void> drain_after(Duration length) {
    co_await loop_.sleep(length);
    empty_ = true;
  }

  inline static const std::string kEndpoint = "10.0.0.1:2379";
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  SystemRandom random_;
  Journal log_{clock_, "test"};
  test::ScriptedNetwork network_;
  EtcdClient etcd_{network_, {"ca.pem", "node.pem", "node.key"}};
  test::ImitatedFlatcar flatcar_{clock_, random_, "1"};
  test::ImitatedFedora fedora_{clock_, random_, "1"};
  FileSystem* files_ = nullptr;
  std::optional<SystemUpdates> system_;
  std::string trouble_;
  int drains_ = 0;
  bool is_draining_ = false;
  bool group_well_ = true;
  bool empty_ = true;  // of tasks
};

// With one of two places taken, etcd has a member less already: the second takes its place only if all still serve.
TEST_F(RebootLockTest, AsksWhetherTheGroupCanSpareAnotherNode) {
  request_reboot();
  answer_with_holder("etcd", {"i-2", "first", "2026-01-01T00:00:00Z"});
  group_well_ = false;
  RebootLock lock = this->lock(2);
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kWait);
  EXPECT_EQ(lock.problem(), "");
  EXPECT_EQ(network_.requests().size(), 1U);
}

TEST_F(RebootLockTest, AnUpdaterMayRebootOnlyWhileTheOthersServe) {
  RebootLock lock = this->lock(1);
  EXPECT_FALSE(loop_.run(lock.may_reboot())) << "nobody looks yet";
  hold_place(boot_identity(*files_), "2");
  loop_.spawn(lock.keep());
  loop_.run(wait(std::chrono::seconds(1)));
  EXPECT_TRUE(loop_.run(lock.may_reboot()));
  group_well_ = false;
  EXPECT_FALSE(loop_.run(lock.may_reboot())) << "another member has failed since the place was taken";
  group_well_ = true;
  EXPECT_TRUE(loop_.run(lock.may_reboot()));
  network_.otherwise(nullptr);
  EXPECT_FALSE(loop_.run(lock.may_reboot())) << "etcd does not answer any more";
  loop_.drop_tasks();
}

TEST_F(RebootLockTest, AnUpdaterGetsItsAnswerWhenTheDrainEnds) {
  RebootLock lock = this->lock(1);
  hold_place(boot_identity(*files_), "2");
  loop_.spawn(lock.keep());
  loop_.run(wait(std::chrono::seconds(1)));
  group_well_ = empty_ = false;
  EXPECT_FALSE(loop_.run(lock.may_reboot()));
  group_well_ = true;
  loop_.run(wait(std::chrono::minutes(5)));
  EXPECT_EQ(drains_, 0) << "no drain between two requests";
  loop_.spawn(drain_after(std::chrono::seconds(90)));
  const Duration asked = clock_.monotonic();
  EXPECT_TRUE(loop_.run(lock.may_reboot()));
  EXPECT_TRUE(empty_);
  EXPECT_LT(clock_.monotonic() - asked, std::chrono::seconds(100));
  loop_.drop_tasks();
}

TEST_F(RebootLockTest, ANodeThatDoesNotWorkAgainSaysWhy) {
  RebootLock lock = this->lock(1);
  hold_place("an earlier boot");
  trouble_ = "It has no network";
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kWait);
  loop_.run(wait(kRebootTrialTimeout));
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kFail);
  const RebootHolder failed{"i-1", "an earlier boot", "2026-01-01T00:00:00Z", "", trouble_};
  EXPECT_THAT(network_.requests().back().body, HasSubstr(base64_encode(to_text(std::vector{failed}))));
  trouble_.clear();
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kGiveBack);
}

TEST_F(RebootLockTest, ATurnWithoutARebootEndsAndTheThirdIsAProblem) {
  request_reboot();
  RebootLock lock = this->lock(1);
  hold_place(boot_identity(*files_));
  empty_ = false;
  for (int turn = 1; turn <= 3; ++turn) {
    EXPECT_EQ(system_->problem(), "");
    EXPECT_EQ(loop_.run(lock.step()), RebootStep::kWait);
    loop_.run(wait(std::chrono::hours(1)));
    EXPECT_EQ(loop_.run(lock.step()), RebootStep::kGiveBack);
    EXPECT_FALSE(system_->wants_reboot()) << "the others come first";
    loop_.run(wait(std::chrono::hours(1)));
  }
  EXPECT_NE(system_->problem(), "");
}

TEST_F(RebootLockTest, ASecondAttemptNeedsTheWindow) {
  request_reboot();
  const auto now = static_cast<std::time_t>(std::chrono::duration_cast<std::chrono::seconds>(clock_.wall()).count());
  std::tm local{};
  localtime_r(&now, &local);
  RebootLock lock = this->lock(1, RebootWindow{std::nullopt, local.tm_hour * 60 + local.tm_min, 1});
  network_.answer(200, "{}");
  hold_place(boot_identity(*files_));
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kTake);
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kReboot);
  loop_.run(wait(std::chrono::minutes(5)));
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kGiveBack);
}

// The parameters are a command that fails, and how often that may drain the node.
class FailingUpdateTest : public RebootLockTest, public testing::WithParamInterface<std::pair<std::string, int>> {};
INSTANTIATE_TEST_SUITE_P(EachCommand, FailingUpdateTest,
                         testing::Values(std::pair("rootdev", 0), std::pair("cgpt find", 0),
                                         std::pair("cgpt prioritize", 1), std::pair("systemctl reboot", 1)));

TEST_P(FailingUpdateTest, KeepsNoNodeDrainedAndIsAProblem) {
  use(flatcar_);
  flatcar_.channel = "2";
  while (flatcar_.operation != "UPDATED_NEED_REBOOT") {
    loop_.run(wait(std::chrono::seconds(30)));
    flatcar_.tick();
  }
  flatcar_.failing = GetParam().first;
  RebootLock lock = this->lock(1);
  hold_place(boot_identity(*files_), "2");
  RebootStep last = RebootStep::kNothing;
  for (int look = 0; look < 120; ++look) {
    last = loop_.run(lock.step());
    ASSERT_FALSE(is_draining_) << look;
    loop_.run(wait(std::chrono::seconds(5)));
  }
  EXPECT_EQ(drains_, GetParam().second);
  EXPECT_EQ(last, RebootStep::kGiveBack);
  EXPECT_FALSE(flatcar_.boots_passive) << "a power cut would start the release";
  EXPECT_THAT(system_->problem(), HasSubstr(GetParam().first));
}

TEST_F(RebootLockTest, ACancelledRebootEndsItsDrain) {
  request_reboot();
  RebootLock lock = this->lock(1);
  hold_place(boot_identity(*files_));
  empty_ = false;
  loop_.run(lock.step());
  EXPECT_TRUE(is_draining_);
  ASSERT_TRUE(flatcar_.files.remove("/run/reboot-required").ok());
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kGiveBack);
  EXPECT_FALSE(is_draining_);
}

TEST_F(RebootLockTest, ACutAnswerOfEtcdIsNotAnEmptyLock) {
  request_reboot();
  network_.answer(200, R"({"kvs":[{"val)");
  RebootLock lock = this->lock(1);
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kWait);
  EXPECT_EQ(network_.requests().size(), 1U);
}

TEST_F(RebootLockTest, OverwritesADamagedValue) {
  request_reboot();
  network_.answer(200, fmt::format(R"({{"kvs":[{{"value":"{}","mod_revision":"7"}}]}})", base64_encode("damaged")));
  network_.answer(200, R"({"succeeded":true})");
  RebootLock lock = this->lock(1);
  EXPECT_EQ(loop_.run(lock.step()), RebootStep::kTake);
  EXPECT_THAT(network_.requests().at(1).body, HasSubstr(R"("mod_revision":"7")"));
}

}  // namespace
}  // namespace terrace::node
