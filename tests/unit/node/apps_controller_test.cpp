// Tests the parts of the application controller against in-memory fakes of S3, SSM, etcd and Docker.
#include <filesystem>
#include <fstream>
#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/registry/ecr_login.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/apps/leader_terms.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/tickets.h"
#include "node/etcd/aws_groups.h"
#include "node/runtime/journal.h"
#include "records/catalog.h"
#include "support/damages.h"
#include "support/memory_file_system.h"

namespace terrace::node {
namespace controller_test {

using Json = nlohmann::json;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kCompose = "services:\n  web:\n    image: nginx\n";

class FakeServices final : public Network, public Processes {
 public:
  struct Value {
    std::string text;
    uint64_t revision = 0;
  };
  std::map<std::string, std::string> bucket;
  std::map<std::string, Value> etcd;
  std::map<std::string, Json> docker = {
      {"/services", Json::array()}, {"/tasks", Json::array()}, {"/nodes", Json::array()}};
  std::vector<std::string> docker_posts;
  std::vector<std::string> deployed;  // the stack of each `docker stack deploy`
  std::string folder;                 // with the files of the last one
  std::string docker_logs;
  std::function<void()> on_logs;  // called once
  ExitStatus deploy_status;
  int secret_version = 1;
  int bucket_writes = 0;
  int64_t token_expires = 0;  // ECR refuses while it is 0
  std::string alarms_request;
  std::string denied;  // a key that may not be read
  bool has_bucket = true;
  bool has_docker = true;

  Task<HttpResult> send(HttpRequest request) override {
    if (!request.unix_socket.empty()) co_return respond_as_docker(request);
    if (request.url.find("/v3/") != std::string::npos) co_return respond_as_etcd(request);
    if (request.url.find(kVolumePathsPath) != std::string::npos) co_return ok(records::to_text(ContainerVolumes()));
    if (request.url.find("//api.ecr.") != std::string::npos) co_return respond_as_ecr();
    if (request.url.find("//monitoring.") != std::string::npos) {
      alarms_request = request.body;
      co_return ok("{}");
    }
    co_return request.url.find("//ssm.") != std::string::npos ? respond_as_ssm(request) : respond_as_s3(request);
  }
  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    if (command.arguments.at(1) != "--config") co_return ExitStatus{};
    deployed.push_back(command.arguments.back());
    folder = command.arguments.at(2);
    output("invalid mount");
    co_return deploy_status;
  }

 private:
  static HttpResponse ok(std::string body) { return HttpResponse{200, {}, std::move(body)}; }
  static std::string etag_of(const std::string& content) { return hex_encode(md5(content)); }
  static HttpResponse missing(const std::string& code) {
    return HttpResponse{404, {}, "<Error><Code>" + code + "</Code><Message>missing</Message></Error>"};
  }

  HttpResult respond_as_docker(const HttpRequest& request) {
    if (!has_docker) return Failure{NetworkError{"no engine"}};
    const std::string target = request.url.substr(std::string("http://docker").size());
    const std::string path = target.substr(0, target.find('?'));
    if (request.method == "POST") docker_posts.push_back(path);
    if (path.ends_with("/logs") && on_logs) std::exchange(on_logs, nullptr)();
    request.on_body(path.ends_with("/logs") ? docker_logs : docker.contains(path) ? docker[path].dump() : "[]");
    return ok("");
  }
  HttpResponse respond_as_etcd(const HttpRequest& request) {
    const Json body = Json::parse(request.body);
    const auto bytes = [](const Json& object, const char* key) { return base64_decode(text_at(object, key)).value(); };
    Json response = Json::object();
    if (request.url.ends_with("/deleterange")) {
      etcd.erase(bytes(body, "key"));
    } else if (request.url.ends_with("/put")) {
      etcd[bytes(body, "key")].text = bytes(body, "value");
    } else if (request.url.ends_with("/range")) {
      for (const auto& [key, value] : etcd) {
        if (!key.starts_with(bytes(body, "key"))) continue;
        response["kvs"].push_back(
            {{"key", base64_encode(key)}, {"value", base64_encode(value.text)}, {"mod_revision", value.revision}});
      }
    } else {
      const Json& put = body["success"][0]["request_put"];
      Value& value = etcd[bytes(put, "key")];
      response["succeeded"] = value.revision == number_at(body["compare"][0], "mod_revision");
      if (flag_at(response, "succeeded")) value = {bytes(put, "value"), value.revision + 1};
    }
    return ok(response.dump());
  }
  HttpResponse respond_as_ecr() const {
    if (token_expires == 0) return HttpResponse{400, {}, R"({"__type": "AccessDeniedException"})"};
    const Json token{{"authorizationToken", base64_encode("AWS:token")}, {"expiresAt", token_expires}};
    return ok(json_text({{"authorizationData", Json::array({token})}}));
  }
  HttpResponse respond_as_ssm(const HttpRequest& request) const {
    const Json body = Json::parse(request.body);
    if (!body.contains("Names")) return HttpResponse{400, {}, R"({"__type": "ParameterNotFound"})"};
    return ok(
        fmt::format(R"({{"Parameters": [{{"Name": {}, "Version": {}}}]}})", body["Names"][0].dump(), secret_version));
  }
  HttpResponse respond_as_s3(const HttpRequest& request) {
    if (!has_bucket) return missing("NoSuchBucket");
    const std::string url = percent_decode(request.url);
    if (url.find("list-type=2") != std::string::npos) {
      const size_t at = url.find("prefix=");
      const std::string prefix = at == std::string::npos ? "" : url.substr(at + 7, url.find('&', at) - at - 7);
      std::string listing;
      for (const auto& [key, content] : bucket) {
        if (key.starts_with(prefix))
          listing += "<Contents><Key>" + key + "</Key><ETag>" + etag_of(content) + "</ETag></Contents>";
      }
      return ok("<ListBucketResult>" + listing + "</ListBucketResult>");
    }
    const std::string key = url.substr(url.find("etcd/"));
    if (key == denied) return HttpResponse{403, {}, "<Error><Code>AccessDenied</Code></Error>"};
    if (request.method == "GET")
      return bucket.contains(key) ? HttpResponse{200, {{"ETag", etag_of(bucket[key])}}, bucket[key]}
                                  : missing("NoSuchKey");
    const std::string* expected = find_header(request.headers, "If-Match");
    if (expected != nullptr && *expected != etag_of(bucket[key]))
      return HttpResponse{412, {}, "<Error><Code>PreconditionFailed</Code></Error>"};
    ++bucket_writes;
    bucket[key] = request.body;
    if (request.method == "DELETE") bucket.erase(key);
    return ok("");
  }
};

class AppsController : public testing::Test {
 protected:
  AppsController() { EXPECT_NE(mkdtemp(root_.data()), nullptr); }
  ~AppsController() override { std::filesystem::remove_all(root_); }

  static aws::ClientConfig client_config() {
    aws::ClientConfig config;
    config.region = "eu-west-1";
    return config;
  }
  // Stores a request as `terrace apps deploy` does, but without the notification.
  void request(const std::string& app, const std::string& version) {
    DesiredApp desired;
    desired.request = desired.version = version;
    fake_.bucket[kDesiredApp.of(app).key] = to_text(desired);
    fake_.bucket[kAppVersion.of(app).of(version).key] = to_text(AppVersion{{{"compose.yaml", kCompose}}, "me", ""});
  }
  void commit(const std::string& app, const std::string& compose) {
    std::filesystem::create_directories(root_ + "/stacks/" + app);
    std::ofstream(root_ + "/stacks/" + app + "/compose.yaml") << compose;
  }
  // Adds the service shop_web with two tasks on node a, and an empty node b.
  void run_on_one_of_two_nodes() {
    const Json labels{{kStackLabel, "shop"}, {kDeployLabel, "d"}};
    const Json mode{{"Replicated", {{"Replicas", 2}}}};
    fake_.docker["/services"].push_back(
        {{"ID", "s"}, {"Spec", {{"Name", "shop_web"}, {"Labels", labels}, {"Mode", mode}}}});
    for (const std::string id : {"a", "b"}) {
      const Json spec{{"Availability", "active"}, {"Labels", {{"instance", "i-" + id}}}};
      fake_.docker["/nodes"].push_back({{"ID", id}, {"Spec", spec}, {"Status", {{"State", "ready"}}}});
      fake_.docker["/tasks"].push_back({{"ServiceID", "s"}, {"NodeID", "a"}, {"DesiredState", "running"}});
    }
  }
  void let_tasks_run() {
    int slot = 0;
    for (Json& task : fake_.docker["/tasks"]) {
      task["Slot"] = ++slot;
      task["Status"] = {{"State", "running"}, {"ContainerStatus", {{"ContainerID", "c"}}}};
    }
  }
  // Returns the warnings that a part adds to shop_web.
  std::map<std::string, std::string> warnings_of(const auto& part) {
    AppsReport report;
    report.applications.push_back(report_of("shop", {}, {}, observed_.services("shop")));
    part.add_to(report);
    return report.applications[0].services.at(0).warnings;
  }
  bool refresh_after(Duration later) {
    clock_.advance(later);
    EXPECT_TRUE(loop_.run(observed_.refresh()).ok());
    return loop_.run(desired_.refresh(observed_.records())).value();
  }
  // Lets background tasks finish, on virtual time.
  Task<void> settle() { co_await loop_.sleep(seconds(1)); }
  void deploy_pass() {
    refresh_after(minutes(1));
    EXPECT_TRUE(loop_.run(deployer_.reconcile(nullptr, {}, {})).ok());
    loop_.run(settle());
    EXPECT_FALSE(deployer_.is_busy());
  }
  Applications::Parts term_parts() {
    return {loop_, clock_,  files_,    random_, fake_, fake_,    client_,    store_,
            etcd_, docker_, settings_, root_,   log_,  &groups_, &activity_, watch_};
  }
  AppRecord stored_record(const std::string& app) {
    return from_text<AppRecord>(fake_.etcd.at(kAppRecordKeys + app).text).value();
  }

  std::string root_ = testing::TempDir() + "apps-XXXXXX";
  SystemFileSystem files_;
  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  FakeServices fake_;
  SeededRandom random_{1};
  Journal log_{clock_, "test"};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  aws::ClientConfig config_ = client_config();
  aws::Client client_{loop_, fake_, random_, models_, keys_, config_, log_};
  BucketStore store_{client_, "bucket"};
  EtcdClient etcd_{fake_, {}};
  DockerEngine docker_{fake_, fake_, "fake.sock"};
  Settings settings_;
  Activity activity_{loop_};
  AwsGroups groups_{loop_, client_, "harbor", "harbor-etcd"};
  DesiredState desired_{store_, client_, clock_, activity_, "harbor", log_};
  RecordStore record_store() { return {store_, etcd_, "etcd:2379", log_}; }
  ObservedState observed_{docker_, record_store(), clock_};
  AppBackups backups_;
  VolumeKeeper volumes_{{clock_, store_, groups_, docker_, observed_, [this] { return &backups_; }, log_}};
  BucketWatch watch_{store_, clock_, activity_};
  StackSettings stacks_;
  test::MemoryFileSystem memory_;
  int hurries_ = 0;
  TaskGroup tasks_{loop_};
  Deployer deployer_{clock_,
                     tasks_,
                     {memory_, random_, fake_, client_, store_, docker_, settings_, observed_, volumes_.ledger(),
                      std::bind_front(&VolumeKeeper::place, &volumes_), stacks_, log_, root_,
                      [](const std::string&) { return std::string(); }, fake_},
                     desired_,
                     observed_,
                     [this] { ++hurries_; }};
};

TEST_F(AppsController, DesiredStateReloadsAfterANotificationOrAMinute) {
  EXPECT_TRUE(refresh_after(seconds(0)));
  request("shop", "v1");
  EXPECT_FALSE(refresh_after(seconds(3)));
  fake_.bucket[kAppsNotification.key] = "1";
  EXPECT_TRUE(refresh_after(seconds(1))) << "after activity, each pass polls the notification";
  EXPECT_EQ(desired_.find("shop")->version, "v1");
  request("shop", "v2");
  EXPECT_TRUE(refresh_after(minutes(1)));
  EXPECT_EQ(desired_.find("shop")->version, "v2");
  EXPECT_FALSE(refresh_after(minutes(2)));
  fake_.bucket[kAppsNotification.key] = "2";
  EXPECT_FALSE(refresh_after(seconds(2))) << "without activity, it is polled every three seconds";
  EXPECT_TRUE(refresh_after(seconds(1)));
}

TEST_F(AppsController, ANewRequestCallsForOnePassWhileTheNodeIsActive) {
  ChangeWatch watch(store_, docker_, activity_);
  const auto polls = [&] { return std::vector{loop_.run(watch.poll(false)), loop_.run(watch.poll(false))}; };
  EXPECT_THAT(polls(), ElementsAre(false, false));
  fake_.bucket[kAppsNotification.key] = "1";
  EXPECT_THAT(polls(), ElementsAre(true, false));
  fake_.bucket[kAppsNotification.key] = "2";
  clock_.advance(minutes(2));
  EXPECT_THAT(polls(), ElementsAre(false, false));
  activity_.note();
  fake_.has_bucket = false;
  EXPECT_THAT(polls(), ElementsAre(false, false));
  fake_.has_bucket = true;
  EXPECT_THAT(polls(), ElementsAre(true, false));
}

TEST_F(AppsController, TheEndOfARunCallsForOnePass) {
  ChangeWatch watch(store_, docker_, activity_);
  for (const std::string end : {"complete", "failed", "rejected", "shutdown", "orphaned"}) {
    fake_.docker["/tasks"].push_back({{"ID", end}, {"NodeID", "a"}, {"Status", {{"State", "running"}}}});
    EXPECT_FALSE(loop_.run(watch.poll(true)));
    fake_.docker["/tasks"].back()["Status"]["State"] = end;
    EXPECT_TRUE(loop_.run(watch.poll(true))) << end;
    EXPECT_FALSE(loop_.run(watch.poll(true))) << end;
  }
}

TEST_F(AppsController, DesiredStateSkipsInvalidRequests) {
  request("shop", "v1");
  request("No_Name", "v1");
  fake_.bucket[kDesiredApp.of("broken").key] = "{";
  refresh_after(seconds(0));
  EXPECT_THAT(desired_.apps(), ElementsAre(testing::Key("shop")));
}

TEST_F(AppsController, AMissingBucketIsAnErrorAndNotAnEmptyState) {
  fake_.has_bucket = false;
  EXPECT_FALSE(loop_.run(store_.get(kAppsNotification.key, kNoLimit)).ok());
  EXPECT_FALSE(loop_.run(store_.list_keys(kDesiredApp.prefix())).ok());
  EXPECT_FALSE(loop_.run(desired_.refresh({})).ok());
  EXPECT_FALSE(desired_.is_loaded());
}

TEST_F(AppsController, DesiredStateFollowsTheSecretsInUse) {
  AppRecord record;
  record.secrets["password"] = "old";
  ASSERT_TRUE(loop_.run(observed_.refresh()).ok());
  ASSERT_TRUE(loop_.run(observed_.write_record("shop", record)).ok());
  refresh_after(seconds(0));
  ASSERT_NE(desired_.secret_versions("shop"), nullptr);
  const std::string before = desired_.secret_versions("shop")->at("password");
  ++fake_.secret_version;
  refresh_after(minutes(1));
  EXPECT_NE(desired_.secret_versions("shop")->at("password"), before);
}

TEST_F(AppsController, ObservedStateSurvivesAFailedPoll) {
  run_on_one_of_two_nodes();
  refresh_after(seconds(0));
  fake_.has_docker = false;
  EXPECT_FALSE(loop_.run(observed_.refresh()).ok());
  EXPECT_EQ(observed_.services("shop").size(), 1U);
}

TEST_F(AppsController, RepositorySyncChangesNothingFromACheckoutThatMayBeStale) {
  RepositorySync sync(files_, clock_, store_, desired_, root_, settings_, stacks_);
  const auto version_after = [&](Duration later) {
    refresh_after(later);
    EXPECT_TRUE(loop_.run(sync.reconcile()).ok());
    return from_text<DesiredApp>(fake_.bucket.at(kDesiredApp.of("shop").key))->version;
  };
  commit("shop", kCompose);
  commit("broken", "services: [");
  ASSERT_TRUE(loop_.run(sync.reconcile()).ok());
  EXPECT_THAT(fake_.bucket, IsEmpty()) << "the desired state is not loaded yet";
  const std::string first = version_after(seconds(0));
  EXPECT_TRUE(fake_.bucket.contains(kAppVersion.of("shop").of(first).key));
  EXPECT_THAT(sync.problems(), ElementsAre(HasSubstr("stacks/broken")));
  commit("shop", std::string(kCompose) + "    command: serve\n");
  EXPECT_EQ(version_after(minutes(1)), first);
  EXPECT_NE(version_after(minutes(1)), first);
}

TEST_F(AppsController, DeployerRetriesATimeoutAndLetsApplicationsTakeTurns) {
  request("blog", "v1");
  request("shop", "v1");
  fake_.deploy_status.timed_out = true;
  deploy_pass();
  EXPECT_EQ(stored_record("blog").phase, AppPhase::kDeploying);
  fake_.deploy_status = {};
  deploy_pass();
  deploy_pass();
  EXPECT_THAT(fake_.deployed, ElementsAre("blog", "shop", "blog"));
  EXPECT_THAT(stored_record("blog").services, ElementsAre("web"));
}

TEST_F(AppsController, ADeployFailsAtOnceIfNoNodeFitsItsImage) {
  const Json graviton{{"ID", "a"}, {"Description", {{"Platform", {{"Architecture", "aarch64"}}}}}};
  fake_.docker["/nodes"].push_back(graviton);
  fake_.docker["/distribution/nginx/json"] = Json::parse(R"({"Descriptor": {"digest": "sha256:1"}, "Platforms": [
      {"os": "linux", "architecture": "amd64"}, {"os": "windows", "architecture": "arm64"},
      {"os": "unknown", "architecture": "unknown"}]})");
  request("shop", "v1");
  deploy_pass();
  EXPECT_EQ(stored_record("shop").phase, AppPhase::kFailed);
  EXPECT_THAT(stored_record("shop").why, HasSubstr("No node can run the image of web. nginx is built for amd64, and"));
  EXPECT_THAT(fake_.deployed, IsEmpty());
  fake_.docker["/nodes"].push_back(graviton);
  fake_.docker["/nodes"][1]["Description"]["Platform"]["Architecture"] = "x86_64";
  request("shop", "v2");
  deploy_pass();
  EXPECT_THAT(fake_.deployed, ElementsAre("shop"));
  EXPECT_THAT(memory_.text(fake_.folder + "/compose.json"), HasSubstr("node.platform.arch != aarch64"));
}

TEST_F(AppsController, AVersionOfAnOlderAgentKeepsTheImagesThatRun) {
  request("shop", "v1");
  run_on_one_of_two_nodes();
  Json& spec = fake_.docker["/services"][0]["Spec"];
  spec["Labels"][kVersionLabel] = "v1";
  spec["TaskTemplate"]["ContainerSpec"]["Image"] = "nginx:latest@sha256:old";
  fake_.docker["/distribution/" + percent_encode("nginx:latest@sha256:old", true) + "/json"] =
      Json::parse(R"({"Platforms": [{"os": "linux", "architecture": "amd64"}]})");
  const AppTarget target{"v1", {}};
  fake_.etcd[std::string(kAppRecordKeys) + "shop"].text =
      to_text(AppRecord{"v1", AppPhase::kRunning, target, "d", {"web"}, {}, 0, target, "", ""});
  deploy_pass();
  EXPECT_EQ(from_text<AppVersion>(fake_.bucket.at(kAppVersion.of("shop").of("v1").key))->images,
            (PinnedImages{{"web", "nginx:latest@sha256:old"}}));
  EXPECT_EQ(from_text<AppVersion>(fake_.bucket.at(kAppVersion.of("shop").of("v1").key))->architectures,
            (ImageArchitectures{{"web", {"amd64"}}}));
  EXPECT_THAT(fake_.deployed, IsEmpty());
}

TEST_F(AppsController, TheSameFilesWithOtherImagesOrSecretsAreAnotherVersion) {
  const auto add = [&](const SecretVersions& secrets, const std::optional<PinnedImages>& images) {
    const AppVersion version{{{"compose.yaml", kCompose}}, "me", "", {}, secrets, images};
    return loop_.run(add_version(store_, "shop", "v1", version)).value();
  };
  const PinnedImages first{{"web", "nginx@1"}}, second{{"web", "nginx@2"}};
  for (const auto& images : {std::optional<PinnedImages>(), {first}, {}, {first}}) EXPECT_EQ(add({}, images), "v1");
  const std::set<std::string> names = {"v1", add({}, second), add({}, second), add({{"key", "1"}}, {}),
                                       add({{"key", "2"}}, {})};
  EXPECT_EQ(names.size(), 4U);
  EXPECT_EQ(from_text<AppVersion>(fake_.bucket.at(kAppVersion.of("shop").of("v1").key))->images, first);
}

TEST_F(AppsController, TheDeployFollowsALookUpWithoutAPause) {
  request("shop", "v1");
  DesiredApp desired = from_text<DesiredApp>(fake_.bucket.at(kDesiredApp.of("shop").key)).value();
  desired.looks_up = true;
  fake_.bucket[kDesiredApp.of("shop").key] = to_text(desired);
  deploy_pass();
  EXPECT_EQ(hurries_, 1);
  deploy_pass();
  EXPECT_THAT(fake_.deployed, ElementsAre("shop"));
  EXPECT_EQ(hurries_, 2) << "the next application's turn";
}

TEST_F(AppsController, DeployerDoesNotRetryARejectedVersion) {
  request("shop", "v1");
  fake_.deploy_status.code = 1;
  deploy_pass();
  deploy_pass();
  EXPECT_THAT(fake_.deployed, ElementsAre("shop"));
  EXPECT_EQ(stored_record("shop").phase, AppPhase::kFailed);
  EXPECT_EQ(stored_record("shop").why, "invalid mount");
}

TEST_F(AppsController, DeployerStopsIfAnotherLeaderWroteTheRecord) {
  request("shop", "v1");
  refresh_after(seconds(0));
  RecordStore other = record_store();
  ASSERT_TRUE(loop_.run(other.refresh()).ok());
  AppRecord theirs;
  theirs.request = "theirs";
  ASSERT_TRUE(loop_.run(other.write("shop", theirs)).ok());
  EXPECT_FALSE(loop_.run(deployer_.reconcile(nullptr, {}, {})).ok());
  loop_.run(settle());
  EXPECT_THAT(fake_.deployed, IsEmpty());
  EXPECT_EQ(stored_record("shop"), theirs);
}

TEST_F(AppsController, RecordsAreTakenOverOnceAndThenEtcdDoesNotCount) {
  request("shop", "v1");
  fake_.etcd[std::string(kAppRecordKeys) + "shop"] = {"damaged", 7};
  deploy_pass();
  const AppRecord deployed = stored_record("shop");
  refresh_after(seconds(2));
  AppRecord forged = deployed;
  forged.target = {"v0", {{"web", 0}}};
  for (const std::string& text : {to_text(forged), std::string("damaged"), std::string()}) {
    fake_.etcd[std::string(kAppRecordKeys) + "shop"].text = text;
    if (text.empty()) fake_.etcd.clear();
    RecordStore records = record_store();  // as on a new leader
    ASSERT_TRUE(loop_.run(records.refresh()).ok());
    EXPECT_EQ(records.records(), (AppRecords{{"shop", deployed}}));
  }
}

TEST_F(AppsController, AFormerLeaderCannotOverwriteTheRecordsInTheBucket) {
  RecordStore former = record_store();
  ASSERT_TRUE(loop_.run(former.refresh()).ok());
  request("shop", "v1");
  deploy_pass();
  EXPECT_EQ(stored_record("shop"), *observed_.record("shop")) << "etcd has a copy";
  EXPECT_FALSE(loop_.run(former.write("shop", AppRecord{})).ok());
  ASSERT_TRUE(loop_.run(former.refresh()).ok());
  EXPECT_EQ(former.records(), observed_.records());
  EXPECT_TRUE(loop_.run(former.write("shop", std::nullopt)).ok());
  EXPECT_THAT(former.records(), IsEmpty());
  EXPECT_THAT(fake_.etcd, IsEmpty());
}

TEST_F(AppsController, DeployerDeletesTheRecordButKeepsTheVersions) {
  request("shop", "v1");
  deploy_pass();
  DesiredApp removed = *desired_.find("shop");
  removed.is_removed = true;
  ASSERT_TRUE(loop_.run(desired_.write("shop", {removed})).ok());
  deploy_pass();
  EXPECT_THAT(fake_.etcd, IsEmpty());
  EXPECT_TRUE(fake_.bucket.contains(kAppVersion.of("shop").of("v1").key));
}

TEST_F(AppsController, RebalancerWaitsForNewNodesAndRolloutsAndTriesEverMoreRarely) {
  HistoryKeeper history(store_, desired_, observed_, clock_);
  Rebalancer rebalancer(docker_, observed_, history, clock_, log_);
  const auto updates_after = [&](Duration later) {
    refresh_after(later);
    rebalancer.observe();
    EXPECT_TRUE(loop_.run(rebalancer.reconcile()).ok());
    return fake_.docker_posts.size();
  };
  run_on_one_of_two_nodes();
  let_tasks_run();
  EXPECT_EQ(updates_after(minutes(5)), 0U) << "the nodes are new";
  ASSERT_TRUE(loop_.run(observed_.write_record("shop", AppRecord{})).ok());
  EXPECT_EQ(updates_after(minutes(1)), 0U) << "shop is deploying";
  EXPECT_THAT(warnings_of(rebalancer), IsEmpty());
  ASSERT_TRUE(loop_.run(observed_.delete_record("shop")).ok());
  ASSERT_TRUE(loop_.run(observed_.write_record("blog", AppRecord{})).ok());
  EXPECT_EQ(updates_after(seconds(2)), 1U) << "another application's deploy does not matter";
  for (const int delay : {1, 2, 4, 8, 16, 30, 30}) {
    fake_.docker_posts.clear();
    EXPECT_EQ(updates_after(minutes(delay) - seconds(1)), 0U);
    EXPECT_EQ(updates_after(seconds(1)), 1U);
  }
  EXPECT_THAT(warnings_of(rebalancer), ElementsAre(testing::Key("one_node")));
  for (size_t round = 2; round < 6; ++round) {
    fake_.docker["/tasks"][0]["NodeID"] = "b";
    EXPECT_EQ(updates_after(seconds(2)), round - 1);
    EXPECT_THAT(warnings_of(rebalancer), IsEmpty());
    fake_.docker["/tasks"][0]["NodeID"] = "a";
    EXPECT_EQ(updates_after(seconds(2)), round);
  }
  fake_.docker["/services"][0]["Spec"]["Labels"][kDeployLabel] = "next";
  EXPECT_EQ(updates_after(seconds(2)), 6U);
}

TEST_F(AppsController, RebalancerMovesFourServicesAtATime) {
  HistoryKeeper history(store_, desired_, observed_, clock_);
  Rebalancer rebalancer(docker_, observed_, history, clock_, log_);
  run_on_one_of_two_nodes();
  Json &services = fake_.docker["/services"], &tasks = fake_.docker["/tasks"];
  for (const std::string id : {"t", "u", "v", "w"}) {
    services.push_back(Json(services[0]));
    services.back().merge_patch({{"ID", id}, {"Spec", {{"Name", "shop_" + id}}}});
    for (int each = 0; each < 2; ++each)
      tasks.push_back({{"ServiceID", id}, {"NodeID", "a"}, {"DesiredState", "running"}});
  }
  let_tasks_run();
  refresh_after(minutes(5));
  rebalancer.observe();
  clock_.advance(minutes(1));
  for (Json& service : services) {
    refresh_after(seconds(2));
    EXPECT_TRUE(loop_.run(rebalancer.reconcile()).ok());
    service["Spec"] = begin_move(parse_service(service));  // its new task never runs
    service["UpdatedAt"] = aws::iso8601(clock_.wall());
  }
  EXPECT_THAT(fake_.docker_posts,
              ElementsAre("/services/s/update", "/services/t/update", "/services/u/update", "/services/v/update"));
}

TEST_F(AppsController, AProxyWithoutServersIsReportedAndThenRepaired) {
  HistoryKeeper history(store_, desired_, observed_, clock_);
  RouteWatch routes(docker_, observed_, history, clock_, log_);
  const auto updates_after = [&](Duration later) {
    EXPECT_TRUE(loop_.run(observed_.read_reports(etcd_, "etcd:2379")).ok());
    refresh_after(later);
    routes.observe();
    EXPECT_TRUE(loop_.run(routes.reconcile()).ok());
    return fake_.docker_posts.size();
  };
  run_on_one_of_two_nodes();
  Json& spec = fake_.docker["/services"][0]["Spec"];
  spec["Labels"]["terrace.https"] = "shop.example.com:80";
  spec["UpdateConfig"]["Order"] = "start-first";
  AppRecord record;
  record.phase = AppPhase::kRunning;
  refresh_after(seconds(0));
  ASSERT_TRUE(loop_.run(observed_.write_record("shop", record)).ok());
  fake_.etcd["terrace/workers/i-gone"] =
      fake_.etcd["terrace/workers/i-b"] = {to_text(WorkerReport{{}, {"shop.example.com"}})};
  EXPECT_EQ(updates_after(seconds(1)) + updates_after(minutes(5)), 0U) << "no task runs";
  EXPECT_TRUE(fake_.etcd.contains("terrace/workers/i-gone")) << "it may be about to join";
  let_tasks_run();
  EXPECT_EQ(updates_after(seconds(1)) + updates_after(seconds(19)), 0U);
  EXPECT_FALSE(fake_.etcd.contains("terrace/workers/i-gone"));
  EXPECT_THAT(warnings_of(routes), IsEmpty());
  EXPECT_EQ(updates_after(seconds(1)), 0U);
  EXPECT_THAT(warnings_of(routes), ElementsAre(testing::Pair("no_servers", HasSubstr("i-b"))));
  EXPECT_EQ(updates_after(seconds(40)), 1U);
  EXPECT_EQ(updates_after(minutes(9)), 1U);
  spec["UpdateConfig"]["Order"] = "stop-first";
  EXPECT_EQ(updates_after(minutes(9)), 1U) << "a restart would lose the requests of the other proxies";
  fake_.etcd["terrace/workers/i-b"].text = "damaged";
  updates_after(seconds(1));
  EXPECT_THAT(warnings_of(routes), IsEmpty());
}

// i-a runs the tasks, and has three endpoints.
struct LostGossip : AppsController {
  LostGossip() {
    run_on_one_of_two_nodes();
    let_tasks_run();
    for (Json& node : fake_.docker["/nodes"]) node["Status"]["Addr"] = node["ID"];
    refresh_after(seconds(0));
  }
  bool warns_after(Duration later, uint64_t known_by_b, uint64_t known_by_a = 1) {
    WorkerReport of_a, of_b;
    of_a.endpoints = {{"shop_default", {{"a", 3}, {"b", known_by_a}}}, {"only_on_a", {{"a", 1}}}};
    of_b.endpoints = {{"shop_default", {{"a", known_by_b}, {"b", 1}}}};
    fake_.etcd["terrace/workers/i-a"] = {to_text(of_a)};
    fake_.etcd["terrace/workers/i-b"] = {to_text(of_b)};
    refresh_after(later);
    EXPECT_TRUE(loop_.run(observed_.read_reports(etcd_, "etcd:2379")).ok());
    gossip_.observe();
    return warnings_of(gossip_).contains("isolated");
  }
  GossipWatch gossip_{observed_, clock_};
};

TEST_F(LostGossip, OnlyALongLackOfAllEndpointsIsReported) {
  EXPECT_FALSE(warns_after(seconds(0), 3, 0) || warns_after(minutes(1), 3, 0)) << "b has no task";
  EXPECT_FALSE(warns_after(seconds(1), 1) || warns_after(minutes(1), 2)) << "a long deploy";
  EXPECT_FALSE(warns_after(seconds(1), 0) || warns_after(seconds(19), 0) || warns_after(seconds(1), 3));
  EXPECT_FALSE(warns_after(seconds(1), 0));
  EXPECT_TRUE(warns_after(seconds(20), 0));
  EXPECT_THAT(warnings_of(gossip_).at("isolated"), HasSubstr("Docker on i-b does not know the tasks on i-a"));
  fake_.docker["/nodes"][1]["Status"]["State"] = "down";
  EXPECT_FALSE(warns_after(seconds(1), 0)) << "its report is old";
}

TEST_F(LostGossip, TheWarningLastsUntilAllEndpointsAreKnown) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    ASSERT_TRUE(!warns_after(seconds(1), 0) && warns_after(seconds(20), 0)) << seed;
    for (auto passes = random() % 20; passes > 0; --passes)
      ASSERT_TRUE(warns_after(seconds(random() % 15), random() % 3)) << seed;
    ASSERT_FALSE(warns_after(seconds(1), 3 + random() % 2)) << seed;
  }
}

TEST_F(AppsController, PublisherWritesChangesAndAHeartbeat) {
  StatusPublisher publisher(store_, clock_, activity_);
  const auto writes_after = [&](Duration later) {
    refresh_after(later);
    EXPECT_TRUE(loop_.run(publisher.publish(build_report(desired_, observed_))).ok());
    return fake_.bucket_writes;
  };
  request("shop", "v1");
  run_on_one_of_two_nodes();
  refresh_after(seconds(0));
  fake_.bucket_writes = 0;  // of the records
  EXPECT_EQ(writes_after(seconds(0)), 1);
  EXPECT_EQ(writes_after(seconds(29)), 1);
  EXPECT_EQ(writes_after(seconds(1)), 2);
  fake_.docker["/nodes"][0]["ManagerStatus"]["Reachability"] = "unreachable";
  fake_.docker["/nodes"][1]["Status"]["State"] = "down";
  EXPECT_EQ(writes_after(seconds(1)), 3);
  // The command line of 0.4.0 knows a node that is down only by these sentences.
  EXPECT_THAT(from_text<AppsReport>(fake_.bucket.at(kAppsReport.key))->problems,
              ElementsAre(testing::FieldsAre("The manager i-a is down.", SwarmProblem::kNodeDown, "i-a"),
                          testing::FieldsAre("The node i-b is down.", SwarmProblem::kNodeDown, "i-b")));
}

TEST_F(AppsController, LogResponderRespondsAndDeletesOldResponses) {
  SeededRandom random(1);
  LogResponder responder(clock_, tasks_, store_, docker_, observed_, {loop_, fake_, random, etcd_, "etcd:2379"}, log_);
  const std::string requests = kLogRequest.prefix();
  const std::string responses = kLogResponse.prefix();
  run_on_one_of_two_nodes();
  refresh_after(seconds(0));
  fake_.docker_logs = "2026-01-01T00:00:00Z a=b started\n";
  fake_.bucket[requests + "1.json"] = to_text(LogRequest{"shop", "web", 10, ""});
  fake_.on_logs = [&] {  // the second comes while the responder is busy
    fake_.bucket[requests + "2.json"] = to_text(LogRequest{"shop", "db", 10, ""});
    responder.start();
  };
  responder.start();
  loop_.run(settle());
  EXPECT_EQ(from_text<LogResponse>(fake_.bucket.at(responses + "1.json"))->lines.at(0).text, "started");
  EXPECT_EQ(from_text<LogResponse>(fake_.bucket.at(responses + "2.json"))->error, "it has no service db");
  clock_.advance(minutes(60));
  responder.start();
  loop_.run(settle());
  EXPECT_THAT(fake_.bucket, ElementsAre(testing::Key(kAppRecords.key)));
}

TEST_F(AppsController, AVersionThatBypassedTheCommandIsStillConfined) {
  const auto state_after = [&](const std::string& name, const AppVersion& version) {
    request("shop", name);
    fake_.bucket[kAppVersion.of("shop").of(name).key] = to_text(version);
    deploy_pass();
    return stored_record("shop").why;
  };
  stacks_.applications["shop"] = {"role", "ecr.example/harbor/shop", "group", "", false, false};
  AppVersion version{{{"compose.yaml", std::string(kCompose) + "    volumes: ['/:/host']\n"}}, "me", ""};
  EXPECT_THAT(state_after("v1", version), HasSubstr("can't use the bind mount"));
  version.files["compose.yaml"] = kCompose;
  version.images = PinnedImages{{"web", "ecr.example/harbor/blog@sha256:1"}};
  EXPECT_THAT(state_after("v2", version), HasSubstr("of another application"));
  EXPECT_THAT(fake_.deployed, IsEmpty());
}

TEST_F(AppsController, AChangedListingIsDeployedOnceWithTheSameId) {
  request("shop", "v1");
  deploy_pass();
  const auto id_after_pass = [&] {
    AppRecord record = stored_record("shop");
    record.phase = AppPhase::kRunning;
    const Json labels{{kStackLabel, "shop"}, {kDeployLabel, record.deploy}};
    fake_.docker["/services"] = Json::array({{{"ID", "s"}, {"Spec", {{"Name", "shop_web"}, {"Labels", labels}}}}});
    EXPECT_TRUE(loop_.run(observed_.write_record("shop", record)).ok());
    deploy_pass();
    return stored_record("shop").credentials_id;
  };
  EXPECT_EQ(id_after_pass(), "");
  stacks_.applications["shop"] = {"role", "ecr.example/harbor/shop", "group", "", false, false};
  const std::string id = id_after_pass();
  EXPECT_NE(id, "");
  id_after_pass();
  EXPECT_EQ(fake_.deployed.size(), 2U);
  stacks_.applications["shop"].host_access = true;
  EXPECT_EQ(id_after_pass(), id);
  EXPECT_EQ(fake_.deployed.size(), 3U);
}

TEST_F(AppsController, ATokenIsRenewedOrItsApplicationIsDegraded) {
  constexpr int64_t kLifetime = int64_t{12} * 3600;
  stacks_.applications["shop"] = {"role", "ecr.example/harbor/shop", "group", "", false, false};
  run_on_one_of_two_nodes();
  Json& spec = fake_.docker["/services"][0]["Spec"];
  spec["TaskTemplate"]["ContainerSpec"]["Image"] = "ecr.example/harbor/shop:1";
  spec["Labels"][kLoginLabel] = ecr_login_id(whole_seconds(clock_.wall()), whole_seconds(clock_.wall()) + kLifetime);
  AppRecord record;
  record.phase = AppPhase::kRunning;
  refresh_after(seconds(0));
  ASSERT_TRUE(loop_.run(observed_.write_record("shop", record)).ok());
  LoginUpdater logins(client_, docker_, observed_, stacks_, "harbor", log_);
  const auto why_after = [&](int hours) {
    refresh_after(std::chrono::hours(hours));
    (void)loop_.run(logins.reconcile());
    AppsReport report;
    report.applications.push_back(report_of("shop", {}, record, observed_.services("shop")));
    logins.add_to(report);
    return report.applications[0].services.at(0).why;
  };
  EXPECT_EQ(why_after(7), "");
  EXPECT_THAT(why_after(1), HasSubstr("its token for ECR was not renewed"));
  EXPECT_THAT(fake_.docker_posts, IsEmpty());
  fake_.token_expires = whole_seconds(clock_.wall()) + kLifetime;
  why_after(1);
  EXPECT_THAT(fake_.docker_posts, ElementsAre("/services/s/update"));
}

TEST_F(AppsController, ADeployAlsoWatchesCompositeAlarms) {
  request("shop", "v1");
  deploy_pass();
  run_on_one_of_two_nodes();
  fake_.docker["/services"][0]["Spec"]["Labels"]["terrace.alarm"] = "errors";
  deploy_pass();
  EXPECT_THAT(fake_.alarms_request, testing::AllOf(HasSubstr("CompositeAlarm"), HasSubstr("MetricAlarm")));
}

TEST_F(AppsController, ANewLeaderDoesNotActOnItsOldCache) {
  LeaderTerms terms(term_parts());
  request("shop", "v1");
  loop_.run(terms.reconcile(true));
  loop_.run(settle());
  EXPECT_EQ(from_text<AppsReport>(fake_.bucket.at(kAppsReport.key))->applications.at(0).state, AppState::kDeploying);
  fake_.has_bucket = false;
  fake_.etcd.clear();
  loop_.run(terms.reconcile(true));
  loop_.run(settle());
  EXPECT_THAT(fake_.etcd, IsEmpty());
  EXPECT_THAT(fake_.deployed, ElementsAre("shop"));
}

Task<void> regain_lead_during_deploy(LeaderTerms& terms, std::weak_ptr<Applications>& first) {
  co_await terms.reconcile(true);
  first = terms.current();
  EXPECT_TRUE(terms.current()->is_busy());
  co_await terms.reconcile(true);
  EXPECT_FALSE(terms.current()) << "the next term waits, but its caller does not";
  EXPECT_FALSE(first.expired());
}

TEST_F(AppsController, ATermOutlivesItsTasksAndTheNextWaitsForItsDeploy) {
  LeaderTerms terms(term_parts());
  request("shop", "v1");
  std::weak_ptr<Applications> term;
  loop_.run(regain_lead_during_deploy(terms, term));
  loop_.run(settle());
  EXPECT_TRUE(term.expired());
  EXPECT_THAT(fake_.deployed, ElementsAre("shop"));

  loop_.run(terms.reconcile(false));
  term = terms.current();
  EXPECT_FALSE(term.expired());
  terms.end();
  loop_.run(settle());
  EXPECT_TRUE(term.expired());
}

// A listed application runs v1, after v2 has failed. Something then happens to one record, and a new leader starts.
class AppsDamage : public AppsController {
 protected:
  AppsDamage() {
    const ListedApp listed{"role", "registry/harbor/shop", "logs", ""};
    request("shop", "v1");
    request("shop", "v2");
    AppRecord record;
    record.request = record.failed = "v2";
    record.phase = AppPhase::kRolledBack;
    record.target.version = record.good.version = "v1";
    record.deploy = "d";
    record.services = {"web"};
    record.listing = revision_of(listed);
    fake_.bucket[kAppRecords.key] = to_text(AppRecords{{"shop", record}});
    fake_.bucket[kListedApps.key] = to_text(ListedApps{{"shop", listed}});
    fake_.bucket[kHttpsSettings.key] = to_text(HttpsSettings{"example.org"});
    fake_.bucket[kVolumeLedger.key] = to_text(VolumeLedger());
    fake_.bucket[kRunBook.key] = to_text(RunBook());
    fake_.bucket[kDatabaseBook.key] = to_text(DatabaseBook());
    fake_.bucket[kRepairs.key] = to_text(RepairRecord());
    fake_.bucket[kAppsNotification.key] = to_text(Notification());
    run_on_one_of_two_nodes();
    let_tasks_run();
    fake_.docker["/services"][0]["Spec"]["Labels"][kVersionLabel] = "v1";
    good_ = fake_.bucket;
  }

  AppsReport lead() {
    fake_.etcd.clear();  // its copy would make up for a deleted record
    fake_.bucket.erase(kAppsReport.key);
    LeaderTerms terms(term_parts());
    for (int pass = 0; pass < 4; ++pass) {
      loop_.run(terms.reconcile(pass == 0));
      loop_.run(settle());
    }
    return kAppsReport.parse(fake_.bucket[kAppsReport.key]).value();
  }

  void expect_no_change(const std::string& key, const std::string& damage, bool must_be_named) {
    SCOPED_TRACE(key + ", " + damage);
    const AppsReport report = lead();
    EXPECT_THAT(fake_.deployed, IsEmpty());
    EXPECT_THAT(fake_.docker_posts, IsEmpty());
    ASSERT_EQ(report.applications.size(), 1U);
    EXPECT_EQ(report.applications[0].version, "v1");
    EXPECT_THAT(report.applications[0].state, testing::AnyOf(AppState::kRunning, AppState::kRolledBack));
    if (must_be_named) {
      EXPECT_THAT(report.problems, testing::Contains(testing::Field(&SwarmProblem::message, HasSubstr(key))));
    }
    fake_.bucket = good_;
    fake_.denied.clear();
  }

  std::map<std::string, std::string> good_;
};

TEST_F(AppsDamage, NothingIsDeployedBecauseOfAnUnusableRecord) {
  EXPECT_THAT(lead().problems, IsEmpty());
  fake_.bucket = good_;
  const std::set<std::string> needed = {kDesiredApp.of("shop").key, kAppRecords.key, kListedApps.key};
  const std::set<std::string> read = {kHttpsSettings.key, kVolumeLedger.key, kRunBook.key};
  for (const auto& [key, text] : good_) {
    const bool is_read = needed.contains(key) || read.contains(key);
    for (const auto& [damage, damaged] : test::damages_of(catalog_entry_of(key)->kind, text)) {
      if (damaged.size() > (1U << 20U)) continue;  // too slow for this fake; the catalog's sweep has it
      fake_.bucket[key] = damaged;
      expect_no_change(key, damage, is_read);
    }
    fake_.denied = key;
    expect_no_change(key, "denied", is_read);
    fake_.bucket.erase(key);
    expect_no_change(key, "deleted", needed.contains(key));
  }
}

TEST_F(AppsDamage, AnOperatorConfirmsThatTheListIsGone) {
  fake_.bucket.erase(kListedApps.key);
  EXPECT_TRUE(lead().applications.at(0).has_lost_listing);
  DesiredApp desired;
  desired.request = desired.version = "v1";
  fake_.bucket[kDesiredApp.of("shop").key] = to_text(desired);
  lead();
  EXPECT_THAT(fake_.deployed, IsEmpty());
  desired.unlists = true;
  fake_.bucket[kDesiredApp.of("shop").key] = to_text(desired);
  EXPECT_FALSE(lead().applications.at(0).has_lost_listing);
  EXPECT_THAT(fake_.deployed, testing::Contains("shop"));
}

}  // namespace controller_test
}  // namespace terrace::node
