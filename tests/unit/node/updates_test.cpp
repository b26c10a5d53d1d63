// The leader's part of the reboot locks, and the trial after a reboot.
#include <arpa/inet.h>

#include <cstdlib>
#include <filesystem>

#include <gmock/gmock.h>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "node/runtime/journal.h"
#include "node/updates/name_lookup.h"
#include "node/updates/reboot_trial.h"
#include "node/updates/update_keeper.h"
#include "support/scripted_network.h"

namespace terrace::node::updates_test {

using Json = nlohmann::json;
using Holders = std::vector<RebootHolder>;
using testing::ElementsAre;
using testing::IsEmpty;

class OnVirtualTime : public testing::Test {
 public:
  ~OnVirtualTime() override { std::filesystem::remove_all(root); }
  Task<void> sleep(Duration length) { co_await loop.sleep(length); }
  void write(const std::string& path, const std::string& text) {
    ASSERT_TRUE(files.make_directories(directory_of(root + path), 0755).ok());
    ASSERT_TRUE(files.write_atomic(root + path, text, 0644).ok());
  }

  std::string root = mkdtemp((testing::TempDir() + "updates-XXXXXX").data());
  SystemFileSystem files;
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  Journal log{clock, "test"};
};

class UpdateKeeperTest : public OnVirtualTime {
 public:
  UpdateKeeperTest() {
    network.otherwise([this](const HttpRequest& request) { return respond(checked_json(request.body)); });
  }
  HttpResponse respond(const Json& body) {
    if (!body.contains("success")) {
      const std::string key = base64_decode(text_at(body, "key")).value();
      const Json pair{{"value", base64_encode(key == kFailedReleasesKey ? failed_releases : to_text(locks[key]))}};
      return {200, {}, json_text({{"kvs", Json::array({pair})}})};
    }
    const Json& put = body["success"][0].front();
    const std::string key = base64_decode(text_at(put, "key")).value();
    const std::string value = base64_decode(text_at(put, "value")).value();
    if (key == kFailedReleasesKey) {
      failed_releases = value;
    } else {
      locks[key] = parse_reboot_holders(value).value();
    }
    return {200, {}, R"({"succeeded":true})"};
  }
  Task<Result<bool>> is_gone(std::string instance) { co_return gone.contains(instance); }
  void ask(UpdateRequest request) { keeper.use(Stored<UpdateRequest>{std::move(request), {}}); }
  // Runs a pass. Returns the roles whose reboots are held.
  size_t held_roles() {
    EXPECT_TRUE(loop.run(keeper.reconcile("10.0.0.1:2379")).ok());
    return static_cast<size_t>(std::ranges::count_if(locks, [](const auto& each) {
      return std::ranges::count(each.second, kHoldEntry, &RebootHolder::instance) == 1;
    }));
  }

  std::map<std::string, Holders> locks;
  Holders& workers = locks[reboot_key("worker")];
  std::string failed_releases;
  std::set<std::string> gone;
  std::set<std::string> silent;
  test::ScriptedNetwork network;
  EtcdClient etcd{network, {"ca.pem", "node.pem", "node.key"}};
  UpdateKeeper keeper{{clock, etcd, log, [this](std::string each) { return is_gone(std::move(each)); },
                       [this](const std::string& each) { return !silent.contains(each); }}};
};

TEST_F(UpdateKeeperTest, FreesThePlacesOfTheGoneInEveryRole) {
  ask({});
  for (const char* role : {"etcd", "worker", "admiral"})
    locks[reboot_key(role)] = {{"i-1", "b", "t"}, {"i-2", "b", "t"}};
  gone = {"i-2"};
  EXPECT_EQ(held_roles(), 0U);
  for (const auto& [key, holders] : locks) EXPECT_EQ(holders, (Holders{{"i-1", "b", "t"}})) << key;
  EXPECT_THAT(keeper.report().rebooting, ElementsAre("i-1"));
}

TEST_F(UpdateKeeperTest, AHoldEndsOnlyWithARequestThatWasRead) {
  ask({"1", UpdateHold{"ada", "", 1}});
  EXPECT_EQ(held_roles(), 3U);
  EXPECT_EQ(keeper.report().request, "1");
  workers.clear();  // any node can do that
  EXPECT_EQ(held_roles(), 3U);
  keeper.reset();
  keeper.use(fail_with(Error::kTimeout, "S3"));
  EXPECT_EQ(held_roles(), 3U);
  ask({"2"});
  EXPECT_EQ(held_roles(), 0U);
  keeper.use(fail_with(Error::kDamaged, "not JSON"));
  EXPECT_EQ(held_roles(), 3U);
}

TEST_F(UpdateKeeperTest, EachFailureOfAnUpdateStopsAllRolesUntilItIsDismissed) {
  const std::vector<std::function<void()>> failures = {[&] { workers[0].failure = "It has no network"; },
                                                       [&] { gone = {"i-1"}; },
                                                       [&] {
                                                         silent = {"i-1"};
                                                         EXPECT_EQ(held_roles(), 0U);
                                                         loop.run(sleep(std::chrono::minutes(10)));
                                                       }};
  for (const std::function<void()>& fail : failures) {
    gone = silent = {};
    failed_releases = "1.0";
    workers = {{"i-1", "b", "t", "2.0"}};
    ask({});
    EXPECT_EQ(held_roles(), 0U);
    fail();
    EXPECT_EQ(held_roles(), 3U);
    gone = {"i-1"};
    EXPECT_EQ(held_roles(), 3U) << "a replacement does not let the next node try";
    ASSERT_EQ(keeper.report().failed.size(), 1U);
    ask({"2", std::nullopt, {keeper.report().failed[0].id}});
    EXPECT_EQ(held_roles(), 0U);
    EXPECT_THAT(workers, IsEmpty());
    EXPECT_EQ(failed_releases, "2.0\n1.0");
  }
}

// Each probe fails while `broken` has its name.
class FakeProbes final : public ContainerProbes {
 public:
  Task<Status<>> start_container() override { return probe("container"); }
  Task<Status<>> reach_other_nodes() override { return probe("network"); }
  Task<Status<>> resolve_services() override { return probe("names"); }
  Task<Status<>> resolve_outside() override { return probe("outside"); }
  Task<Status<>> request(std::string route) override { return probe(route); }
  Task<Result<std::map<std::string, std::string>>> services(int64_t /*since_s*/) override {
    if (broken.contains("docker")) co_return Failure{"docker"};
    std::map<std::string, std::string> faults;
    faults["web"] = broken.contains("web") ? "it exited" : "";
    co_return faults;
  }
  Task<Status<>> probe(std::string name) const {
    if (broken.contains(name)) co_return Failure{name};
    co_return Status<>();
  }
  std::set<std::string> broken;
};

class RebootTrialTest : public OnVirtualTime {
 public:
  RebootTrial reboot(bool is_update, bool has_substitute) {
    RebootTrial before(probes, files, clock, log, root + "/trial.json", "before");
    before.end();
    EXPECT_TRUE(loop.run(before.prepare(is_update, has_substitute, routes)).ok());
    EXPECT_EQ(before.trouble(), "");
    return {probes, files, clock, log, root + "/trial.json", "after"};
  }
  bool passes_in_time(RebootTrial& trial) {
    loop.run(trial.check(routes));
    loop.run(sleep(kUpdateObservation));
    loop.run(trial.check(routes));
    return trial.trouble().empty();
  }
  FakeProbes probes;
  std::set<std::string> routes = {"shop"};
};

TEST_F(RebootTrialTest, AnUpdateWaitsUntilDockerListsItsServices) {
  probes.broken = {"docker"};
  RebootTrial trial(probes, files, clock, log, root + "/trial.json", "before");
  EXPECT_FALSE(loop.run(trial.prepare(true, true, routes)).ok());
  EXPECT_TRUE(loop.run(trial.prepare(false, true, routes)).ok());
}

TEST_F(RebootTrialTest, OnlyWhatWorkedBeforeMustWorkAgain) {
  for (const std::string part : {"container", "network", "names", "outside", "shop", "web"}) {
    for (const bool has_substitute : {true, false}) {
      probes.broken = {};
      RebootTrial trial = reboot(true, has_substitute);
      probes.broken = {part};
      EXPECT_FALSE(passes_in_time(trial)) << part;
      EXPECT_THAT(trial.trouble(), testing::HasSubstr(part));
      EXPECT_EQ(trial.keeps_tasks_away(), has_substitute && (part == "container" || part == "network")) << part;
      EXPECT_EQ(trial.keeps_requests_away(), has_substitute && part != "web" && part != "names" && part != "outside")
          << part;
      probes.broken = {};
      EXPECT_TRUE(passes_in_time(trial)) << part;
    }
    probes.broken = {part};
    RebootTrial trial = reboot(true, true);
    EXPECT_TRUE(passes_in_time(trial)) << part;
  }
}

TEST_F(RebootTrialTest, WhatAnUpdateHasBrokenIsDueAfterTheNextOne) {
  for (const bool works_again : {false, false, true}) {
    RebootTrial trial = reboot(true, true);
    probes.broken = {works_again ? "" : "network"};
    EXPECT_EQ(passes_in_time(trial), works_again);
    trial.end();
  }
  probes.broken = {"network"};
  RebootTrial trial = reboot(true, true);
  EXPECT_TRUE(passes_in_time(trial));
}

TEST_F(RebootTrialTest, OnlyAnUpdateIsObserved) {
  for (const bool is_update : {true, false}) {
    RebootTrial trial = reboot(is_update, true);
    EXPECT_NE(trial.trouble(), "");
    loop.run(trial.check(routes));
    EXPECT_EQ(trial.trouble().empty(), !is_update);
    EXPECT_FALSE(trial.keeps_tasks_away() || trial.keeps_requests_away());
  }
}

TEST_F(RebootTrialTest, ARemovedRouteIsNotAwaited) {
  RebootTrial trial = reboot(false, true);
  probes.broken = {"shop"};
  routes.clear();
  EXPECT_TRUE(passes_in_time(trial));
}

TEST_F(RebootTrialTest, ADamagedFileFailsTheTrialUntilItIsEnded) {
  const std::string path = root + "/trial.json";
  reboot(true, true);
  const std::string whole = *files.read(path);
  for (size_t size = 0; size <= whole.rfind('}'); ++size) {
    write("/trial.json", whole.substr(0, size));
    RebootTrial trial(probes, files, clock, log, path, "after");
    EXPECT_FALSE(passes_in_time(trial)) << size;
    EXPECT_FALSE(trial.keeps_tasks_away() || trial.keeps_requests_away());
    trial.end();
    EXPECT_EQ(trial.trouble(), "");
    EXPECT_FALSE(files.exists(path));
  }
}

// A name server that finds the name if `answers` is not 0.
class OneAnswer final : public Readiness {
 public:
  OneAnswer(char code, char answers) : code_(code), answers_(answers) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::bind(socket_.get(), address(), size_), 0);
    EXPECT_EQ(::getsockname(socket_.get(), address(), &size_), 0);
    server.port = ntohs(address_.sin_port);
  }
  Task<bool> ready(int /*fd*/, Want /*want*/, Duration /*timeout*/) override {
    query.resize(static_cast<size_t>(::recvfrom(socket_.get(), query.data(), query.size(), 0, address(), &size_)));
    std::string answer = query;
    answer[3] = code_;
    answer[7] = answers_;
    co_return ::sendto(socket_.get(), answer.data(), answer.size(), 0, address(), size_) > 0;
  }
  SocketAddress server{"127.0.0.1", 0};
  std::string query = std::string(512, ' ');

 private:
  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }
  Descriptor socket_{::socket(AF_INET, SOCK_DGRAM, 0)};
  sockaddr_in address_{};
  socklen_t size_ = sizeof address_;
  char code_;
  char answers_;
};

TEST_F(OnVirtualTime, ANameIsFoundOnlyWithAnAddress) {
  for (const char code : {'\0', '\2', '\3'}) {
    for (const char answers : {'\0', '\1'}) {
      OneAnswer dns(code, answers);
      EXPECT_EQ(loop.run(has_address(dns, new_lookup_socket(), dns.server, "shop_db.x", std::chrono::seconds(1))),
                code == 0 && answers == 1);
      EXPECT_EQ(dns.query.substr(12), std::string("\7shop_db\1x\0\0\1\0\1", 15));
    }
  }
}

}  // namespace terrace::node::updates_test
