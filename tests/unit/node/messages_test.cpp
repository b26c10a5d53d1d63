// Tests which problems and outcomes reach the webhook, and their texts.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "node/apps/tasks/worker_report.h"
#include "node/apps/watch/incidents.h"
#include "node/apps/watch/message_text.h"
#include "node/apps/watch/outcomes.h"

namespace terrace::node::messages_test {

using Level = Problem::Level;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

constexpr int64_t kRound = 15;

Problem of_app(const std::string& code, const std::string& app, Level level = Level::kWarning) {
  return {level, HealthArea::kApplications, code, app + " has " + code, "why " + code, "terrace apps", {}, app};
}

Problem of_node(const std::string& code, const std::string& id) {
  return {Level::kWarning, HealthArea::kNodes, code, id + " has " + code, "why " + code, "terrace nodes", {id}};
}

// Only the incidents outlast a leader.
struct Leaders {
  std::vector<std::string> pass(int64_t seconds, const std::vector<Problem>& problems = {}) {
    std::vector<std::string> messages;
    view.problems = problems;
    for (const int64_t end = view.now + seconds; view.now < end; view.now += kRound)
      std::ranges::copy(watch.observe(incidents, view), std::back_inserter(messages));
    return messages;
  }

  IncidentWatch watch;
  std::map<std::string, Incident> incidents;
  IncidentView view{"harbor", 1'800'000'000, {}};
};

TEST(Messages, ACrashLoopIsToldOnceAndEndsOnceUnderAnyLeaders) {
  const Problem loop = of_app("app_crash_loop", "shop"), down = of_app("app_degraded", "shop", Level::kCritical);
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    Leaders leaders;
    std::vector<std::string> messages;
    for (int turn = 0; turn < 60; ++turn) {
      if (turn % 10 == 9 && random() % 2 == 0) leaders.watch = IncidentWatch();
      const std::vector problems = random() % 4 == 0 ? std::vector{loop} : std::vector{down, loop};
      std::ranges::copy(leaders.pass(kRound * static_cast<int64_t>(1 + random() % 8), problems),
                        std::back_inserter(messages));
    }
    EXPECT_THAT(messages, ElementsAre(AllOf(HasSubstr("why app_crash_loop"), HasSubstr("Run `terrace apps`")))) << seed;
    leaders.watch = IncidentWatch();
    if (seed % 2 == 0) leaders.view.running_apps = {"shop"};
    EXPECT_THAT(leaders.pass(3600),
                ElementsAre(AllOf(HasSubstr("Ended"),
                                  testing::EndsWith(seed % 2 == 0 ? "shop has app_crash_loop." : "or removed."))));
  }
}

TEST(Messages, AProblemThatFlapsForHoursSendsAFew) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    Leaders leaders;
    size_t count = 0;
    const uint64_t longest = 30 + random() % 7000;
    for (const int64_t end = leaders.view.now + int64_t{20} * 3600; leaders.view.now < end;) {
      count += leaders.pass(static_cast<int64_t>(1 + random() % longest), {of_app("backup_failed", "shop")}).size();
      count += leaders.pass(static_cast<int64_t>(1 + random() % longest)).size();
    }
    EXPECT_LE(count + leaders.pass(int64_t{3} * 3600).size(), 6U) << seed;
    for (const auto& [name, incident] : leaders.incidents) EXPECT_NE(incident.ended, 0);
  }
}

TEST(Messages, ADeadWorkerSpeaksForItsApplicationsUntilItIsReplaced) {
  Leaders leaders;
  const Problem shop = of_app("app_degraded", "shop", Level::kCritical), blog = of_app("app_degraded", "blog");
  EXPECT_THAT(leaders.pass(30, {shop, blog}), IsEmpty());
  EXPECT_THAT(leaders.pass(900, {shop, blog, of_node("node_unregistered", "i-1")}),
              ElementsAre(AllOf(HasSubstr("Critical. i-1 has"), HasSubstr("It affects blog, shop."))));
  EXPECT_THAT(leaders.pass(180, {shop, blog, of_node("node_unregistered", "i-2")}), IsEmpty());
  EXPECT_THAT(leaders.pass(45, {shop, blog}), IsEmpty());
  EXPECT_THAT(leaders.pass(300, {blog}), ElementsAre(HasSubstr("Ended"), HasSubstr("Warning. blog has app_degraded")));
}

TEST(Messages, AnOpenProblemHidesNoOther) {
  Leaders leaders;
  std::vector problems = {of_node("node_unregistered", "i-1"), of_app("app_image_volume", "shop")};
  EXPECT_THAT(leaders.pass(300, problems), SizeIs(2));
  problems.push_back(of_app("app_degraded", "shop"));
  EXPECT_THAT(leaders.pass(300, problems), ElementsAre(HasSubstr("Warning. shop has app_degraded")));
  problems.back().level = Level::kCritical;
  EXPECT_THAT(leaders.pass(120, problems), ElementsAre(HasSubstr("Critical. shop has app_degraded")));
  problems.push_back(of_node("node_not_in_swarm", "i-2"));
  EXPECT_THAT(leaders.pass(700, problems), ElementsAre(HasSubstr("i-2 has node_not_in_swarm")));
}

TEST(Messages, ARollThatGoesWellSendsNothingAndOneThatHangsDoes) {
  Leaders leaders;
  leaders.view.has_planned_work = true;
  const Problem shop = of_app("app_degraded", "shop", Level::kCritical);
  for (int node = 0; node < 20; ++node) {
    const Problem away = of_node("node_unregistered", fmt::format("i-{}", node));
    EXPECT_THAT(leaders.pass(120, {away}), IsEmpty());
    EXPECT_THAT(leaders.pass(240, {shop, away}), IsEmpty());
  }
  EXPECT_THAT(leaders.pass(700, {of_node("node_unregistered", "i-99")}), ElementsAre(HasSubstr("i-99")));
}

TEST(Messages, WhatCannotBeSeenHasNotEnded) {
  Leaders leaders;
  EXPECT_THAT(leaders.pass(120, {of_app("backup_failed", "shop"), of_app("backup_none", "blog", Level::kNotice)}),
              SizeIs(1));
  leaders.view.is_complete = false;
  EXPECT_THAT(leaders.pass(3600), IsEmpty());
  leaders.view.is_complete = true;
  EXPECT_THAT(leaders.pass(90), SizeIs(1));
}

TEST(Messages, EachOutcomeSinceTheWebhookIsToldOnce) {
  MessageBook book{100};
  AppHistory history;
  const auto add = [&](const char* action, int64_t time, const char* result) {
    history.entries.push_back({"shop", ++history.marks["shop"].number, {"id", action, "", time}, result, "", "abc"});
  };
  add("deploy", 50, outcome::kSucceeded);
  add("deploy", 90, outcome::kRunning);
  add("move", 110, outcome::kStarted);
  add("restore", 120, outcome::kFailed);
  EXPECT_THAT(new_outcomes(book, "harbor", history), ElementsAre(HasSubstr("The restore v4 of shop has failed")));
  EXPECT_THAT(new_outcomes(book, "harbor", AppHistory()), IsEmpty());
  history.entries[1].outcome = outcome::kRolledBack;
  history.entries[1].why = "web: exit code 3";
  EXPECT_THAT(new_outcomes(book, "harbor", history),
              ElementsAre(AllOf(HasSubstr("v2 of shop was rolled back"), HasSubstr("exit code 3"))));
  EXPECT_THAT(new_outcomes(book, "harbor", history), IsEmpty());
  history = {};
  add("deploy", 200, outcome::kSucceeded);
  EXPECT_THAT(new_outcomes(book, "harbor", history), SizeIs(1));
}

TEST(Messages, AHandoverNamesItsApplications) {
  MessageBook book{100};
  DiskBook disks;
  disks.disks.push_back({"vol-1", Place("i-2"), "worker", "a"});
  disks.disks[0].arrived = 130;
  disks.events = {
      {90, "arrived", "", "i-0", ""}, {120, "attach", "", "i-1", ""}, {130, "arrived", "", "i-1", "It is on i-2."}};
  const std::vector<VolumeReport> volumes = {{"shop_data", "shop", "i-2"}, {"blog_data", "blog", "i-3"}};
  EXPECT_THAT(new_handovers(book, "harbor", disks, volumes), ElementsAre(HasSubstr("has succeeded. It affects shop.")));
  EXPECT_THAT(new_handovers(book, "harbor", disks, volumes), IsEmpty());
}

TEST(Messages, UsersTextStaysText) {
  const std::vector<std::string> pieces = {"<!channel>",    "@here", " @all", "`", "\n",
                                           "[a](http://b)", "<@U1>", "\xff",  "x"};
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    std::string typed;
    for (unsigned count = random() % 400; count > 0; --count) typed += pieces[random() % pieces.size()];
    const std::string text = message_text("harbor", typed, "x" + typed, "x" + typed);
    EXPECT_THAT(text, Not(testing::ContainsRegex("[<>]|@[a-zU]|\\]\\("))) << seed;
    EXPECT_EQ(std::pair(std::ranges::count(text, '`'), std::ranges::count(text, '\n')), std::pair(4L, 2L)) << seed;
    EXPECT_LT(text.size(), 4000U);
  }
}

TEST(Messages, ACauseHasNeitherOutputNorPasswords) {
  nlohmann::json container;
  container["State"]["Health"] = {{"FailingStreak", 3}, {"Log", {{{"Output", "token hunter2"}}}}};
  ASSERT_THAT(exit_cause(container), HasSubstr("hunter2"));
  for (const std::string& cause :
       {"web keeps crashing: " + exit_cause(container), std::string("postgres://a:hunter2@db/x"),
        std::string(R"(invalid input syntax for type integer: "hunter2")")})
    EXPECT_THAT(message_text("harbor", "", cause, ""), Not(HasSubstr("hunter2")));
}

}  // namespace terrace::node::messages_test
