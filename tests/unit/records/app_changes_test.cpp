// Tests the changes of an application as values, and their record next to the programs of 0.4.0.
#include "records/apps/app_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/json_fields.h"

namespace terrace::app_changes_test {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

AppChange sent(const std::string& id, const std::string& action, AppChange change) {
  change.change = {id, action, "", 1000, {"ada"}};
  change.sent = 1'000'500;
  return change;
}

AppChange deploy(const std::string& id) {
  return sent(id, "deploy", {.version = NewVersion{"version " + id, true, true, false, ProjectOrigin{"", id, ""}}});
}

AppChanges running() {
  AppChanges changes{.waiting = {deploy("first")}};
  accept_changes(changes, 1);
  changes.accepted.looks_up = false;
  changes.accepted.maintenance = Maintenance{true, "", {"m", "maintenance"}};
  note_outcome(changes, {"first", changes.accepted.target(), AppPhase::kRunning});
  return changes;
}

AppChange random_change(std::mt19937& random, const std::string& id) {
  const std::string service = random() % 2 == 0 ? "web" : "db";
  switch (random() % 7) {
    case 0:
      return deploy(id);
    case 1:
      return sent(id, "rollback", {.version = NewVersion{"older"}});
    case 2:
      return sent(id, "scale", {.scales = {{service, random() % 4}}});
    case 3:
      return sent(id, "scale", {.unscaled = {service}});
    case 4:
      return sent(id, "restart", {.restarts = {{service, id}}});
    case 5:
      return sent(id, "secret", {.secrets = NewSecrets{{{service, id}}, "version first", "holder " + id}});
    default:
      return sent(id, "remove", {.removes = true});
  }
}

TEST(AppChanges, ACancelledChangeLeavesNoTraceAndTakesNoOtherAlong) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    AppChanges all = running(), never_sent = running();
    std::vector<std::string> cancelled;
    for (unsigned count = 1 + random() % 6; count > 0; --count) {
      const AppChange& change = all.waiting.emplace_back(random_change(random, std::to_string(count)));
      if (random() % 2 == 0) {
        cancelled.push_back(change.change.id);
      } else {
        never_sent.waiting.push_back(change);
      }
    }
    for (const std::string& id : cancelled) {
      all = from_text<AppChanges>(to_text(all)).value();
      drop_change(all, {id, "bob"});
    }
    EXPECT_EQ(from_text<AppChanges>(to_text(all)).value(), all) << seed;
    EXPECT_EQ(all.accepted, running().accepted) << seed;
    EXPECT_EQ(all.expected(), never_sent.expected()) << seed;
    EXPECT_EQ(to_text(from_text<DesiredApp>(to_text(all)).value()), to_text(all.expected())) << "0.4.0 reads it";
  }
}

TEST(AppChanges, AScaleJoinsOnlyWhatHasNotEndedAndRepeatsNothingThatWasRolledBack) {
  AppChanges changes = running();
  changes.waiting = {sent("1", "scale", {}), deploy("2"), sent("3", "scale", {}), sent("4", "restart", {})};
  accept_changes(changes, 1);
  EXPECT_FALSE(changes.accepted.joined);
  EXPECT_THAT(changes.expected().joined.value().earlier, ElementsAre("2", "3"));
  accept_changes(changes, 1);
  note_outcome(changes, {"2", {"version first", {}}, AppPhase::kRolledBack});
  EXPECT_EQ(std::pair(changes.expected().version, changes.expected().migrates),
            std::pair(std::string("version first"), false));
}

TEST(AppChanges, AServiceIsStoppedIfTheLastStopOrStartThatMeantItWasAStop) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    AppChanges changes = running();
    std::map<std::string, bool> is_stopped = {{"web", false}, {"db", false}, {"of a later version", false}};
    for (int i = 0; i < 8; ++i) {
      StopOrStart stop{random() % 2 == 0};
      if (random() % 3 != 0) stop.services = {random() % 2 == 0 ? "web" : "db"};
      for (auto& [name, state] : is_stopped)
        state = stop.services.empty() || stop.services.contains(name) ? stop.stops : state;
      const std::string id = std::to_string(i);
      changes.waiting = {sent(id, "stop", {.stop = stop}), deploy("after " + id)};
      changes = from_text<AppChanges>(to_text(changes)).value();
      accept_changes(changes, 2);
      note_outcome(changes, {"after " + id, {"version first", {}}, AppPhase::kRolledBack});
      for (const auto& [name, state] : is_stopped) EXPECT_EQ(changes.accepted.stopped.contains(name), state) << seed;
    }
  }
}

TEST(AppChanges, TheMigrationsOfAStoppedApplicationWaitForItsStart) {
  AppChanges changes = running();
  for (const AppChange& each : {sent("1", "stop", {.stop = StopOrStart{true}}), deploy("2"), sent("3", "scale", {}),
                                sent("4", "start", {.stop = StopOrStart{false}})}) {
    changes.waiting = {each};
    accept_changes(changes, 1);
    EXPECT_EQ(changes.accepted.migrates, each.change.id != "1");
    note_outcome(changes, {each.change.id, changes.accepted.target(), AppPhase::kRunning});
  }
  EXPECT_FALSE(changes.accepted.migrates);
}

// Each import stages both secrets, writes them one by one, and sends its change. It may be cut off at any point, and
// the swarm leader may take its change at any time after that.
TEST(AppChanges, NoRolloutGetsAMixedPairOfSecrets) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    AppChanges changes = running();
    SecretVersions ssm = {{"id", "0"}, {"key", "0"}};
    const auto look = [&] {
      changes = from_text<AppChanges>(to_text(changes)).value();
      accept_changes(changes, random() % 2);
      const SecretVersions used = changes.accepted.staged.in_effect(ssm);
      EXPECT_EQ(used.at("id"), used.at("key")) << seed;
      return random() % 6 != 0;
    };
    std::string last = "0";
    for (const std::string id : {"1", "2", "3", "4"}) {
      changes.accepted.staged.change = id;
      changes.accepted.staged.earlier.insert(ssm.begin(), ssm.end());
      if (!look()) continue;
      ssm["id"] = id;
      if (!look()) continue;
      ssm["key"] = id;
      if (!look()) continue;
      changes.waiting.push_back(sent(last = id, "secret", {.secrets = NewSecrets{ssm, "v", "v"}}));
      look();
    }
    accept_changes(changes, changes.waiting.size());
    EXPECT_EQ(changes.accepted.staged.in_effect(ssm), (SecretVersions{{"id", last}, {"key", last}})) << seed;
  }
}

TEST(AppChanges, AScaleDoesNotCreateAnApplication) {
  AppChanges changes{.waiting = {deploy("1"), sent("2", "scale", {})}};
  drop_change(changes, {"1", "bob"});
  accept_changes(changes, 1);
  EXPECT_EQ(changes.accepted, AppChanges().accepted);
  EXPECT_THAT(changes.find_dropped("2")->refusal, testing::Not(IsEmpty()));
}

TEST(AppChanges, AWriteOfVersion040IsOneChangeThatWaits) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    AppChanges theirs = running();
    const LastRollout last{"first", theirs.accepted.target(), AppPhase::kRunning};
    nlohmann::json document = json_of(theirs);
    for (unsigned count = 1 + random() % 3; count > 0; --count)
      theirs.waiting.push_back(random_change(random, std::to_string(count)));
    DesiredApp next = theirs.expected();
    next.secrets.clear();
    nlohmann::json written = json_of(next);
    if (seed % 2 == 0) written["changes"] = document["changes"];  // or else no later version has written it

    AppChanges changes = caught_up(from_text<AppChanges>(written.dump()).value(), last);
    ASSERT_THAT(changes.waiting, SizeIs(1)) << seed;
    EXPECT_EQ(changes.accepted.target(), last.target) << seed;
    const DesiredApp expected = changes.expected();
    EXPECT_EQ(std::pair(expected.request, expected.is_removed), std::pair(next.request, next.is_removed)) << seed;
    EXPECT_TRUE(next.is_removed || (expected.target() == next.target() && expected.project == next.project)) << seed;
    changes = caught_up(changes, LastRollout{next.request, next.target(), AppPhase::kDeploying});
    EXPECT_EQ(changes.accepted, expected) << "the leader of 0.4.0 has begun it";
  }
}

TEST(AppChanges, ACancellationOfVersion040IsKept) {
  const char* text = R"({"request": "r", "version": "v", "withdrawn": {"request": "x", "back_to": "r", "who": "bob"}})";
  const AppChanges changes = caught_up(from_text<AppChanges>(text).value(), LastRollout{"r"});
  EXPECT_EQ(std::pair(changes.accepted.version, changes.accepted.is_removed), std::pair(std::string("v"), false));
  EXPECT_THAT(changes.dropped, ElementsAre(DroppedChange{"x", "bob"}));
}

}  // namespace terrace::app_changes_test
