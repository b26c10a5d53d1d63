// Tests reading and updating a record.
#include <gmock/gmock.h>

#include "base/loop.h"
#include "records/catalog.h"
#include "records/storage/cached_record.h"
#include "support/memory_store.h"

namespace terrace {
namespace record_test {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::Optional;

class Records : public testing::Test {
 protected:
  template <typename T>
  Stored<T> read(const Record<T>& record) {
    return loop_.run(record.read(store_)).value();
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::MemoryStore store_{clock_};
};

TEST_F(Records, KeysHaveNames) {
  EXPECT_EQ(kAppVersion.of("shop").of("1a").key, "etcd/apps/versions/shop/1a.json");
  EXPECT_EQ(kAppVersion.of("shop").prefix(), "etcd/apps/versions/shop/");
  EXPECT_THAT(kAppVersion.names_in("etcd/apps/versions/shop/1.a.json"), Optional(ElementsAre("shop", "1.a")));
  for (const char* key : {"etcd/apps/versions/shop.json", "etcd/apps/versions/shop/.json", "etcd/apps/versions//1.json",
                          "etcd/apps/versions/a/b/c.json", "etcd/apps/versions/shop/1.pem", "etcd/apps/versions/", ""})
    EXPECT_FALSE(kAppVersion.names_in(key)) << key;
  EXPECT_EQ(catalog_entry_of("etcd/roll.json")->kind.key, kRollNotice.key);
  EXPECT_EQ(catalog_entry_of("worker/roll.json")->kind.key, kRoleRoll.key);
  EXPECT_EQ(catalog_entry_of("worker/ignition.json"), nullptr);
}

TEST_F(Records, MissingDamagedAndDeniedDiffer) {
  EXPECT_FALSE(read(kRepairs).value);
  store_.set(kRepairs.key, "{");
  EXPECT_EQ(loop_.run(kRepairs.read(store_)).error().code, Error::kDamaged);
  const Stored<RepairRecord> replaceable = loop_.run(kRepairs.read(store_, IfDamaged::kNoValue)).value();
  EXPECT_FALSE(replaceable.value);
  EXPECT_TRUE(loop_.run(kRepairs.update(store_, replaceable.object, {})).ok());
  store_.denied = {kRepairs.key};
  EXPECT_EQ(loop_.run(kRepairs.read(store_, IfDamaged::kNoValue)).error().code, Error::kDenied);
}

TEST_F(Records, AnUpdateLosesToAnEarlierOne) {
  for (const char* state : {"missing", "present"}) {
    const Stored<DatabaseBook> before = read(kDatabaseBook);
    EXPECT_TRUE(loop_.run(kDatabaseBook.update(store_, before.object, {{state, {}}})).ok());
    EXPECT_EQ(loop_.run(kDatabaseBook.update(store_, before.object, {})).error().code, Error::kConflict);
    EXPECT_TRUE(read(kDatabaseBook).value->contains(state));
  }
}

TEST_F(Records, NothingIsWrittenThatCannotBeRead) {
  const Notification large{std::string(kAppsNotification.max_bytes, 'x')};
  EXPECT_EQ(loop_.run(kAppsNotification.write(store_, large)).error().code, Error::kRefused);
  EXPECT_TRUE(store_.objects.empty());
  EXPECT_TRUE(loop_.run(kAppsNotification.write(store_, {"caf\xe9"})).ok());
  EXPECT_TRUE(read(kAppsNotification).value);
}

TEST_F(Records, MembersOfALaterVersionSurviveAnUpdate) {
  RepairRecord record;
  record.pauses = {{"i-1", {}}, {"i-2", {}}};
  record.replacements = {{"i-3", "worker", ""}, {"i-4", "worker", ""}};
  Json later = json_of(record);
  later["new"] = 1;
  later["pauses"]["i-1"]["new"] = 2;
  later["pauses"]["i-2"]["new"] = 3;
  later["replacements"][0]["new"] = 4;
  later["replacements"][1]["new"] = 5;
  store_.set(kRepairs.key, later.dump());

  record.pauses.erase("i-2");
  record.replacements.erase(record.replacements.begin());
  record.replacements[0].successor = "i-5";
  ASSERT_TRUE(loop_.run(kRepairs.update(store_, read(kRepairs).object, record)).ok());
  Json expected = json_of(record);
  expected["new"] = 1;
  expected["pauses"]["i-1"]["new"] = 2;
  expected["replacements"][0]["new"] = 5;
  EXPECT_EQ(Json::parse(store_.text(kRepairs.key)), expected);
}

TEST(AppsReports, TheSentencesOfVersion040GetTheirKinds) {
  using enum SwarmProblem::Kind;
  const std::vector<std::tuple<std::string, SwarmProblem::Kind, std::string>> problems = {
      {"The node i-1 is down.", kNodeDown, "i-1"},
      {"The manager i-2 is down.", kNodeDown, "i-2"},
      {"Deploys wait, because a file is damaged.", kUnreadable, ""},
      {"Failed to rotate the database password of shop: no.", kFailedRotation, "shop"},
      {"Scaling the workers from 1 to 2: tasks wait.", kNotice, ""},
      {"db is empty.", kVolumeLoss, ""},
      {"Failed to create the database of shop: no.", kFailure, ""}};
  Json old = Json::parse(R"({"time": "", "applications": [{"name": "shop", "state": "running", "services": [
      {"name": "db", "volume_loss": "db is empty.", "ports": ["53 -> 5353/udp", "80/tcp"]}]}]})");
  for (const auto& each : problems) old["problems"].push_back(std::get<0>(each));
  const AppsReport report = from_text<AppsReport>(old.dump()).value();
  ASSERT_EQ(report.problems.size(), problems.size());
  for (size_t i = 0; i < problems.size(); ++i)
    EXPECT_EQ(std::tie(report.problems[i].message, report.problems[i].kind, report.problems[i].subject), problems[i]);
  EXPECT_THAT(report.applications[0].services[0].published, ElementsAre(testing::Pair("udp", ElementsAre(53U))));
  EXPECT_EQ(Json::parse(to_text(report))["problems"], old["problems"]);
}

TEST(AppsReports, TheCodeOfAProblemDecides) {
  const AppsReport report{"", {}, {{"The node i-1 has no room.", SwarmProblem::kFailure}}};
  EXPECT_EQ(from_text<AppsReport>(to_text(report))->problems.at(0).kind, SwarmProblem::kFailure);
}

TEST_F(Records, AnUpdateClearsAKnownMember) {
  const Record<AppChanges> record = kDesiredApp.of("shop");
  DesiredApp desired;
  desired.is_removed = true;
  store_.set(record.key, to_text(desired));
  ASSERT_TRUE(loop_.run(record.update(store_, read(record).object, {DesiredApp()})).ok());
  EXPECT_FALSE(read(record).value->expected().is_removed);
}

TEST_F(Records, ACachedRecordOutlivesItsDeletion) {
  CachedRecord<VolumeLedger> cached(store_, kVolumeLedger);
  const VolumeLedger ledger{{{"shop", "shop_data", Place("i-1")}}};
  ASSERT_TRUE(loop_.run(cached.load()).ok() && loop_.run(cached.update(ledger)).ok());
  store_.objects.clear();
  EXPECT_EQ(loop_.run(cached.update(ledger)).error().code, Error::kConflict);
  ASSERT_TRUE(loop_.run(cached.load()).ok());
  EXPECT_EQ(cached.value(), ledger);
  EXPECT_TRUE(loop_.run(cached.update(ledger)).ok());
  EXPECT_EQ(read(kVolumeLedger).value, ledger);
}

}  // namespace record_test
}  // namespace terrace
