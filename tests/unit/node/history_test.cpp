// Tests the history of applications, and the log of the nodes.
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/apps/history/next_history.h"
#include "node/node_events.h"
#include "records/catalog.h"

namespace terrace::node::history_test {

using testing::ElementsAre;
using testing::IsEmpty;

struct Scene {
  void request(const std::string& id, const std::string& action, const std::string& app = "shop") {
    desired[app].accepted.request = id;
    desired[app].accepted.is_removed = false;
    desired[app].accepted.version = "version " + id;
    desired[app].accepted.change = Change{id, action, "", 1, {"ada"}};
  }
  void reach(AppPhase phase, const std::string& app = "shop") {
    records[app].request = desired[app].accepted.request;
    records[app].target = desired[app].accepted.target();
    records[app].phase = phase;
  }
  // Runs a pass. A second one must find nothing to write.
  std::vector<std::string> pass(std::vector<TaskMove> moves = {}) {
    history = next_history(history, {desired, records, services, &book, databases, std::move(moves), 9});
    EXPECT_TRUE(next_history(history, {desired, records, services, &book, databases, {}, 10}) == history);
    std::vector<std::string> lines;
    for (const HistoryEntry& each : history.entries)
      lines.push_back(each.name() + " " + each.change.action + " by " + each.change.origin.who + ": " + each.outcome);
    return lines;
  }

  AllChanges desired;
  AppRecords records;
  std::map<std::string, std::vector<ServiceView>> services;
  DataBook book;
  DatabaseBook databases;
  AppHistory history;
};

TEST(History, EachRequestEndsWithItsOwnOutcome) {
  Scene scene;
  scene.request("1", "deploy");
  EXPECT_THAT(scene.pass(), ElementsAre("v1 deploy by ada: in progress"));
  scene.reach(AppPhase::kRunning);
  scene.request("2", "deploy");  // before the leader has entered the end of the first
  scene.reach(AppPhase::kDeploying);
  scene.records["shop"].request = "1";
  scene.records["shop"].phase = AppPhase::kRunning;
  scene.pass();
  scene.request("3", "deploy");
  scene.services["shop"].emplace_back().version = "version 3";
  scene.services["shop"].back().image = "shop:3";
  scene.pass();
  scene.services["shop"].back().version = "version 1";
  scene.reach(AppPhase::kRolledBack);
  scene.records["shop"].why = "web: exit code 3";
  EXPECT_THAT(scene.pass(), ElementsAre("v1 deploy by ada: succeeded", "v2 deploy by ada: superseded",
                                        "v3 deploy by ada: rolled back"));
  EXPECT_THAT(scene.history.entries[2].images, ElementsAre("shop:3"));
  EXPECT_EQ(scene.history.entries[2].why, "web: exit code 3");
}

TEST(History, JoinedChangesEndTogetherAndADroppedOneAlone) {
  Scene scene;
  AppChanges& changes = scene.desired["shop"];
  changes.waiting = {{.change = {"1", "deploy", "", 1, {"ada"}}, .version = NewVersion{"version 1"}},
                     {.change = {"2", "scale", "", 1, {"bob"}}},
                     {.change = {"3", "restart", "", 1, {"eve"}}}};
  scene.pass();
  drop_change(changes, {"2", "ada"});
  accept_changes(changes, 2);
  scene.pass();
  scene.reach(AppPhase::kRunning);
  EXPECT_THAT(scene.pass(),
              ElementsAre("v1 deploy by ada: succeeded", "v2 scale by bob: cancelled", "v3 restart by eve: succeeded"));
}

TEST(History, AnOlderCommandDoesNotInheritTheLastSender) {
  Scene scene;
  scene.request("1", "deploy");
  scene.desired["shop"].accepted.request = "2";
  scene.desired["shop"].accepted.who = "bob";
  EXPECT_THAT(scene.pass(), ElementsAre("v1 change by bob: in progress"));
}

TEST(History, HasWhatHappensWithoutARequest) {
  Scene scene;
  scene.request("1", "deploy");
  scene.reach(AppPhase::kRunning);
  scene.records["shop"].secrets["database_url"] = "1";
  scene.pass();
  scene.records["shop"].secrets["database_url"] = "2";
  scene.desired["shop"].accepted.maintenance = Maintenance{true, "", {"m", "maintenance", "on", 1, {"bob"}}};
  scene.pass({{"shop", "a task of web", 5}});
  DataJob& job = scene.book.jobs.emplace_back();
  job.id = "j";
  job.request = {.kind = DataJobKind::kRestore, .app = "shop", .source = AppBackup(), .origin = {"eve"}};
  scene.desired["shop"].accepted.job = scene.desired["shop"].accepted.request = "a step of j";
  EXPECT_EQ(scene.pass().back(), "v5 restore by eve: in progress");
  job.state = DataJobState::kFailed;
  EXPECT_THAT(scene.pass(), ElementsAre("v1 deploy by ada: succeeded", "v2 secret by terrace: succeeded",
                                        "v3 maintenance by bob: succeeded", "v4 move by terrace: started",
                                        "v5 restore by eve: failed"));
}

TEST(History, ARotationHasItsRequester) {
  Scene scene;
  scene.request("1", "deploy");
  scene.reach(AppPhase::kRunning);
  SecretVersions& secrets = scene.records["shop"].secrets;
  secrets = {{"database_url", "1"}, {"key", "1"}};
  scene.pass();
  scene.databases["shop"].current.requester = Origin{"bob"};
  scene.records["shop"].target.version = "an earlier version";
  secrets["database_url"] = "2";
  EXPECT_EQ(scene.pass().back(), "v2 secret by bob: succeeded");
  EXPECT_EQ(scene.history.entries.back().version, "an earlier version");
  secrets["key"] = "2";
  EXPECT_EQ(scene.pass().back(), "v3 secret by terrace: succeeded");
}

TEST(History, StaysWithinItsLimitsWhateverIsRequested) {
  Scene scene;
  std::mt19937 dice(1);
  const std::string text(5000, 'x');
  for (size_t i = 0; i < 130; ++i) {
    for (int app = 0; app < 25; ++app) {
      const std::string name = "app" + std::to_string(app);
      scene.request(std::to_string(i), app == 0 ? text : "deploy", name);
      if (dice() % 2 == 0) scene.reach(AppPhase::kRunning, name);
    }
    scene.history = next_history(std::move(scene.history),
                                 {scene.desired, scene.records, scene.services, nullptr, scene.databases, {}, 9});
  }
  EXPECT_EQ(scene.pass().size(), kMaxHistoryEntries);
  EXPECT_EQ(scene.history.entries.back().number, 130U);
  EXPECT_LT(to_text(scene.history).size(), 1U << 20U);
  scene.pass(std::vector(150, TaskMove{"app1", "", 1}));
  EXPECT_EQ(std::ranges::count(scene.history.entries, "app1", &HistoryEntry::app), kMaxEntriesOfApp);
}

TEST(NodeLog, TellsARebootFromAnOutageAndFromATermination) {
  NodeLog log;
  const auto pass = [&](std::optional<int64_t> booted, const std::set<std::string>& running = {"i-1"}) {
    const Machines registered(booted ? 1 : 0,
                              {.id = "i-1", .address = "", .metadata = {}, .booted = booted.value_or(0)});
    log.events.clear();
    log = next_node_log(log, registered, running, 5);
    return log.events.empty() ? "" : log.events.at(0).text;
  };
  EXPECT_EQ(pass(0), "");
  EXPECT_EQ(pass(100), "") << "the earlier agent did not tell";
  EXPECT_THAT(pass(std::nullopt), testing::HasSubstr("silent"));
  EXPECT_EQ(pass(std::nullopt), "");
  EXPECT_THAT(pass(100), testing::HasSubstr("again"));
  EXPECT_THAT(pass(200), testing::HasSubstr("rebooted"));
  EXPECT_EQ(pass(std::nullopt, {"i-2"}), "");
  EXPECT_THAT(log.booted, IsEmpty());
  for (size_t i = 0; i < 2 * kMaxEvents; ++i) add_event(log.events, {});
  EXPECT_EQ(log.events.size(), kMaxEvents);
}

}  // namespace terrace::node::history_test
