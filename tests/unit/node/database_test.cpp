// What the simulation and the test with PostgreSQL leave out: the schedule, the idle requests, and Docker's documents.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/age.h"
#include "compose/files.h"
#include "node/alarm_metrics.h"
#include "node/apps/runs/secret_users.h"
#include "node/database/database_keeper.h"
#include "node/swarm/departures.h"

namespace terrace::node {
namespace database_test {

using Json = nlohmann::json;
using std::chrono::hours;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class FakeWorld final : public DurableStore, public DatabaseEffects, public Log {
 public:
  std::optional<StoredObject> book;
  std::map<std::string, StoredUrl> urls;
  std::map<std::string, std::string> passwords;  // by login
  bool has_server = true;
  int requests = 0;
  int lookups = 0;  // of the server

  Task<Result<std::optional<StoredObject>>> get(std::string, size_t) override {
    ++requests;
    co_return book;
  }
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override {
    return put_if_match(std::move(key), std::move(content), "");
  }
  Task<Result<bool>> put_if_match(std::string, std::string content, std::string) override {
    ++requests;
    book = StoredObject{std::move(content), "etag"};
    co_return true;
  }
  Task<Status<>> put(std::string, std::string) override { std::abort(); }
  Task<Result<std::vector<std::string>>> list_keys(std::string) override { std::abort(); }
  Task<Result<std::map<std::string, RotationRequest>>> read_requests(std::set<std::string>) override {
    ++requests;
    co_return std::map<std::string, RotationRequest>();
  }
  Task<Result<std::map<std::string, StoredUrl>>> read_urls(std::set<std::string>) override {
    ++requests;
    co_return urls;
  }
  Task<Status<UrlWriteError>> write_url(std::string app, std::string url, bool) override {
    urls[app] = describe_url(app, std::to_string(++requests), url);
    co_return Status<UrlWriteError>();
  }
  Task<Status<>> store_roots() override { co_return Status<>(); }
  Task<Result<DatabaseServer>> find_server() override {
    ++lookups;
    if (!has_server) co_return Failure{"no server."};
    co_return DatabaseServer();
  }
  Task<Status<>> change_login(DatabaseServer, LoginChange change) override {
    passwords[change.login] = change.password;
    co_return Status<>();
  }
  std::string new_password() override { return std::to_string(requests); }
  bool enabled(LogLevel) const override { return false; }
  void write(LogLevel, std::string_view) override {}
};

auto is_one_problem(SwarmProblem::Kind kind, const std::string& words) {
  return ElementsAre(testing::FieldsAre(HasSubstr(words), kind, testing::_));
}

class Databases : public testing::Test {
 protected:
  Task<void> passes(Duration length, Duration interval) {
    const DatabaseKeeper::IsUsed is_used = [this](const std::string&, const std::string&) { return is_used_; };
    for (const Duration end = clock_.monotonic() + length; clock_.monotonic() < end;) {
      keeper_.reconcile(apps_, is_used);
      co_await loop_.sleep(interval);
    }
  }
  void run_for(Duration length, Duration interval = seconds(1)) { loop_.run(passes(length, interval)); }
  AlarmSample sample(const std::set<std::string>& sent) const {
    const AppsReport report{rfc3339(clock_.wall()), {}, keeper_.problems()};
    return sample_for_alarms({whole_seconds(clock_.wall()), std::vector<Machine>(), 0, {}, report}, sent);
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  FakeWorld world_;
  TaskGroup tasks_{loop_};
  DatabaseKeeper keeper_{clock_, tasks_, world_, world_, world_};
  std::set<std::string> apps_ = {"shop"};
  bool is_used_ = false;
};

TEST_F(Databases, NoApplicationCostsNoRequest) {
  apps_.clear();
  keeper_.expect_requests();
  run_for(seconds(10));
  EXPECT_EQ(world_.requests + world_.lookups, 0);
}

TEST_F(Databases, RestsForThirtyDaysAndThenRotates) {
  run_for(seconds(10));
  EXPECT_EQ(world_.urls.at("shop").login, "shop_a");
  const int before = world_.requests + world_.lookups;
  run_for(hours(30 * 24 - 1), hours(1));
  EXPECT_EQ(world_.requests + world_.lookups, before);
  clock_.advance(hours(1));
  run_for(seconds(10));
  EXPECT_EQ(world_.urls.at("shop").login, "shop_b");
  EXPECT_EQ(world_.passwords.at("shop_a"), "");
}

TEST_F(Databases, BacksOffAndCountsAFailedRotationOnce) {
  world_.has_server = false;
  run_for(hours(1));
  EXPECT_EQ(world_.lookups, 16);  // 10, 20, 40, 80 and 160 seconds apart, then five minutes
  EXPECT_THAT(keeper_.problems(),
              is_one_problem(SwarmProblem::kFailure, "Failed to create the database of shop: no server."));
  EXPECT_EQ(sample({}).metrics.at("Failures"), 0);
  world_.has_server = true;
  run_for(seconds(310));
  EXPECT_THAT(keeper_.problems(), IsEmpty());

  world_.has_server = false;
  clock_.advance(hours(30 * 24));
  run_for(seconds(5));
  const AlarmSample first = sample({});
  EXPECT_EQ(first.metrics.at("Failures"), 1);
  run_for(seconds(60));
  EXPECT_EQ(sample(first.failures).metrics.at("Failures"), 0);
}

TEST_F(Databases, ReportsAnOldPasswordThatStaysInUse) {
  run_for(seconds(10));
  is_used_ = true;
  clock_.advance(hours(30 * 24));
  run_for(seconds(10));
  EXPECT_THAT(keeper_.problems(), IsEmpty());
  run_for(hours(3), hours(1));
  EXPECT_THAT(keeper_.problems(), is_one_problem(SwarmProblem::kFailedRotation, "still uses the old password"));
  EXPECT_NE(world_.passwords.at("shop_a"), "");
}

TEST_F(Databases, ADamagedOrLostBookChangesNoPassword) {
  run_for(seconds(10));
  const std::map<std::string, std::string> before = world_.passwords;
  world_.book.value().body = "{}";
  keeper_.expect_requests();
  run_for(seconds(5));
  EXPECT_THAT(keeper_.problems(), is_one_problem(SwarmProblem::kFailure, "databases.json is damaged"));
  world_.book.reset();
  run_for(seconds(20));
  EXPECT_THAT(keeper_.problems(), is_one_problem(SwarmProblem::kNotice, "terrace apps secret remove"));
  EXPECT_EQ(world_.passwords, before);

  // The tasks keep their login after the secret was removed.
  is_used_ = true;
  world_.urls.clear();
  keeper_.expect_requests();
  run_for(seconds(10));
  EXPECT_EQ(world_.urls.at("shop").login, "shop_b");
  EXPECT_EQ(world_.passwords.at("shop_a"), before.at("shop_a"));
}

Json spec_with(const std::string& version) {
  const Json secret = {{"SecretName", "shop_db_" + short_hash(version)}};
  return {{"ContainerSpec", {{"Secrets", Json::array({secret})}}}};
}

Json service_with(const std::string& version) {
  return {{"ID", "s"}, {"Spec", {{"Name", "shop_web"}, {"TaskTemplate", spec_with(version)}}}};
}

Json old_task(const char* state, const char* desired, const char* node = "n") {
  return {{"ServiceID", "s"},
          {"NodeID", node},
          {"Spec", spec_with("old")},
          {"DesiredState", desired},
          {"Status", {{"State", state}}}};
}

bool has_old(const Json& service, const std::vector<Json>& tasks = {}) {
  return has_secret_version({{parse_service(service)}, parse_tasks(tasks)}, "shop", "old");
}

TEST(SecretUsers, ATaskCountsUntilItHasEnded) {
  Json service = service_with("new");
  for (const char* state : {"assigned", "preparing", "starting", "running"})
    EXPECT_TRUE(has_old(service, {old_task(state, "shutdown")})) << state;
  for (const char* state : {"complete", "failed", "rejected", "shutdown", "orphaned"})
    EXPECT_FALSE(has_old(service, {old_task(state, "shutdown")})) << state;
  EXPECT_TRUE(has_old(service, {old_task("pending", "running", "")}));
  EXPECT_FALSE(has_old(service, {old_task("pending", "shutdown", "")}));
}

TEST(SecretUsers, AServiceCountsWhileItCanStartATask) {
  EXPECT_TRUE(has_old(service_with("old")));
  Json service = service_with("new");
  service["PreviousSpec"] = service_with("old")["Spec"];
  service["UpdateStatus"]["State"] = "updating";
  EXPECT_TRUE(has_old(service));
  service["UpdateStatus"]["State"] = "completed";
  EXPECT_FALSE(has_old(service));

  Json run = service_with("old");
  run["Spec"]["Labels"][kRunLabel] = "1";
  run["Spec"]["Mode"]["Replicated"]["Replicas"] = 1;
  EXPECT_TRUE(has_old(run));
  EXPECT_TRUE(has_old(run, {old_task("running", "running")}));
  EXPECT_FALSE(has_old(run, {old_task("complete", "shutdown")}));
}

}  // namespace database_test
}  // namespace terrace::node
